<script lang="ts">
  // The audio tab of the settings dialog.
  import type { MicrophoneSettings, NoiseSuppression } from '@plenary/client';

  import { text } from '../text';
  import Switch from '../ui/Switch.svelte';
  import DeviceErrorNotice from './DeviceErrorNotice.svelte';
  import DeviceSelect from './DeviceSelect.svelte';
  import LevelMeter from './LevelMeter.svelte';
  import type { LocalMedia } from './media.svelte';
  import SpeakerChoice from './SpeakerChoice.svelte';

  let { media }: { media: LocalMedia } = $props();

  const LEVELS: NoiseSuppression[] = ['off', 'browser', 'neural'];

  const words = text.audioProcessing;
  const { settings, failure } = $derived(media.audio);
  /** Music mode overrides the other settings. */
  const level = $derived(settings.music ? 'off' : settings.noiseSuppression);

  function choose(change: Partial<MicrophoneSettings>): Promise<boolean> {
    media.audio.choose(change);
    return Promise.resolve(true);
  }
</script>

<div class="group">
  <DeviceSelect {media} kind="microphone" />
  <div class="level">
    {#if media.microphone}<LevelMeter track={media.microphone} />{/if}
  </div>
  {#if media.microphoneError}<DeviceErrorNotice error={media.microphoneError} />{/if}
</div>
<SpeakerChoice speaker={media.speaker} />
<fieldset class="group" disabled={settings.music}>
  <label class="field">
    <span>{words.noiseSuppression}</span>
    <select
      value={level}
      aria-describedby="noise-hint"
      data-testid="noise-suppression"
      onchange={({ currentTarget }) => void choose({ noiseSuppression: currentTarget.value as NoiseSuppression })}
    >
      {#each LEVELS as value (value)}<option {value}>{words.levels[value]}</option>{/each}
    </select>
  </label>
  <p class="quiet" id="noise-hint">{words.hints[level]}</p>
  {#if failure}<DeviceErrorNotice error={{ cause: words.failures[failure], fix: words.fellBack }} />{/if}
  <Switch
    label={words.echoCancellation}
    on={settings.echoCancellation && !settings.music}
    testid="echo-cancellation"
    onchange={(echoCancellation) => choose({ echoCancellation })}
  />
</fieldset>
<div class="music">
  <Switch label={words.music} on={settings.music} testid="music-mode" onchange={(music) => choose({ music })} />
  <p class="quiet">{words.musicHint}</p>
</div>

<style>
  .group {
    display: grid;
    gap: 0.5rem;
    min-width: 0;
    margin: 0;
    padding: 0;
    border: 0;
  }

  /* Keeps the meter's space while the microphone restarts. */
  .level {
    min-height: 8px;
  }

  fieldset:disabled :global(label) {
    opacity: 0.6;
    cursor: default;
  }

  .music {
    margin-block-start: -0.8rem;
  }

  p {
    font-size: 0.85rem;
    line-height: 1.4;
  }
</style>
