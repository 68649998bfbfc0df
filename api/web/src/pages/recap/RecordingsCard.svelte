<script lang="ts">
  // Links to the players of some recordings.
  import type { Api, StoredRecording } from '@plenary/client';

  import { recordingsText } from '../../features/recordings/en-portal';
  import ShareButton from '../../features/recordings/ShareButton.svelte';
  import Thumbnail from '../../features/recordings/Thumbnail.svelte';
  import Card from '../../portal/Card.svelte';
  import { linkTo } from '../../rest/link';
  import { dateTime, duration } from '../../text/time';
  import { recapText } from './en-portal';

  interface Props {
    api: Api;
    meeting: string;
    recordings: readonly StoredRecording[];
  }

  let { api, meeting, recordings }: Props = $props();

  function detailsOf(recording: StoredRecording): string {
    const { title, started_at: start, status, duration_seconds: seconds, room_name: room, type } = recording;
    const state = status === 'ready' ? duration(seconds) : recordingsText.status[status];
    return [title && dateTime(start), state, room, status === 'ready' && type === 'audio' && recordingsText.audioOnly]
      .filter(Boolean)
      .join(' · ');
  }
</script>

<Card title={recapText.recordings} testid="recap-recordings">
  <ul class="bare-list">
    {#each recordings as recording (recording.id)}
      <li class="wrap-row">
        <a
          class="flex-row hover-fill"
          href="{linkTo(location.origin, meeting)}/recordings/{recording.id}"
          data-testid="recording"
          data-status={recording.status}
        >
          <Thumbnail {api} {meeting} {recording} />
          <span>
            <strong><bdi>{recording.title ?? dateTime(recording.started_at)}</bdi></strong>
            <small class="quiet">{detailsOf(recording)}</small>
          </span>
        </a>
        <ShareButton {api} {meeting} {recording} />
      </li>
    {/each}
  </ul>
</Card>

<style>
  li {
    gap: 0.3rem 1rem;
  }

  a {
    flex: 1 1 14rem;
    gap: 0.9rem;
    margin-inline: -0.5rem;
    padding: 0.5rem;
    border-radius: var(--radius-s);
    color: var(--text);
    text-decoration: none;
    overflow-wrap: anywhere;
  }

  small {
    display: block;
  }
</style>
