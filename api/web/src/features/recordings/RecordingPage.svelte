<script lang="ts">
  // A recording's page: player, transcript, chapters, downloads and, for hosts, retention.
  import { type Api, type RecordingDetails, StoredRecordings, type TranscriptLine } from '@plenary/client';
  import { onMount } from 'svelte';

  import PageHeader from '../../portal/PageHeader.svelte';
  import { withDetails } from '../../rest/errors';
  import { isShareId, linkTo, localUrl } from '../../rest/link';
  import { brand } from '../../ui/brand/brand.svelte';
  import Section from '../../ui/Section.svelte';
  import { captionsText } from '../captions/en';
  import Transcript from '../captions/Transcript.svelte';
  import type { TranscriptRow } from '../captions/transcript-row';
  import { peopleText } from '../participants/en';
  import { getsVideo, hasVideo, isPlayable } from './access';
  import Downloads from './Downloads.svelte';
  import { recordingText } from './en';
  import { recordingsText as words, sharesText } from './en-portal';
  import { nameOf } from './name';
  import Chapters from './player/Chapters.svelte';
  import { DistinctPeople } from './player/distinct-people';
  import { linesAt } from './player/lines-at';
  import { chaptersOf, COMPOSITE } from './player/media';
  import { Playback } from './player/playback.svelte';
  import Player from './player/Player.svelte';
  import { timecode } from './player/timecode';
  import Retention from './Retention.svelte';
  import ShareButton from './ShareButton.svelte';
  import { loadThumbnail } from './thumbnail';

  interface Props {
    api: Api;
    meeting: string;
    id: string;
    /** Whether the user can open the meeting's list of recordings. */
    hasList: boolean;
    load: <T>(request: () => Promise<T>, isNeeded: boolean) => Promise<T>;
  }

  let { api, meeting, id, hasList, load }: Props = $props();

  /** The polling intervals for the recording's status and the composite's progress. */
  const [SOON_MS, LATER_MS] = [1000, 5000];
  const TABS = ['transcript', 'chapters'] as const;

  const recordings = $derived(new StoredRecordings(api, meeting));
  const page = $derived(linkTo(location.origin, meeting));
  const people = new DistinctPeople(peopleText.numbered);
  let recording = $state.raw<RecordingDetails | undefined>();
  let lines = $state.raw<readonly TranscriptLine[]>([]);
  let playback = $state.raw<Playback | undefined>();
  let chosenTab = $state<(typeof TABS)[number] | undefined>();
  let poster = $state<string | undefined>();

  // The files tell before the transcript has loaded, but those who may only play have none.
  const hasTranscript = $derived(lines.length > 0 || recording?.files.some(({ name }) => name === 'transcript.json'));
  const tab = $derived(chosenTab ?? (hasTranscript ? 'transcript' : 'chapters'));
  const isComposed = $derived(recording !== undefined && hasVideo(recording));
  $effect(() => {
    poster = undefined;
    return isComposed ? loadThumbnail(recordings, id, (url) => (poster = url)) : undefined;
  });

  const chapters = $derived(recording === undefined ? [] : chaptersOf(recording));
  const position = $derived(playback?.position ?? 0);
  const spoken = $derived(linesAt(lines, position));
  const rows = $derived(
    lines.map((line): TranscriptRow => ({
      key: line.id,
      name: line.participant_name || captionsText.unknownSpeaker,
      text: line.text,
      time: timecode(line.start_ms),
    })),
  );
  /** The current or most recent line. */
  const current = $derived(lines.findLast(({ start_ms: begin }) => begin <= position)?.id);
  /** The composite became ready while the player was using the individual tracks. */
  const hasNewVideo = $derived(
    playback !== undefined &&
      recording?.access === undefined &&
      playback.chosen !== COMPOSITE &&
      !playback.failed.includes(COMPOSITE) &&
      recording?.composition.status === 'ready',
  );
  const description = $derived(
    [recording && nameOf(recording), recording?.by_share && sharesText.sharedWithYou].filter(Boolean).join(' · '),
  );

  async function look(): Promise<RecordingDetails> {
    const now = people.nameDetails(await load(() => recordings.read(id), recording === undefined));
    // People who don't depend on the share get the meeting's own page, where everything else works too.
    if (isShareId(meeting) && !now.by_share) location.replace(localUrl(now.page_url));
    const isNew = playback === undefined || now.missing !== recording?.missing;
    recording = now;
    if (!isPlayable(now)) return now;
    // Playback doesn't wait for the transcript.
    if (isNew)
      void load(() => recordings.transcript(id), false).then(
        (said) => (lines = people.nameLines(said)),
        () => undefined,
      );
    if (playback === undefined) playback = new Playback(now, look);
    else playback.replace(now);
    return now;
  }

  const lookAgain = (): void => void look().catch(() => undefined);
  onMount(lookAgain);

  const interval = $derived.by(() => {
    if (recording === undefined || recording.status === 'failed') return undefined;
    if (recording.status !== 'ready') return SOON_MS;
    return recording.missing === 'unavailable' || ['waiting', 'composing'].includes(recording.composition.status)
      ? LATER_MS
      : undefined;
  });
  $effect(() => {
    if (interval === undefined) return;
    const timer = setInterval(lookAgain, interval);
    return () => clearInterval(timer);
  });

  function playFrom(at: number): void {
    playback?.seek(at);
    playback?.play();
  }

  function selectLine({ key }: TranscriptRow): void {
    playFrom(lines.find((line) => line.id === key)?.start_ms ?? 0);
  }

  async function compose(): Promise<void> {
    await recordings.compose(id);
    await look();
  }
</script>

<svelte:head><title>{brand.title(recording?.meeting_name ?? words.title)}</title></svelte:head>

<PageHeader title={recording?.meeting_name ?? words.title} {description}>
  {#if recording}<ShareButton {api} {meeting} {recording} canChange={recording.can_change} />{/if}
  {#if recording?.by_share === false}
    <a class="button plain small" href="{page}/recap?at={encodeURIComponent(recording.started_at)}" data-testid="recap">
      {sharesText.recap}
    </a>
  {/if}
  {#if hasList}<a class="button plain small" href="{page}/recordings" data-testid="all-recordings">{words.all}</a>{/if}
</PageHeader>
<div class="page">
  {#if recording === undefined}
    <p role="status">{words.loading}</p>
  {:else if recording.status !== 'ready'}
    <p role="status" data-testid="not-ready">
      {withDetails(words.notReady[recording.status], recording.problem ?? '')}
    </p>
  {:else if !isPlayable(recording)}
    <p role="status" data-testid="not-ready">
      {getsVideo(recording) ? words.files.composing(recording.composition.percent) : sharesText.noVideo}
    </p>
  {:else if playback}
    <div class="play">
      <Player {playback} {chapters} lines={spoken} {poster} />
      {#if recording.missing}
        <div class="banner" role="status" data-testid="missing">
          <p>{words.missing[recording.missing]}</p>
        </div>
      {/if}
      {#if hasNewVideo}
        <div class="banner" role="status" data-testid="composed">
          <p>{words.files.composed}</p>
          <button
            type="button"
            class="primary"
            data-testid="play-composite"
            onclick={() => playback?.choose(COMPOSITE)}
          >
            {words.files.playComposed}
          </button>
        </div>
      {/if}
      {#if playback.failed.length > 0}
        <div class="banner" role="status" data-testid="failed">
          <p>{words.player.failed}</p>
          <button type="button" onclick={() => playback?.retry()}>{words.tryAgain}</button>
        </div>
      {/if}
    </div>
    <aside class="outlined flex-column" aria-label={words.transcript.title}>
      <h2 class="visually-hidden">{words[tab].title}</h2>
      <div class="tabs">
        {#each TABS as one (one)}
          <button type="button" aria-pressed={tab === one} data-testid="show-{one}" onclick={() => (chosenTab = one)}>
            {words[one].title}
          </button>
        {/each}
      </div>
      {#if tab === 'transcript'}
        <Transcript {rows} {current} empty={words.transcript.none} onselect={selectLine} />
      {:else}
        <div class="chapters"><Chapters {chapters} {position} onselect={playFrom} /></div>
      {/if}
    </aside>
    {#if recording.access !== 'play'}
      <div class="more outlined">
        <h2 class="visually-hidden">{words.details}</h2>
        {#if recording.problem}<p class="problem">{withDetails(recordingText.problem, recording.problem)}</p>{/if}
        <Section title={words.files.title} testid="downloads">
          <Downloads {recording} renew={look} oncompose={compose} />
        </Section>
        {#if recording.can_change}
          <Section title={words.manage.title} testid="retention" open={false}>
            <Retention
              {recording}
              {recordings}
              onchange={async () => void (await look())}
              ondelete={() => location.assign(`${page}/recordings`)}
            />
          </Section>
        {/if}
      </div>
    {/if}
  {/if}
</div>

<style>
  .page {
    display: grid;
    grid-template-columns: minmax(0, 1fr) clamp(18rem, 26vw, 22rem);
    gap: 1.1rem 1.3rem;
  }

  .play {
    min-width: 0;
  }

  .banner {
    margin-top: 0.7rem;
  }

  aside {
    position: relative;
    /* Match the player's height, however long the content is. */
    height: 0;
    min-height: 100%;
    overflow: hidden;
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

  .chapters {
    flex: 1;
    min-height: 0;
    overflow: auto;
  }

  .more {
    grid-column: 1 / -1;
    min-width: 0;
    border-top: 0;
    overflow: hidden;
  }

  .problem {
    padding: 0.7rem 1rem;
    border-top: 1px solid var(--line);
    color: var(--danger);
    overflow-wrap: anywhere;
  }

  @media (max-width: 860px) {
    .page {
      grid-template-columns: minmax(0, 1fr);
    }

    aside {
      height: 60vh;
      min-height: 0;
    }
  }
</style>
