<script lang="ts">
  // The recordings of a room. Instructors choose which ones learners see.
  import { errorMessage } from '../../rest/errors';
  import { Requests } from '../../rest/requests.svelte';
  import { duration, shortDateTime } from '../../text/time';
  import Switch from '../../ui/Switch.svelte';
  import { ltiText as words } from './en-portal';
  import { publish, type Room } from './launch';

  let { room, onchange }: { room: Room; onchange: () => Promise<void> } = $props();

  const requests = new Requests(errorMessage);
</script>

<section class="small-stack" data-testid="lti-recordings">
  <h2>{words.recordings}</h2>
  {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
  {#each room.recordings as recording (recording.id)}
    <div class="recording outlined wrap-row" role="group" aria-labelledby={recording.id}>
      <div class="break-anywhere">
        <a id={recording.id} href={recording.url} data-testid="lti-play">{shortDateTime(recording.started_at)}</a>
        <p class="field-hint">
          {duration(recording.duration_seconds)}
          {#if recording.breakout_room !== null}· <bdi>{recording.breakout_room}</bdi> · {words.onlyInstructors}{/if}
        </p>
      </div>
      {#if room.is_instructor && recording.breakout_room === null}
        <Switch
          label={words.published}
          on={recording.published}
          testid="lti-publish"
          onchange={(on) => requests.run(publish(recording.id, on).then(onchange))}
        />
      {/if}
    </div>
  {:else}
    <p class="quiet">{words.noRecordings}</p>
  {/each}
</section>

<style>
  h2 {
    font-size: 1.1rem;
  }

  .recording {
    justify-content: space-between;
    gap: 0.25rem 1.5rem;
    padding: 0.75rem 1rem;
  }

  a {
    font-weight: 600;
  }
</style>
