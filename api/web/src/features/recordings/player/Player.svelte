<script lang="ts">
  // Plays a recording: the picture, captions and the controls.
  import { onMount } from 'svelte';

  import { type CaptionSize, loadPrefs, savePrefs } from '../../../storage/prefs';
  import { text } from '../../../text';
  import Icon from '../../../ui/Icon.svelte';
  import { useShortcuts } from '../../../ui/shortcuts';
  import CaptionLines from '../../captions/CaptionLines.svelte';
  import { recordingsText } from '../en-portal';
  import type { Chapter } from './chapters';
  import Controls from './Controls.svelte';
  import { isIn } from './media';
  import type { Playback } from './playback.svelte';
  import Scene from './Scene.svelte';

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

  const note = $derived.by(() => {
    const { position, recording } = playback;
    if (recording.cuts?.some((cut) => isIn(position, cut))) return words.cut;
    const gap = recording.gaps.find((one) => isIn(position, one));
    return gap && words.gaps[gap.missing ?? 'none'];
  });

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
    <Scene {playback} />
    {#if poster !== undefined && playback.isAtStart}<img src={poster} alt="" data-testid="poster" />{/if}
    {#if playback.isRefused}
      <p class="note" role="status" data-testid="refused">{text.queue.busy} {words.loading}</p>
    {:else if playback.isWaiting && playback.isPlaying}
      <p class="note" role="status">{words.loading}</p>
    {:else if note !== undefined}
      <p class="note" data-testid="note">{note}</p>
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
    width: 100%;
    min-height: 0;
    /* A phone that is held sideways must have room for the controls too. */
    max-height: calc(100svh - 6rem);
    cursor: pointer;
  }

  .player:fullscreen {
    border-radius: 0;
  }

  .player:fullscreen .picture {
    aspect-ratio: auto;
    max-height: none;
  }

  /* On a phone, the speaker is below the slide, which then has the whole width. */
  @media (max-width: 560px) {
    .picture {
      aspect-ratio: 4 / 3;
    }
  }

  img {
    position: absolute;
    width: 100%;
    height: 100%;
    background: #0c0f14;
    object-fit: contain;
  }

  .note {
    position: absolute;
    top: 45%;
    left: 50%;
    padding: 0.2rem 0.7rem;
    border-radius: var(--radius-s);
    background: var(--shade);
    font-size: 0.92rem;
    translate: -50%;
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
