// The speaker that plays the call. While the chosen one is unplugged, the default one is used.
import { canChooseSpeaker, onNextInteraction, promptForSpeaker, setSpeaker } from '@plenary/client';

import { loadPrefs, savePrefs } from '../storage/prefs';

export class Speaker {
  /** The speakers to choose from. There are none if the browser can't switch. */
  devices = $state.raw<readonly MediaDeviceInfo[]>([]);
  /** The id of the user's choice, or '' for the default speaker. */
  chosen = loadPrefs().speaker;
  /** The id of the speaker in use, or '' for the default one. */
  #used = $state('');

  /** The listed speaker that is in use. Browsers list the default one first. */
  get selected(): MediaDeviceInfo | undefined {
    return this.devices.find(({ deviceId }) => deviceId === this.#used) ?? this.devices[0];
  }

  /** Call this with each new list of the browser's devices. */
  async update(all: readonly MediaDeviceInfo[]): Promise<void> {
    if (!canChooseSpeaker()) return;
    this.devices = all.filter(({ kind, deviceId }) => kind === 'audiooutput' && deviceId !== '');
    await this.#apply();
  }

  async select(id: string): Promise<void> {
    this.chosen = id;
    savePrefs({ speaker: id });
    await this.#apply();
  }

  /** Lets the user choose in the browser's own prompt. */
  async prompt(): Promise<void> {
    const device = await promptForSpeaker();
    if (device === undefined) return;
    if (!this.devices.some(({ deviceId }) => deviceId === device.deviceId)) this.devices = [...this.devices, device];
    await this.select(device.deviceId);
  }

  async #apply(): Promise<void> {
    const id = this.devices.some(({ deviceId }) => deviceId === this.chosen) ? this.chosen : '';
    if (id === this.#used) return;
    this.#used = id;
    await setSpeaker(id).catch(() => {
      this.#used = '';
      // Safari accepts a stored choice only during a click.
      onNextInteraction(() => void this.#apply());
    });
  }
}
