<script lang="ts">
  // The calls that a person took part in. Each leads to the call quality of its date.
  import type { Users } from '@plenary/client';

  import { sectionLink } from '../../portal/administration/links';
  import Empty from '../../portal/Empty.svelte';
  import { Paged } from '../../portal/paged.svelte';
  import PagedTable from '../../portal/PagedTable.svelte';
  import { range } from '../../text/time';
  import Dialog from '../../ui/Dialog.svelte';
  import { usersText } from './en-portal';

  let { users, user, name, onclose }: { users: Users; user: string; name: string; onclose: () => void } = $props();

  const words = usersText.calls;
  const list = new Paged((cursor) => users.calls(user, cursor));
</script>

<Dialog title={words.title(name)} name="calls" {onclose}>
  <PagedTable
    {list}
    label={words.action}
    columns={[words.meeting, words.time]}
    key={(one) => `${one.meeting_id} ${one.started_at}`}
    testid="calls"
  >
    {#snippet empty()}<Empty icon="calendar" title={words.none} />{/snippet}
    {#snippet row({ meeting_id: meeting, meeting_name: title, started_at: since, ended_at: until })}
      <td>
        <a href={sectionLink('meetings', { meeting, since, ...(until !== null && { until }) })}><bdi>{title}</bdi></a>
      </td>
      <td>{range(since, until)}</td>
    {/snippet}
  </PagedTable>
</Dialog>
