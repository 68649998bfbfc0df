<script lang="ts">
  // Chooses the speaker where the browser can, and tests it.
  import { canPromptForSpeaker } from '@plenary/client';

  import { text } from '../text';
  import Icon from '../ui/Icon.svelte';
  import type { Speaker } from './speaker.svelte';
  import { playTones, type Tone } from './tones';

  let { speaker }: { speaker: Speaker } = $props();

  /** A rising C major chord. */
  const TONES = [523, 659, 784, 1047].map((pitch, index): Tone => [index * 0.25, pitch]);
  const LENGTH_S = 0.9;

  let isPlaying = $state(false);

  async function test(): Promise<void> {
    if (isPlaying) return;
    isPlaying = true;
    await playTones(TONES, LENGTH_S).finally(() => (isPlaying = false));
  }
</script>

<div>
  {#if speaker.devices.length > 0}
    <label class="field">
      <span>{text.speaker.name}</span>
      <select
        data-testid="speaker-select"
        value={speaker.selected?.deviceId}
        onchange={(event) => void speaker.select(event.currentTarget.value)}
      >
        {#each speaker.devices as device, index (device.deviceId)}
          <option value={device.deviceId}>{device.label || text.speaker.numbered(index + 1)}</option>
        {/each}
      </select>
    </label>
  {/if}
  <button type="button" class="outlined" aria-busy={isPlaying} data-testid="test-speaker" onclick={() => void test()}>
    <Icon name="sound" size={20} />
    {text.speaker.test}
  </button>
  {#if canPromptForSpeaker()}
    <button type="button" class="outlined" data-testid="other-speaker" onclick={() => void speaker.prompt()}>
      {text.speaker.other}
    </button>
  {/if}
</div>

<style>
  div {
    display: flex;
    flex-wrap: wrap;
    align-items: end;
    gap: 0.6rem;
  }

  label {
    flex: 1 1 13rem;
  }

  button {
    display: flex;
    align-items: center;
    gap: 0.5rem;
    min-height: 48px;
    padding-inline: 0.9rem;
    font-weight: 550;
  }

  button:hover {
    background: var(--sunken);
  }

  button[aria-busy='true'] {
    border-color: var(--accent);
    color: var(--accent);
  }
</style>
