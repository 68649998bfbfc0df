// The user's choice of noise suppression, echo cancellation and music mode.
import { microphoneConstraints, suppressNoise, type MicrophoneSettings, type NoiseFailure } from '@plenary/client';

import { loadPrefs, savePrefs } from '../storage/prefs';
import type { Processor } from './media.svelte';

/** Why neural noise suppression is not in use although the user chose it. */
export type NeuralFailure = NoiseFailure | 'unavailable';

/** The content hint makes the library send the track in stereo and at a higher bitrate. */
const asMusic: Processor = (track) => {
  track.contentHint = 'music';
  return Promise.resolve({ track, stop: () => (track.contentHint = '') });
};

export class AudioProcessing {
  /** The settings in use. After a failure, they differ from the saved ones until the next page load. */
  settings = $state.raw<MicrophoneSettings>(loadPrefs().audio);
  failure = $state<NeuralFailure | undefined>();

  /** `configure` applies the settings to the microphone. */
  constructor(private readonly configure: (constraints: MediaTrackConstraints, processor?: Processor) => void) {
    this.#apply();
  }

  choose(change: Partial<MicrophoneSettings>): void {
    savePrefs({ audio: { ...loadPrefs().audio, ...change } });
    this.settings = { ...this.settings, ...change };
    this.failure = undefined;
    this.#apply();
  }

  #apply(): void {
    const { music, noiseSuppression } = this.settings;
    const processor = music ? asMusic : noiseSuppression === 'neural' ? this.#neural : undefined;
    this.configure(microphoneConstraints(this.settings), processor);
  }

  readonly #neural: Processor = (raw) =>
    suppressNoise(raw, (failure) => this.#fallBack(failure)).catch((error: unknown) => {
      // A microphone that was closed in the meantime is no fault of the model.
      if (raw.readyState === 'live') this.#fallBack('unavailable');
      throw error;
    });

  #fallBack(failure: NeuralFailure): void {
    if (this.settings.noiseSuppression !== 'neural') return;
    this.settings = { ...this.settings, noiseSuppression: 'browser' };
    this.failure = failure;
    this.#apply();
  }
}
