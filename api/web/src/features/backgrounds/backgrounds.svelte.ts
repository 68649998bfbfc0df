// Applies the user's background to their camera. If the effect fails, the camera stays off until the user decides.
import type { Background, BackgroundEffect, BackgroundStatus, PlenaryError, ProcessedTrack } from '@plenary/client';

import type { DeviceError } from '../../devices/device-errors';
import { LocalMedia, type Processor } from '../../devices/media.svelte';
import { type BackgroundChoice, loadPrefs, savePrefs } from '../../storage/prefs';
import { backgroundsText } from './en';

export class Backgrounds {
  choice = $state<BackgroundChoice>(loadPrefs().background);
  /** The status of the effect, while there is one. */
  status = $state.raw<BackgroundStatus | undefined>();
  /** Why the background is not the one that the user has chosen. */
  problem = $state<'imageGone' | 'imageNotLoaded' | undefined>();
  /** The latest start of the effect, and the choice that it shows. */
  #run: { shown: BackgroundChoice; effect?: BackgroundEffect } | undefined;
  readonly #processor: Processor = (raw, signal) => this.#start(raw, signal);

  constructor(readonly media: LocalMedia) {
    this.#attach();
  }

  /** Opens the camera a second time, for a preview that nobody else sees. End it with `media.close`. */
  static trial(): Backgrounds {
    const trial = new Backgrounds(new LocalMedia());
    // Otherwise, turning on the camera would end the saved audio-only mode.
    trial.media.audioOnly = false;
    void trial.media.setCamera(true);
    return trial;
  }

  /** Whether the camera is open and waits for the effect. */
  get isLoading(): boolean {
    return (
      this.media.rawTrack('camera') !== undefined && this.media.camera === undefined && !this.media.mutedBySystem.camera
    );
  }

  choose(choice: BackgroundChoice): void {
    this.problem = undefined;
    this.#remember(choice);
    this.#attach();
    void this.#update();
  }

  #remember(choice: BackgroundChoice): void {
    this.choice = choice;
    savePrefs({ background: choice });
  }

  #attach(): void {
    if (this.choice === 'none') this.#run = undefined;
    this.media.setProcessor('camera', this.choice === 'none' ? undefined : this.#processor);
  }

  async #start(raw: MediaStreamTrack, signal: AbortSignal): Promise<ProcessedTrack> {
    const run = (this.#run = { shown: this.choice });
    const isCurrent = (): boolean => !signal.aborted;
    const fail = (error: unknown): void => {
      if (isCurrent()) this.media.fail('camera', this.#explain(error));
    };
    try {
      const { startBackground } = await import('./effect');
      const effect = await startBackground(await this.#backgroundOf(run.shown), raw, { signal });
      Object.assign(run, { effect });
      effect.on('status', (status) => {
        const hasEnded = status.state === 'failed' || status.state === 'stopped';
        if (hasEnded || isCurrent()) this.status = hasEnded ? undefined : status;
        if (status.state === 'failed') fail(status.error);
      });
      if (run.shown !== this.choice) void this.#update();
      return effect;
    } catch (error) {
      fail(error);
      throw error;
    }
  }

  /** Shows the choice in the effect that is running. */
  async #update(): Promise<void> {
    const [run, { choice }] = [this.#run, this];
    if (run?.effect === undefined) return;
    try {
      const background = await this.#backgroundOf(choice);
      if (choice !== this.choice) return;
      await run.effect.set(background);
      run.shown = choice;
    } catch {
      if (run !== this.#run || choice !== this.choice || run.effect.track.readyState === 'ended') return;
      this.#remember(run.shown);
      this.problem = 'imageNotLoaded';
    }
  }

  /** An image that is gone is replaced with a blur, which still hides the room. */
  async #backgroundOf(choice: BackgroundChoice): Promise<Background> {
    const { backgroundOf } = await import('./effect');
    const background = await backgroundOf(choice);
    if (background === undefined && choice === this.choice) {
      this.choose('strong');
      this.problem = 'imageGone';
    }
    return background ?? { blur: 'strong' };
  }

  #explain(error: unknown): DeviceError {
    const words = backgroundsText;
    const alternative = { label: words.continueWithout, run: () => this.choose('none') };
    const { code } = error as Partial<PlenaryError>;
    if (code === 'BACKGROUND_UNSUPPORTED') return { cause: words.unsupported, fix: words.unsupportedFix, alternative };
    if (code === 'BACKGROUND_FAILED') return { cause: words.failed, fix: words.failedFix, alternative };
    return { cause: words.notLoaded, fix: words.notLoadedFix, alternative };
  }
}
