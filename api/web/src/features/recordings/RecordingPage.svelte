<script lang="ts">
  // A recording's page: player, search, transcript, chapters, summary, downloads and, for hosts, editing and retention.
  import { type Api, StoredRecordings } from '@plenary/client';
  import { onMount, untrack } from 'svelte';

  import CopyButton from '../../portal/CopyButton.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import { withDetails } from '../../rest/errors';
  import { isShareId, linkTo, localUrl } from '../../rest/link';
  import { brand } from '../../ui/brand/brand.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { rescueFocus } from '../../ui/keep-focus';
  import Section from '../../ui/Section.svelte';
  import Contents from './Contents.svelte';
  import Downloads from './Downloads.svelte';
  import Editor from './Editor.svelte';
  import { recordingText } from './en';
  import { recordingsText as words, sharesText } from './en-portal';
  import { nameOf } from './name';
  import { OpenRecording } from './open-recording.svelte';
  import { chaptersOf } from './player/chapters';
  import { linesAt } from './player/lines-at';
  import Player from './player/Player.svelte';
  import { linkToMoment, savePosition, shareFragment } from './player/resume';
  import RemoveMe from './RemoveMe.svelte';
  import Retention from './Retention.svelte';
  import ShareButton from './ShareButton.svelte';
  import Summary from './Summary.svelte';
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

  // These props never change during the life of a page.
  // svelte-ignore state_referenced_locally
  const [recordings, page] = [new StoredRecordings(api, meeting), linkTo(location.origin, meeting)];
  // svelte-ignore state_referenced_locally
  const open = new OpenRecording(recordings, id, load);
  const { recording, playback, lines, summary, interval } = $derived(open);
  let poster = $state<string | undefined>();
  let isEditing = $state(false);
  let playArea: HTMLElement | undefined = $state();

  const title = $derived(recording?.title ?? recording?.meeting_name ?? words.title);
  const description = $derived(
    [
      recording?.title && recording.meeting_name,
      recording && nameOf(recording),
      recording?.by_share && sharesText.sharedWithYou,
    ]
      .filter(Boolean)
      .join(' · '),
  );
  const chapters = $derived(playback === undefined ? [] : chaptersOf(playback.recording, playback.layout));
  const version = $derived(playback?.layout.version);
  const second = $derived(
    playback === undefined || playback.isUntouched ? undefined : Math.floor(playback.position / 1000),
  );
  const hasEnded = $derived(playback?.hasEnded);
  /** What a copied link ends with. An instructor's link from a platform gives every track, so it is never passed on. */
  const fragment = $derived.by(() => {
    if (!recording?.by_share || shareFragment() === '') return '';
    return isShareId(meeting) || recording.access !== undefined ? shareFragment() : undefined;
  });

  const lookAgain = (): void => void open.look().catch(() => undefined);
  onMount(lookAgain);
  $effect(() => {
    if (interval === undefined) return;
    const timer = setInterval(lookAgain, interval);
    return () => clearInterval(timer);
  });
  $effect(() => {
    // People who don't depend on the share get the meeting's own page, where everything else works too.
    if (isShareId(meeting) && recording?.by_share === false)
      location.replace(localUrl(recording.page_url) + location.search);
  });
  $effect(() => {
    poster = undefined;
    return version === undefined ? undefined : loadThumbnail(recordings, id, (url) => (poster = url));
  });
  $effect(() => {
    if (playback?.lacksCodec) untrack(() => void open.askForComposite().catch(() => undefined));
  });
  $effect(() => {
    if (second !== undefined) savePosition(id, hasEnded ? undefined : untrack(() => playback?.position));
  });

  function playFrom(at: number): void {
    playback?.seek(at);
    playback?.play();
    // On a phone, the lists are below the player.
    playArea?.firstElementChild?.scrollIntoView({ block: 'nearest' });
  }

  async function compose(): Promise<void> {
    await recordings.compose(id);
    await open.look();
  }
</script>

{#snippet tryAgain()}<button type="button" onclick={() => playback?.retry()}>{words.tryAgain}</button>{/snippet}

<svelte:head><title>{brand.title(title)}</title></svelte:head>

<PageHeader {title} {description}>
  {#if recording}<ShareButton {api} {meeting} {recording} canChange={recording.can_change} />{/if}
  {#if recording?.by_share === false}
    <a class="button plain small" href="{page}/recap?at={encodeURIComponent(recording.started_at)}" data-testid="recap">
      {sharesText.recap}
    </a>
  {/if}
  {#if hasList}<a class="button plain small" href="{page}/recordings" data-testid="all-recordings">{words.all}</a>{/if}
</PageHeader>
<div class="page" {@attach rescueFocus}>
  {#if open.isGone}
    <div role="status" data-testid="gone">
      <h2>{sharesText.unavailable}</h2>
      <p>{sharesText.unavailableHint}</p>
    </div>
  {:else if recording !== undefined && recording.status !== 'ready'}
    <p role="status" data-testid="not-ready">
      {withDetails(words.notReady[recording.status], recording.problem ?? '')}
    </p>
  {:else if recording === undefined || playback === undefined}
    <p role="status">{words.loading}</p>
  {:else}
    <div class="play small-stack one-column" bind:this={playArea}>
      <Player {playback} {chapters} lines={linesAt(lines ?? [], playback.position)} {poster} />
      {#if recording.missing}
        <div class="banner" role="status" data-testid="missing">
          <p>{words.missing[recording.missing]}</p>
        </div>
      {/if}
      {#if playback.lacksCodec && playback.clock?.kind !== 'composite' && playback.chosen === undefined && open.hasAsked}
        <div class="banner" role="status" data-testid="lacks-codec">
          <p>{open.isComposing ? words.player.awaitsComposite : words.player.lacksCodec}</p>
          {@render tryAgain()}
        </div>
      {/if}
      {#if playback.hasFailed}
        <div class="banner" role="status" data-testid="failed">
          <p>{words.player.failed}</p>
          {@render tryAgain()}
        </div>
      {/if}
      <div class="control-row">
        {#if fragment !== undefined}
          <CopyButton
            value={linkToMoment(playback.position, fragment)}
            label={words.player.copyMoment}
            testid="copy-moment"
          />
        {/if}
        {#if recording.can_change}
          <button
            type="button"
            class="button plain small"
            aria-expanded={isEditing}
            data-testid="edit-recording"
            onclick={() => (isEditing = !isEditing)}
          >
            <Icon name="edit" size={18} />{words.edit.title}
          </button>
        {/if}
      </div>
      {#if isEditing}<Editor {open} {playback} onplay={playFrom} />{/if}
    </div>
    <aside class="outlined flex-column" aria-label={words.transcript.title}>
      <Contents {open} {playback} {chapters} fragment={fragment ?? ''} onplay={playFrom} />
    </aside>
    {#if summary && (summary.summary || summary.progress || summary.can_create)}
      <Summary {open} {playback} loaded={summary} onplay={playFrom} />
    {/if}
    {#if recording.access !== 'play'}
      <div class="more outlined">
        <h2 class="visually-hidden">{words.details}</h2>
        {#if recording.problem}<p class="problem">{withDetails(recordingText.problem, recording.problem)}</p>{/if}
        <Section title={words.files.title} testid="downloads">
          <Downloads
            {recording}
            renew={() => open.look()}
            hasAsked={open.hasAsked}
            followsComposite={open.followsComposite}
            onask={() => open.askForComposite()}
            oncompose={compose}
          />
        </Section>
        {#if recording.can_change}
          <Section title={words.manage.title} testid="retention" open={false}>
            <Retention
              {recording}
              {recordings}
              onchange={async () => void (await open.look())}
              ondelete={() => location.assign(`${page}/recordings`)}
            />
          </Section>
        {/if}
      </div>
    {/if}
  {/if}
  {#if recording}<RemoveMe {api} {meeting} {recording} onremove={lookAgain} />{/if}
</div>

<style>
  .page {
    display: grid;
    grid-template-columns: minmax(0, 1fr) clamp(18rem, 26vw, 22rem);
    gap: 1.1rem 1.3rem;
  }

  .play {
    align-content: start;
  }

  aside {
    position: relative;
    /* Match the player's height, however long the content is. */
    height: 0;
    min-height: 100%;
    overflow: hidden;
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
