<script lang="ts">
  // The camera preview before the call, with buttons for the microphone and the camera.
  import CameraView from '../../devices/CameraView.svelte';
  import { backgroundsText } from '../../features/backgrounds/en';
  import { text } from '../../text';
  import Avatar from '../../ui/Avatar.svelte';
  import { CHORDS } from '../../ui/key-names';
  import RoundButton from '../../ui/RoundButton.svelte';
  import DeviceMenu from './DeviceMenu.svelte';
  import type { SettingsTab } from './settings-tab';
  import type { DeviceSetup } from './setup';

  interface Props {
    devices: DeviceSetup;
    name: string;
    ontogglemic: () => void;
    ontogglecamera: () => void;
    onsettings: (tab: SettingsTab) => void;
  }

  let { devices, name, ontogglemic, ontogglecamera, onsettings }: Props = $props();

  const { media } = $derived(devices);
  const micOn = $derived(media.isOn('microphone'));
  const cameraOn = $derived(media.isOn('camera'));
  const starting = $derived(devices.backgrounds.isLoading ? backgroundsText.loading : text.devices.starting('camera'));
  const note = $derived.by(() => {
    if (media.audioOnly) return text.audioOnly.isOn;
    return cameraOn ? starting : media.cameraOn ? text.prejoin.noVideo : text.prejoin.cameraOff;
  });
</script>

<div class="preview always-dark" data-testid="preview">
  <div class="picture">
    {#if media.camera}
      <CameraView track={media.camera} />
    {:else}
      <div class="placeholder fill-parent">
        {#if name.trim() !== ''}<Avatar {name} size="min(5rem, 16vw)" />{/if}
        <p>{note}</p>
      </div>
    {/if}
  </div>
  <div class="buttons">
    <div class="pair">
      <RoundButton
        icon={micOn ? 'mic' : 'mic-off'}
        label={micOn ? text.controls.mute : text.controls.unmute}
        shortcut={CHORDS.microphone}
        tone="glass"
        off={!micOn}
        busy={media.isPending('microphone')}
        testid="mic"
        onclick={ontogglemic}
      />
      <DeviceMenu {devices} kind="microphone" tone="glass" {onsettings} />
    </div>
    <div class="pair">
      <RoundButton
        icon={cameraOn ? 'camera' : 'camera-off'}
        label={cameraOn ? text.controls.cameraOff : text.controls.cameraOn}
        shortcut={CHORDS.camera}
        tone="glass"
        off={!cameraOn}
        busy={media.isPending('camera')}
        testid="camera"
        onclick={ontogglecamera}
      />
      <DeviceMenu {devices} kind="camera" tone="glass" {onsettings} />
    </div>
    <RoundButton
      icon="settings"
      label={text.settings.title}
      tone="glass"
      testid="open-settings"
      onclick={() => onsettings('audio')}
    />
  </div>
  <div class="corner">
    <RoundButton
      icon="background"
      label={backgroundsText.change}
      tone="glass"
      testid="open-backgrounds"
      onclick={() => onsettings('backgrounds')}
    />
  </div>
</div>

<style>
  .preview {
    position: relative;
    overflow: hidden;
    border-radius: var(--radius-l);
    background: var(--tile);
  }

  .picture {
    position: relative;
    aspect-ratio: 16 / 9;
  }

  .placeholder {
    display: grid;
    place-content: center;
    justify-items: center;
    gap: 0.8rem;
    padding-bottom: 4rem;
  }

  .placeholder p {
    padding-inline: 4rem;
    color: var(--quiet);
    text-align: center;
  }

  .buttons {
    position: absolute;
    inset-inline: 0;
    bottom: 1rem;
    display: flex;
    justify-content: center;
    gap: min(0.9rem, 2.5vw);
  }

  .corner {
    --button: 44px;
    position: absolute;
    inset-block-start: 0.75rem;
    inset-inline-end: 0.75rem;
  }

  .pair {
    display: flex;
    padding-inline-end: 4px;
    border-radius: 26px;
    background: var(--shade);
  }

  /* In a small picture, the buttons would cover the chin. */
  @media (max-width: 560px), (max-height: 480px) {
    .buttons {
      --button: 48px;

      position: static;
      padding: 0.5rem 0;
      background: var(--surface);
    }

    .placeholder {
      padding-bottom: 0;
    }
  }
</style>
