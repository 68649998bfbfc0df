<script lang="ts">
  // The microphone and camera buttons, each with an arrow that opens its devices.
  import { text } from '../../text';
  import { CHORDS } from '../../ui/key-names';
  import RoundButton from '../../ui/RoundButton.svelte';
  import type { Call } from '../call.svelte';
  import DeviceMenu from '../devices/DeviceMenu.svelte';
  import { toggleCamera, toggleMic } from './actions';
  import { micState } from './mic-state';

  let { call, hasArrows, hasMic, hasCamera }: { call: Call; hasArrows: boolean; hasMic: boolean; hasCamera: boolean } =
    $props();

  const { devices, permissions } = $derived(call);
  const micOn = $derived(devices.media.isOn('microphone'));
  const cameraOn = $derived(devices.media.isOn('camera'));
  const mic = $derived(micState(devices));
</script>

{#snippet menu(kind: 'microphone' | 'camera')}
  {#if hasArrows}<DeviceMenu {devices} {kind} onsettings={(tab) => call.openSettings(tab)} />{/if}
{/snippet}

{#if hasMic}
  <div class:pill={hasArrows}>
    <RoundButton
      icon={micOn ? 'mic' : 'mic-off'}
      label={micOn ? text.controls.mute : text.controls.unmute}
      shortcut={CHORDS.microphone}
      off={!micOn && (mic === 'muted' || mic === 'starting')}
      denied={micOn ? undefined : permissions.denial('unmute')}
      busy={mic === 'starting' || mic === 'changing'}
      testid="mic"
      onclick={() => toggleMic(call)}
    />
    {@render menu('microphone')}
  </div>
{/if}
{#if hasCamera}
  <div class:pill={hasArrows}>
    <RoundButton
      icon={cameraOn ? 'camera' : 'camera-off'}
      label={cameraOn ? text.controls.cameraOff : text.controls.cameraOn}
      shortcut={CHORDS.camera}
      off={!cameraOn}
      denied={cameraOn ? undefined : permissions.denial('camera')}
      busy={devices.media.isPending('camera')}
      testid="camera"
      onclick={() => toggleCamera(call)}
    />
    {@render menu('camera')}
  </div>
{/if}

<style>
  .pill {
    display: flex;
    align-items: center;
    padding-inline-end: 2px;
    border-radius: calc(var(--button) / 2);
    background: var(--surface);
  }
</style>
