<script lang="ts">
  // The rows of a file, and what an import would do with them.
  import type { ImportedUser } from '@plenary/client';

  import Table from '../../portal/Table.svelte';
  import { portalText } from '../../text/portal';
  import { invitationsText, usersText } from './en-portal';
  import { ADMIN, roleName } from './roles';

  let { people }: { people: readonly ImportedUser[] } = $props();

  /** The number of rows that are added at a time. */
  const STEP = 50;

  const words = invitationsText.import;
  const { email, name, role } = usersText.columns;
  let shown = $state(STEP);
</script>

<Table
  label={words.preview}
  columns={[email, name, role, words.row, words.status]}
  rows={people.slice(0, shown)}
  testid="import-preview"
>
  {#snippet row(person)}
    <td>{person.email}</td>
    <td>{person.name ?? portalText.portal.noValue}</td>
    <td><span class="badge" class:warn={person.user_type === ADMIN}>{roleName(person.user_type)}</span></td>
    <td>{person.row}</td>
    <td>
      <span class="badge" class:good={person.status === 'new' || person.status === 'changed'}>
        {words.statuses[person.status]}
      </span>
    </td>
  {/snippet}
</Table>
{#if people.length > shown}
  <button type="button" class="button plain small" onclick={() => (shown += STEP)}>{portalText.portal.showMore}</button>
{/if}
