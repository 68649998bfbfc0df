// The audio processing of a microphone: the browser's own, and neural noise suppression.
import type { ProcessedTrack } from '../../media/devices';

export type NoiseSuppression = 'off' | 'browser' | 'neural';

export interface MicrophoneSettings {
  /** `neural` turns the browser's suppression off. Pass the track to `suppressNoise` instead. */
  noiseSuppression: NoiseSuppression;
  echoCancellation: boolean;
  /** Captures in stereo without any processing, whatever the other settings say. */
  music: boolean;
}

/** Why neural noise suppression has stopped: the device is too slow, or the browser has stopped running it. */
export type NoiseFailure = 'overloaded' | 'stopped';

/** The microphone constraints for `openDevices`. */
export function microphoneConstraints({
  noiseSuppression = 'browser',
  echoCancellation = true,
  music = false,
}: Partial<MicrophoneSettings>): MediaTrackConstraints {
  if (music) return { noiseSuppression: false, echoCancellation: false, autoGainControl: false, channelCount: 2 };
  return { noiseSuppression: noiseSuppression === 'browser', echoCancellation };
}

/** The user is not heard while the model loads, so a stalled download counts as a failure after this time. */
const LOAD_TIMEOUT_MS = 15_000;

/**
 * Removes noise from a microphone with a neural network, which is loaded on demand. Mute the output, not the input.
 * Throws if the network can't be loaded. After `onFailure`, the output is silent or choppy and must be replaced.
 */
export function suppressNoise(
  microphone: MediaStreamTrack,
  onFailure: (failure: NoiseFailure) => void,
): Promise<ProcessedTrack> {
  return new Promise((resolve, reject) => {
    let isLate = false;
    const timer = setTimeout(() => {
      isLate = true;
      reject(new Error('noise suppression did not load in time'));
    }, LOAD_TIMEOUT_MS);
    import('./rnnoise')
      .then(({ startRnnoise }) => startRnnoise(microphone, onFailure))
      .then((processed) => (isLate ? processed.stop() : resolve(processed)), reject)
      .finally(() => clearTimeout(timer));
  });
}
