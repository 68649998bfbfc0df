<script lang="ts">
  // The rows of a file, and what an import would do with them.
  import type { ImportedUser, SkippedRow } from '@plenary/client';

  import Table from '../../portal/Table.svelte';
  import { portalText } from '../../text/portal';
  import { invitationsText, usersText } from './en-portal';
  import { ADMIN, roleName } from './roles';

  let { people, skipped }: { people: readonly ImportedUser[]; skipped: readonly SkippedRow[] } = $props();

  /** The number of rows that are added at a time. */
  const STEP = 50;

  const words = invitationsText.import;
  const { email, name, role } = usersText.columns;
  let shown = $state(STEP);

  /** Skipped rows come first, because nobody would find them in a long list. */
  const rows = $derived([...skipped, ...people]);
  const { noValue } = portalText.portal;
</script>

<Table
  label={words.preview}
  columns={[email, name, role, words.row, words.status]}
  rows={rows.slice(0, shown)}
  testid="import-preview"
>
  {#snippet row(person)}
    <td>{person.email ?? noValue}</td>
    <td><bdi>{person.name ?? noValue}</bdi></td>
    {#if 'reason' in person}
      <td>{noValue}</td>
      <td>{person.row}</td>
      <td><span class="badge warn">{words.reasons[person.reason]}</span></td>
    {:else}
      <td><span class="badge" class:warn={person.user_type === ADMIN}>{roleName(person.user_type)}</span></td>
      <td>{person.row}</td>
      <td>
        <span class="badge" class:good={person.status === 'new' || person.status === 'changed'}>
          {words.statuses[person.status]}
        </span>
      </td>
    {/if}
  {/snippet}
</Table>
{#if rows.length > shown}
  <button type="button" class="button plain small" onclick={() => (shown += STEP)}>{portalText.portal.showMore}</button>
{/if}

<style>
  .badge {
    white-space: normal;
  }
</style>
