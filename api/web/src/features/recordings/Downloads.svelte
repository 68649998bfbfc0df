<script lang="ts">
  // The files of a recording, and the progress of its composite video.
  import type { RecordedFile, RecordedTrack, RecordingDetails } from '@plenary/client';

  import { withDetails } from '../../rest/errors';
  import { localUrl } from '../../rest/link';
  import { Requests } from '../../rest/requests.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { saveFrom } from '../../ui/save-file';
  import { recordingsText } from './en-portal';
  import { COMPOSITE } from './player/media';

  interface Props {
    recording: RecordingDetails;
    /** Fetches the recording again, because its links expire after five minutes. */
    renew: () => Promise<RecordingDetails>;
    /** Whether this page has asked for the composite video. */
    hasAsked: boolean;
    /** Whether it is being made, and this page follows the progress. */
    followsComposite: boolean;
    /** Asks for the composite video. Servers make those first, and some make no others. */
    onask: () => Promise<unknown>;
    /** Creates the composite video; for hosts. */
    oncompose: () => Promise<void>;
  }

  let { recording, renew, hasAsked, followsComposite, onask, oncompose }: Props = $props();

  const words = recordingsText.files;
  const requests = new Requests();
  const { composition } = $derived(recording);
  const hasComposite = $derived(recording.files.some(({ name }) => name === COMPOSITE));
  const isNeverMade = $derived(composition.status === 'none' && hasAsked);

  function titleOf({ name, whiteboard_name: whiteboard }: RecordedFile): string {
    const [kind = '', extension = ''] = name.split('.');
    return words.withFormat(whiteboard ?? words.kinds[kind] ?? kind, extension);
  }

  const titleOfTrack = ({ participant_name: person, source }: RecordedTrack): string =>
    words.track(person ?? recordingsText.player.unknown, words.sources[source]);

  async function save(name: string): Promise<void> {
    if (name === COMPOSITE && !hasComposite) await onask();
    const { files, tracks } = await renew();
    const file = [...files, ...tracks].find((one) => one.name === name);
    if (file !== undefined) saveFrom(localUrl(file.url), name);
  }
</script>

{#snippet file(name: string, title: string, size?: string)}
  <li>
    <button
      type="button"
      class="control-label"
      aria-label={words.download(size === undefined ? title : `${title} ${size}`)}
      data-testid="download"
      data-file={name}
      onclick={() => void requests.run(save(name))}
    >
      <Icon name="download" size={18} /><span class="wrap-text">{title}</span>
      {#if size !== undefined}<small>{size}</small>{/if}
    </button>
  </li>
{/snippet}

{#if followsComposite}
  <p role="status" data-testid="composition">
    {composition.status === 'waiting'
      ? withDetails(words.waiting, composition.problem ?? '')
      : words.composing(composition.percent)}
  </p>
{:else if composition.status === 'failed'}
  <p data-testid="composition">{withDetails(words.composeFailed, composition.problem ?? '')}</p>
{:else if isNeverMade}
  <p role="status" data-testid="composition">{words.noComposite}</p>
{/if}
{#if recording.can_change && (composition.status === 'failed' || isNeverMade)}
  <button type="button" class="button plain small" data-testid="compose" onclick={() => void requests.run(oncompose())}>
    {composition.status === 'none' ? words.compose : words.composeAgain}
  </button>
{/if}
<ul data-testid="files">
  {#if hasComposite || composition.status !== 'failed'}{@render file(
      COMPOSITE,
      words.withFormat(words.composite, 'mp4'),
    )}{/if}
  {#each recording.files.filter(({ name }) => name !== COMPOSITE) as one (one.name)}
    {@render file(one.name, titleOf(one))}
  {/each}
</ul>
{#if recording.tracks.length > 0}
  <h4>{words.tracks}</h4>
  <ul data-testid="tracks">
    {#each recording.tracks as track (track.name)}
      {@render file(track.name, titleOfTrack(track), words.size(track.size))}
    {/each}
  </ul>
{/if}
{#if requests.error !== ''}<p role="alert">{requests.error}</p>{/if}

<style>
  ul {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(17rem, 100%), 1fr));
    margin: 0;
    padding: 0 0.4rem;
    list-style: none;
  }

  li button {
    width: 100%;
    padding: 0.2rem 0.6rem;
    border: 0;
    border-radius: var(--radius-s);
    background: none;
    text-align: start;
  }

  li button:hover {
    background: var(--sunken);
  }

  small,
  p,
  h4 {
    color: var(--quiet);
  }

  p,
  h4 {
    margin: 0;
    padding: 0.4rem 1rem;
    font-size: 0.86rem;
  }

  .button {
    margin: 0.2rem 1rem 0.6rem;
  }
</style>
