<script lang="ts">
  // The recordings of a room. Instructors choose which ones learners see, and edit them.
  import { ApiError, type StoredRecordings } from '@plenary/client';
  import { untrack } from 'svelte';

  import SearchField from '../../portal/SearchField.svelte';
  import { errorMessage } from '../../rest/errors';
  import { Requests } from '../../rest/requests.svelte';
  import { duration, shortDateTime } from '../../text/time';
  import Switch from '../../ui/Switch.svelte';
  import { recordingsText } from '../recordings/en-portal';
  import SearchResults from '../recordings/SearchResults.svelte';
  import { ltiText as words } from './en-portal';
  import { editLink, publish, type Room } from './launch';
  import { searchRoom } from './search';

  let { room, onchange }: { room: Room; onchange: () => Promise<void> } = $props();

  const requests = new Requests((error) =>
    error instanceof ApiError && error.code === 'ACCESS_DENIED' ? words.onlyHosts : errorMessage(error),
  );
  let searched = $state('');
  /** Polling renews the room, which must not repeat the search. */
  const recordings: Pick<StoredRecordings, 'search'> = {
    search: (query, options) => untrack(() => searchRoom(room.recordings, query, options?.cursor)),
  };

  const fragmentOf = (id: string): string =>
    new URL(room.recordings.find((one) => one.id === id)?.url ?? location.origin).hash;
  const edit = (id: string): void => void requests.create(async () => location.assign(await editLink(id)));
</script>

<section class="small-stack" data-testid="lti-recordings">
  <h2>{words.recordings}</h2>
  {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
  {#if room.recordings.length === 0}
    <p class="quiet">{words.noRecordings}</p>
  {:else}
    <SearchField label={recordingsText.search.label} value={searched} onsearch={(typed) => (searched = typed)} />
    <SearchResults {recordings} {searched} {fragmentOf} />
  {/if}
  {#each searched === '' ? room.recordings : [] as recording (recording.id)}
    <div class="recording outlined wrap-row" role="group" aria-labelledby={recording.id}>
      <div class="name break-anywhere">
        <a id={recording.id} href={recording.url} data-testid="lti-play">
          <bdi>{recording.title ?? shortDateTime(recording.started_at)}</bdi>
        </a>
        <p class="field-hint">
          {#if recording.title}{shortDateTime(recording.started_at)} ·{/if}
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
      {#if room.is_instructor}
        <button type="button" class="button plain small" data-testid="lti-edit" onclick={() => edit(recording.id)}>
          {recordingsText.edit.title}
        </button>
      {/if}
    </div>
  {/each}
</section>

<style>
  h2 {
    font-size: 1.1rem;
  }

  .recording {
    gap: 0.25rem 1.5rem;
    padding: 0.75rem 1rem;
  }

  .name {
    flex: auto;
  }

  a {
    font-weight: 600;
  }
</style>
