<script lang="ts">
  import { text } from '../text';
  import type { DeviceKind } from './device-errors';
  import type { LocalMedia } from './media.svelte';

  let { media, kind }: { media: LocalMedia; kind: DeviceKind } = $props();

  const devices = $derived(media.devicesOf(kind));
  const selected = $derived(media.selectedId(kind));
  const value = $derived(devices.some((device) => device.deviceId === selected) ? selected : '');
  const placeholder = $derived.by(() => {
    if (devices.length > 0) return text.devices.choose(kind);
    if (media.opening || media.isStarting(kind)) return text.devices.waiting;
    return media.hasDevice(kind) ? text.devices.needsPermission : text.devices.noneFound;
  });
</script>

<label class="field">
  <span>{text.devices.name(kind)}</span>
  <select
    data-testid="{kind}-select"
    disabled={devices.length === 0}
    {value}
    onchange={(event) => void media.selectDevice(kind, event.currentTarget.value)}
  >
    {#if value === ''}<option value="">{placeholder}</option>{/if}
    {#each devices as device, index (device.deviceId)}
      <option value={device.deviceId}>
        {device.label === '' ? text.devices.numbered(kind, index + 1) : device.label}
      </option>
    {/each}
  </select>
</label>
