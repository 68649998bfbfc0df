<script lang="ts">
  // The ways to find a moment of a recording: search, transcript and chapters.
  import type { TranscriptLine } from '@plenary/client';

  import SearchField from '../../portal/SearchField.svelte';
  import { errorMessage, withDetails } from '../../rest/errors';
  import { Requests } from '../../rest/requests.svelte';
  import IconButton from '../../ui/IconButton.svelte';
  import { captionsText } from '../captions/en';
  import Transcript from '../captions/Transcript.svelte';
  import type { TranscriptRow } from '../captions/transcript-row';
  import { recordingsText as words } from './en-portal';
  import type { OpenRecording } from './open-recording.svelte';
  import type { Chapter } from './player/chapters';
  import Chapters from './player/Chapters.svelte';
  import type { Playback } from './player/playback.svelte';
  import SearchResults from './SearchResults.svelte';
  import TextDialog from './TextDialog.svelte';

  interface Props {
    open: OpenRecording;
    playback: Playback;
    chapters: readonly Chapter[];
    /** What links to this recording end with. */
    fragment: string;
    onplay: (position: number) => void;
  }

  let { open, playback, chapters, fragment, onplay }: Props = $props();

  const TABS = ['transcript', 'chapters'] as const;
  /** The server's limit. */
  const MAX_LINE_LENGTH = 500;
  const requests = new Requests(errorMessage);

  let chosenTab = $state<(typeof TABS)[number] | undefined>();
  let searched = $state(new URLSearchParams(location.search).get('q')?.trim() ?? '');
  let correcting = $state.raw<TranscriptLine | undefined>();

  const { recordings, id, lines = [] } = $derived(open);
  const { transcription, can_change: isHost, can_transcribe: canTranscribe, hold } = $derived(playback.recording);
  // The files tell before the transcript has loaded, but those who may only play have none.
  const hasTranscript = $derived(
    lines.length > 0 || playback.recording.files.some(({ name }) => name === 'transcript.json'),
  );
  const tab = $derived(chosenTab ?? (hasTranscript ? 'transcript' : 'chapters'));
  const rows = $derived(
    lines.map((line): TranscriptRow => ({
      key: line.id,
      name: line.participant_name || captionsText.unknownSpeaker,
      text: line.text,
      time: playback.timeOf(line.start_ms),
    })),
  );
  /** The current or most recent line. */
  const current = $derived(lines.findLast(({ start_ms: begin }) => begin <= playback.position)?.id);

  const selectLine = ({ key }: TranscriptRow): void => onplay(lines.find((line) => line.id === key)?.start_ms ?? 0);

  function selectChapter(position: number): void {
    // A transcript that arrives now must not replace the chapters.
    chosenTab = 'chapters';
    onplay(position);
  }

  async function transcribe(): Promise<void> {
    await recordings.requestTranscript(id);
    // A job that finds little speech can be done already.
    if (!(await open.look()).transcription) await open.readTranscript();
  }

  async function change(request: Promise<void>): Promise<void> {
    await request;
    // A deleted line withdraws the summary.
    await Promise.all([open.readTranscript(), open.readSummary()]);
  }
</script>

{#snippet correct({ key, time }: TranscriptRow)}
  <IconButton
    icon="edit"
    size={16}
    label={words.transcript.correct(time)}
    look="hover-fill inset-focus quiet"
    testid="correct-line"
    onclick={() => (correcting = lines.find((line) => line.id === key))}
  />
{/snippet}

<div class="search">
  <SearchField label={words.search.label} value={searched} onsearch={(typed) => (searched = typed)} />
</div>
<div role="status">
  {#if transcription}
    <p class="field-hint break-anywhere" data-testid="transcribing">
      {withDetails(words.transcript.making, transcription.problem ?? '')}
    </p>
  {/if}
</div>
<div class="results" class:list={searched !== ''}>
  <!-- A cut or a new transcript changes the matches. -->
  {#key `${playback.layout.version} ${String(lines.length)}`}
    <SearchResults {recordings} {searched} current={id} fragmentOf={(one) => (one === id ? fragment : '')} {onplay} />
  {/key}
</div>
{#if searched === ''}
  <h2 class="visually-hidden">{words[tab].title}</h2>
  <div class="tabs">
    {#each TABS as one (one)}
      <button type="button" aria-pressed={tab === one} data-testid="show-{one}" onclick={() => (chosenTab = one)}>
        {words[one].title}
      </button>
    {/each}
  </div>
  {#if tab === 'transcript'}
    <Transcript
      {rows}
      {current}
      empty={transcription || !open.lines ? '' : words.transcript.none}
      hasSearch={false}
      onselect={selectLine}
      action={isHost && !hold ? correct : undefined}
    />
    {#if canTranscribe && !transcription && !hold}
      <button
        type="button"
        class="button plain small transcribe"
        data-testid="transcribe"
        onclick={() => void requests.create(transcribe)}
      >
        {lines.length === 0 ? words.transcript.create : words.transcript.complete}
      </button>
      {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
    {/if}
  {:else}
    <div class="list"><Chapters {playback} {chapters} onselect={selectChapter} /></div>
  {/if}
{/if}
{#if correcting}
  {@const line = correcting}
  <TextDialog
    title={words.transcript.correct(playback.timeOf(line.start_ms))}
    value={line.text}
    maxlength={MAX_LINE_LENGTH}
    onsave={(text) => change(recordings.correctLine(id, line.id, text))}
    ondelete={() => change(recordings.deleteLine(id, line.id))}
    onclose={() => (correcting = undefined)}
  />
{/if}

<style>
  .search {
    padding: 0.7rem 1rem 0.2rem;
  }

  p,
  .results {
    padding-inline: 1rem;
  }

  .transcribe {
    flex: none;
    margin: 0.5rem 1rem;
  }

  .tabs {
    display: flex;
    border-bottom: 1px solid var(--line);
  }

  .tabs button {
    flex: 1;
    min-height: 44px;
    border: 0;
    border-bottom: 3px solid transparent;
    background: none;
    font-weight: 600;
  }

  .tabs button[aria-pressed='true'] {
    border-bottom-color: var(--accent);
  }

  .tabs button:focus-visible {
    outline-offset: -3px;
  }

  .list {
    position: relative;
    flex: 1;
    min-height: 0;
    overflow: auto;
  }
</style>
