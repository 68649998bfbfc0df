<script lang="ts">
  // Meetings that retention affects, each with a date.
  import FirstItems from '../../portal/administration/FirstItems.svelte';
  import { meetingLink } from '../../portal/administration/links';
  import Table from '../../portal/Table.svelte';
  import { portalText } from '../../text/portal';
  import { date } from '../../text/time';
  import { retentionText as words } from './en-portal';

  interface Props {
    label: string;
    /** The heading of the dates. */
    column: string;
    items: readonly { id: string; name: string; at: string | null }[];
    /** The server lists only the oldest of these. */
    total: number;
  }

  let { label, column, items, total }: Props = $props();
</script>

{#if items.length > 0}
  {#if total > items.length}<p class="quiet">{words.oldest(items.length)}</p>{/if}
  <FirstItems {items}>
    {#snippet children(rows)}
      <Table {label} columns={[words.meeting, column]} {rows}>
        {#snippet row({ id, name, at })}
          <td><a href={meetingLink(id)}>{name}</a></td>
          <td>{at === null ? portalText.portal.noValue : date(at)}</td>
        {/snippet}
      </Table>
    {/snippet}
  </FirstItems>
{/if}
