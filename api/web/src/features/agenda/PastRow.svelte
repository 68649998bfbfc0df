<script lang="ts">
  // An occurrence that was held. It leads to its recap.
  import type { PastOccurrence } from '@plenary/client';

  import { duration } from '../../text/time';
  import Icon from '../../ui/Icon.svelte';
  import { agendaText as words } from './en-portal';
  import { hostOf } from './labels';
  import { recapLink, recordingLink } from './links';
  import Row from './Row.svelte';
  import Times from './Times.svelte';

  /** With `when`, the row is compact and names its day, because it has no heading above it. */
  let { occurrence, when }: { occurrence: PastOccurrence; when?: string } = $props();

  const {
    meeting,
    started_at: start,
    ended_at: end,
    participant_count: count,
    recording_ids: ids,
  } = $derived(occurrence);
  const length = $derived(duration((Date.parse(end) - Date.parse(start)) / 1000));
  const recap = $derived(recapLink(meeting.id, start));
  const label = $derived(ids.length === 1 ? words.past.recording : words.past.recordings(ids.length));
</script>

{#snippet times()}<Times {start} {end} />{/snippet}

<Row
  title={occurrence.is_preparation ? words.past.preparation(meeting.meeting_name) : meeting.meeting_name}
  href={recap}
  facts={when === undefined ? [length, count !== null && words.people(count), hostOf(meeting)] : [when, length]}
  lead={when === undefined ? times : undefined}
  testid="past-meeting"
>
  {#if ids[0] !== undefined && when === undefined}
    <a
      class="button plain small"
      href={ids.length === 1 ? recordingLink(meeting.id, ids[0]) : recap}
      aria-label={words.past.recordingOf(label, meeting.meeting_name)}
      data-testid="play-recording"
    >
      <Icon name="play" size={16} />{label}
    </a>
  {/if}
</Row>
