<script lang="ts">
  // The controls of a player.
  import Icon from '../../../ui/Icon.svelte';
  import type { IconName } from '../../../ui/icons';
  import { recordingsText } from '../en-portal';
  import type { Chapter } from './chapters';
  import type { Playback } from './playback.svelte';
  import SeekBar from './SeekBar.svelte';
  import { titleOfTrack } from './titles';

  interface Props {
    playback: Playback;
    chapters: readonly Chapter[];
    hasCaptions: boolean;
    /** How far the buttons jump, in milliseconds. */
    step: number;
    onjump: (ms: number) => void;
    onsound: () => void;
    oncaptions: () => void;
    /** Undefined if the browser has no full-screen mode. */
    onfullscreen: (() => void) | undefined;
  }

  let { playback, chapters, hasCaptions, step, onjump, onsound, oncaptions, onfullscreen }: Props = $props();

  const words = recordingsText.player;
  const SPEEDS = [0.75, 1, 1.25, 1.5, 1.75, 2];
  const AUTOMATIC = '';
</script>

{#snippet button(icon: IconName, label: string, testid: string, run: () => void, pressed?: boolean)}
  <button
    type="button"
    class="icon-button large"
    aria-label={label}
    title={label}
    aria-pressed={pressed}
    data-testid={testid}
    onclick={run}
  >
    <Icon name={icon} size={22} />
  </button>
{/snippet}

<div class="controls wrap-row" dir="ltr" role="group" aria-label={words.label}>
  <SeekBar {playback} {chapters} />
  {@render button(
    playback.isPlaying ? 'pause' : 'play',
    playback.isPlaying ? words.pause : words.play,
    'play',
    playback.toggle,
  )}
  {@render button('rewind', words.back, 'back', () => onjump(-step))}
  {@render button('forward', words.forward, 'forward', () => onjump(step))}
  <span class="time" data-testid="time">
    {playback.timeOf(playback.position)} / {playback.timeOf(playback.recording.end_ms)}
  </span>
  {@render button(
    playback.isMuted ? 'sound-off' : 'sound',
    playback.isMuted ? words.unmute : words.mute,
    'sound',
    onsound,
  )}
  <input
    type="range"
    min="0"
    max="1"
    step="0.05"
    bind:value={playback.volume}
    aria-label={words.volume}
    data-testid="volume"
  />
  <select
    value={playback.speed}
    aria-label={words.speed}
    title={words.speed}
    data-testid="speed"
    onchange={({ currentTarget }) => (playback.speed = Number(currentTarget.value))}
  >
    {#each SPEEDS as speed (speed)}<option value={speed}>{words.speedOf(speed)}</option>{/each}
  </select>
  {#if playback.choices.length > 0}
    <select
      class="pictures"
      value={playback.chosen ?? AUTOMATIC}
      aria-label={words.picture}
      title={words.picture}
      data-testid="picture"
      onchange={({ currentTarget }) => playback.choose(currentTarget.value || undefined)}
    >
      <option value={AUTOMATIC}>{words.automatic}</option>
      {#each playback.choices as track (track.id)}
        <option value={track.name} disabled={playback.failed.includes(track.id)}>
          {titleOfTrack(playback.recording, track)}
        </option>
      {/each}
    </select>
  {/if}
  {@render button(
    'captions',
    hasCaptions ? words.captionsOff : words.captionsOn,
    'player-captions',
    oncaptions,
    hasCaptions,
  )}
  {#if onfullscreen}{@render button('full-screen', words.fullScreen, 'player-full-screen', onfullscreen)}{/if}
</div>

<style>
  .controls {
    gap: 0 0.2rem;
    padding: 0 0.6rem 0.4rem;
    background: #161a21;
    color: #eef0f4;
  }

  button {
    flex: initial;
  }

  button:hover,
  button[aria-pressed='true'] {
    background: #2b313c;
  }

  .time {
    flex: 1;
    min-width: max-content;
    padding: 0 0.4rem;
    font-size: 0.86rem;
    font-variant-numeric: tabular-nums;
  }

  input {
    width: 5rem;
    accent-color: #86a7ff;
  }

  select {
    min-height: 36px;
    padding: 0 0.2rem;
    border: 0;
    border-radius: var(--radius-s);
    background: #161a21;
    font-size: 0.86rem;
  }

  .pictures {
    max-width: min(14rem, 100%);
    text-overflow: ellipsis;
  }

  /* Hide the volume slider on phones, which have hardware buttons. */
  @media (max-width: 560px) {
    input {
      display: none;
    }

    /* Any wider, it would push the last button into a third row. */
    .pictures {
      max-width: 8rem;
    }
  }
</style>
