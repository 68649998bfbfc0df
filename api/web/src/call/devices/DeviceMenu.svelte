<script lang="ts">
  // The arrow beside the microphone or camera button. Its menu switches the device and leads to the settings.
  import type { DeviceKind } from '../../devices/device-errors';
  import { backgroundsText } from '../../features/backgrounds/en';
  import { text } from '../../text';
  import Icon from '../../ui/Icon.svelte';
  import Menu from '../../ui/Menu.svelte';
  import type { MenuItem } from '../../ui/menu-item';
  import Tooltip from '../../ui/Tooltip.svelte';
  import type { SettingsTab } from './settings-tab';
  import type { DeviceSetup } from './setup';

  interface Props {
    devices: DeviceSetup;
    kind: DeviceKind;
    /** `glass` is for a button on top of video. */
    tone?: 'plain' | 'glass';
    onsettings: (tab: SettingsTab) => void;
  }

  let { devices, kind, tone = 'plain', onsettings }: Props = $props();

  let open = $state(false);
  let button: HTMLButtonElement | undefined = $state();

  const { media } = $derived(devices);
  const label = $derived(kind === 'camera' ? text.settings.videoOptions : text.settings.audioOptions);
  const inputs: MenuItem[] = $derived(
    media.devicesOf(kind).map((device, index) => ({
      name: `${kind}-${index}`,
      icon: kind === 'camera' ? 'camera' : 'mic',
      label: device.label === '' ? text.devices.numbered(kind, index + 1) : device.label,
      group: text.devices.name(kind),
      checked: device.deviceId === media.selectedId(kind),
      run: () => media.selectDevice(kind, device.deviceId),
    })),
  );
  const speakers: MenuItem[] = $derived(
    media.speaker.devices.map((device, index) => ({
      name: `speaker-${index}`,
      icon: 'sound',
      label: device.label || text.speaker.numbered(index + 1),
      group: text.speaker.name,
      checked: device.deviceId === media.speaker.selected?.deviceId,
      run: () => media.speaker.select(device.deviceId),
    })),
  );
  const settings = (tab: SettingsTab, label: string, icon: MenuItem['icon'] = 'settings'): MenuItem => ({
    name: `open-settings-${tab}`,
    icon,
    label,
    run: () => onsettings(tab),
  });
  const items: MenuItem[] = $derived(
    kind === 'camera'
      ? [
          ...inputs,
          settings('backgrounds', backgroundsText.change, 'background'),
          settings('video', text.settings.videoSettings),
        ]
      : [...inputs, ...speakers, settings('audio', text.settings.audioSettings)],
  );
</script>

<div>
  <button
    type="button"
    class={tone}
    aria-haspopup="menu"
    aria-expanded={open}
    aria-label={label}
    bind:this={button}
    data-testid="{kind}-options"
    onclick={() => (open = !open)}
  >
    <Icon name="up" size={18} />
  </button>
  {#if button && !open}<Tooltip anchor={button} {label} />{/if}
  {#if open}<Menu {label} {items} headings testid="{kind}-menu" onclose={() => (open = false)} />{/if}
</div>

<style>
  div {
    flex: none;
  }

  button {
    display: grid;
    place-items: center;
    width: 30px;
    height: var(--button, 52px);
    padding: 0;
    border: 0;
    border-radius: 15px;
    background: none;
  }

  button:hover,
  button[aria-expanded='true'] {
    background: rgb(128 128 128 / 25%);
  }

  .glass {
    color: #fff;
  }
</style>
