<script lang="ts">
  // Plays a recording: one video or whiteboard, everyone's audio, captions and the controls.
  import { onMount } from 'svelte';

  import { type CaptionSize, loadPrefs, savePrefs } from '../../../storage/prefs';
  import { text } from '../../../text';
  import Avatar from '../../../ui/Avatar.svelte';
  import Icon from '../../../ui/Icon.svelte';
  import { useShortcuts } from '../../../ui/shortcuts';
  import CaptionLines from '../../captions/CaptionLines.svelte';
  import { recordingsText } from '../en-portal';
  import Controls from './Controls.svelte';
  import { ELEMENTS } from './element-pool.svelte';
  import { speakerAt, type Chapter } from './media';
  import type { Playback } from './playback.svelte';
  import RecordedBoard from './RecordedBoard.svelte';
  import { titleOfMedium } from './titles';

  interface Props {
    playback: Playback;
    chapters: readonly Chapter[];
    /** The captions at the current position. */
    lines: readonly { name: string; text: string }[];
    /** The picture to show until playback starts. */
    poster: string | undefined;
  }

  let { playback, chapters, lines, poster }: Props = $props();

  const words = recordingsText.player;
  /** How far the keys and buttons jump. */
  const STEP_MS = 10_000;

  let frame: HTMLElement | undefined = $state();
  let hasCaptions = $state(loadPrefs().captions);
  const size: CaptionSize = loadPrefs().captionSize;

  const speaker = $derived(
    playback.recording.speakers.find(
      ({ participant_id: id }) => id === speakerAt(playback.recording, playback.position),
    ),
  );
  const gap = $derived(
    playback.recording.gaps.find(
      ({ start_ms: start, end_ms: end }) => playback.position >= start && playback.position < end,
    ),
  );
  const isAtStart = $derived(!playback.isPlaying && playback.position === playback.recording.start_ms);
  /** The name shown over the video. Not needed for the composite, which already contains names. */
  const name = $derived.by(() => {
    const { picture, recording } = playback;
    return picture === undefined || picture.kind === 'composite' ? undefined : titleOfMedium(recording, picture);
  });

  /** Sync an element as soon as it has data, or it would play the wrong position until the next tick. */
  const update = (): void => playback.update();
  const jump = (ms: number): void => playback.seek(playback.position + ms);
  const toggleSound = (): void => void (playback.isMuted = !playback.isMuted);

  function toggleCaptions(): void {
    hasCaptions = !hasCaptions;
    savePrefs({ captions: hasCaptions });
  }

  function toggleFullScreen(): void {
    void (document.fullscreenElement === null ? frame?.requestFullscreen() : document.exitFullscreen())?.catch(
      () => undefined,
    );
  }

  onMount(() => playback.start());
  onMount(() =>
    useShortcuts(() => [
      { keys: ['Space', 'K'], label: words.play, run: playback.toggle },
      { keys: ['J'], label: words.back, run: () => jump(-STEP_MS) },
      { keys: ['L'], label: words.forward, run: () => jump(STEP_MS) },
      { keys: ['M'], label: words.mute, run: toggleSound },
      { keys: ['C'], label: words.captionsOn, run: toggleCaptions },
      { keys: ['F'], label: words.fullScreen, run: toggleFullScreen },
    ]),
  );
</script>

<section
  class="player"
  aria-label={words.label}
  data-testid="player"
  data-playing={playback.isPlaying && !playback.isWaiting}
  data-position={Math.round(playback.position)}
  bind:this={frame}
>
  <!-- The play button below offers the same action by keyboard. -->
  <!-- svelte-ignore a11y_no_static_element_interactions, a11y_click_events_have_key_events -->
  <div class="picture" onclick={playback.toggle}>
    {#each ELEMENTS as tag, index (index)}
      {@const medium = playback.loaded[index]?.medium.name}
      {@const events = { onerror: () => void playback.fail(index), onloadedmetadata: update, onplaying: update }}
      {#if tag === 'audio'}
        <audio preload="auto" data-medium={medium} {...events} {@attach playback.follow(index)}></audio>
      {:else}
        <video
          preload="auto"
          playsinline
          class:shown={medium !== undefined && medium === playback.picture?.name}
          data-medium={medium}
          {...events}
          {@attach playback.follow(index)}
        ></video>
      {/if}
    {/each}
    {#if poster !== undefined && isAtStart && playback.picture?.kind === 'composite'}
      <img src={poster} alt="" data-testid="poster" />
    {/if}
    {#if playback.picture?.kind === 'whiteboard'}
      {@const whiteboard = playback.picture}
      {@const timeline = playback.timelines.of(whiteboard)}
      {#if timeline !== undefined}
        <RecordedBoard
          lines={timeline}
          position={playback.position}
          label={name ?? ''}
          onerror={() => playback.leaveOut([whiteboard.name])}
        />
      {/if}
    {/if}
    {#if gap}
      <p class="note">{words.gaps[gap.missing ?? 'none']}</p>
    {:else if playback.picture === undefined}
      <div class="person">
        <Avatar name={speaker?.participant_name ?? ''} size="5rem" /><span>
          {speaker?.participant_name ?? words.noVideo}
        </span>
      </div>
    {:else if name !== undefined}
      <span
        class="name truncate"
        class:content={['screen', 'whiteboard'].includes(playback.picture.kind)}
        data-testid="shown-name"
      >
        {name}
      </span>
    {/if}
    {#if playback.isRefused}
      <p class="note" role="status" data-testid="refused">{text.queue.busy} {words.loading}</p>
    {:else if playback.isWaiting && playback.isPlaying}
      <p class="note" role="status">{words.loading}</p>
    {/if}
    {#if hasCaptions}<CaptionLines {lines} {size} />{/if}
    {#if !playback.isPlaying}<span class="start" data-testid="start"><Icon name="play" size={32} /></span>{/if}
  </div>
  <Controls
    {playback}
    {chapters}
    {hasCaptions}
    onjump={jump}
    step={STEP_MS}
    onsound={toggleSound}
    oncaptions={toggleCaptions}
    onfullscreen={document.fullscreenEnabled ? toggleFullScreen : undefined}
  />
</section>

<style>
  .player {
    display: flex;
    flex-direction: column;
    overflow: hidden;
    border-radius: var(--radius-m);
    background: #0c0f14;
    color: #ffffff;
  }

  .picture {
    position: relative;
    /* With a flex basis of 0, Firefox ignores the aspect ratio. */
    flex: auto;
    aspect-ratio: 16 / 9;
    min-height: 0;
    cursor: pointer;
  }

  .player:fullscreen {
    border-radius: 0;
  }

  .player:fullscreen .picture {
    aspect-ratio: auto;
  }

  img,
  video {
    position: absolute;
    width: 100%;
    height: 100%;
    object-fit: contain;
    /* The browser's menu would offer to save the video. */
    pointer-events: none;
  }

  video {
    /* Transparent rather than hidden, so that the next video is already decoded. */
    opacity: 0;
  }

  .shown {
    opacity: 1;
  }

  .name,
  .note {
    position: absolute;
    z-index: 1;
    padding: 0.2rem 0.7rem;
    border-radius: var(--radius-s);
    background: var(--shade);
    font-size: 0.92rem;
  }

  .name {
    top: 0.7rem;
    inset-inline-start: 0.7rem;
    max-width: calc(100% - 1.4rem);
  }

  /* The name would cover the title of a slide, so it appears only under a mouse. The chapters also have it. */
  .content {
    opacity: 0;
  }

  @media (hover: hover) {
    .picture:hover .content {
      opacity: 1;
    }
  }

  .note {
    top: 45%;
    left: 50%;
    translate: -50%;
  }

  .person {
    position: absolute;
    inset: 0;
    display: grid;
    place-content: center;
    justify-items: center;
    gap: 0.7rem;
  }

  /* Placed at the right, because names are shown in the middle and on the left. */
  .start {
    position: absolute;
    inset-inline-end: 0.7rem;
    bottom: 0.7rem;
    display: grid;
    padding: 12px;
    border-radius: 50%;
    background: var(--shade);
  }
</style>
