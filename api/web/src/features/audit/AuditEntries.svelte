<script lang="ts">
  // Entries of the audit trail, in words. A person or a meeting in an entry can become the filter.
  import type { ListedAuditEntry } from '@plenary/client';

  import Table from '../../portal/Table.svelte';
  import { formatted } from '../../text/time';
  import { type AuditLabels, auditText as words } from './en-portal';

  interface Props {
    entries: readonly ListedAuditEntry[];
    labels: AuditLabels;
    onchoose: (filter: 'person' | 'meeting', choice: { id: string; name: string }) => void;
  }

  let { entries, labels, onchoose }: Props = $props();

  const columns = [words.action, words.person, words.meeting, words.time];
</script>

{#snippet filter(kind: 'person' | 'meeting', id: string, name: string)}
  <button type="button" title={words.only(name)} onclick={() => onchoose(kind, { id, name })}>{name}</button>
{/snippet}

<Table label={words.title} {columns} rows={entries} testid="audit">
  {#snippet row(entry)}
    <td>
      {labels.actions[entry.action] ?? entry.action}
      <!-- The transfer of one meeting is about its recipient, who is named below. -->
      {#if entry.about_name && entry.about !== entry.recipient}
        <small class="quiet">{entry.about_name}</small>
      {:else if entry.participant_ids.length > 1}
        <small class="quiet">{words.participants(entry.participant_ids.length)}</small>
      {/if}
      {#if entry.recipient_name}<small class="quiet">{words.recipient(entry.recipient_name)}</small>{/if}
    </td>
    <td class="person">
      {#if entry.forgotten}
        <span class="quiet">{words.erased}</span>
      {:else if entry.user_id !== null}
        {@render filter('person', entry.user_id, entry.name ?? entry.user_id)}
      {:else}
        {entry.name === null ? words.withoutAccount : words.guest(entry.name)}
      {/if}
      {#if entry.address}<small class="quiet">{words.address(entry.address)}</small>{/if}
    </td>
    {#if entry.meeting_id === null}
      <td></td>
    {:else}
      <td>{@render filter('meeting', entry.meeting_id, entry.meeting_name ?? words.deletedMeeting)}</td>
    {/if}
    <td class="time">
      {formatted(entry.timestamp, { dateStyle: 'medium' })}
      <small class="quiet">{formatted(entry.timestamp, { timeStyle: 'medium' })}</small>
    </td>
  {/snippet}
</Table>

<style>
  small {
    display: block;
    font-weight: 400;
  }

  .person {
    min-width: 10rem;
  }

  .time {
    white-space: nowrap;
  }

  button {
    min-height: 24px;
    padding: 0;
    border: 0;
    background: none;
    color: var(--accent);
    text-align: start;
    text-decoration: underline;
    overflow-wrap: anywhere;
  }
</style>
