// The size in which the camera is opened: the user's choice, within the operator's limit.
import { cameraConstraints, type CameraQuality } from '@plenary/client';

import type { LocalMedia } from '../../devices/media.svelte';
import { loadPrefs, savePrefs } from '../../storage/prefs';

export class CameraSize {
  choice = $state(loadPrefs().cameraQuality);
  /** The operator's limit, which the node tells on joining. */
  maxHeight = $state(Infinity);

  constructor(private readonly media: LocalMedia) {
    this.#apply();
  }

  choose(choice: CameraQuality): void {
    this.choice = choice;
    savePrefs({ cameraQuality: choice });
    this.#apply();
  }

  #apply(): void {
    void this.media.setConstraints('camera', cameraConstraints(this.choice, this.maxHeight));
  }
}
