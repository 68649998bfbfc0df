// Compares the microphone's local state with what the server has confirmed.
import type { DeviceControls } from '../devices/controls.svelte';

/** While the state is `changing` after a mute, the other participants may still hear the user. */
export type MicState = 'starting' | 'changing' | 'muted' | 'unmuted' | 'unknown';

export function micState({ media, published }: DeviceControls): MicState {
  if (media.isPending('microphone')) return 'starting';
  if (published === undefined) return 'unknown';
  const track = published.find(({ source }) => source === 'microphone');
  const isMuted = track === undefined || track.muted === true;
  if (media.isOn('microphone') === isMuted) return 'changing';
  return isMuted ? 'muted' : 'unmuted';
}
