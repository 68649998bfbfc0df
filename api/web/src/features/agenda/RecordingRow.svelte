<script lang="ts">
  // A recording. It leads to the player.
  import type { Api, ListedRecording } from '@plenary/client';

  import { date, duration, time } from '../../text/time';
  import Thumbnail from '../recordings/Thumbnail.svelte';
  import { agendaText } from './en-portal';
  import { hostOf } from './labels';
  import { recordingLink } from './links';
  import Row from './Row.svelte';

  /** With `when`, the row is compact and names its day, because it has no heading above it. */
  let { api, recording, when }: { api: Api; recording: ListedRecording; when?: string } = $props();

  const words = agendaText.recordings;
  const { meeting, status } = $derived(recording);
  const length = $derived(status === 'ready' && duration(recording.duration_seconds));
  const room = $derived(recording.room_name !== null && words.room(recording.room_name));
  const details = $derived([
    time(recording.started_at),
    length,
    room,
    hostOf(meeting),
    recording.type === 'audio' && words.audioOnly,
    recording.delete_at !== null && words.deletedOn(date(recording.delete_at)),
  ]);
</script>

<Row
  title={recording.title ?? meeting.meeting_name}
  href={recordingLink(meeting.id, recording.id)}
  facts={[recording.title !== null && meeting.meeting_name, ...(when === undefined ? details : [when, length, room])]}
  testid="listed-recording"
>
  {#snippet lead()}
    <Thumbnail {api} meeting={meeting.id} {recording} />
  {/snippet}
  {#if status !== 'ready'}
    <span class="badge {status === 'failed' ? 'danger' : 'warn'}">{words.status[status]}</span>
  {:else if recording.is_shared_with_me}
    <span class="badge">{words.shared}</span>
  {/if}
</Row>
