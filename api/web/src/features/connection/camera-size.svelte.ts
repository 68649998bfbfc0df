// The size in which the camera is opened: the user's choice, within the operator's limit.
import { cameraConstraints, type CameraQuality, type Meeting } from '@plenary/client';

import type { LocalMedia } from '../../devices/media.svelte';
import { loadPrefs, savePrefs } from '../../devices/prefs';

export class CameraSize {
  choice = $state(loadPrefs().cameraQuality);
  /** The operator's limit, which the node tells on joining. */
  maxHeight = $state(Infinity);

  constructor(
    meeting: Meeting,
    private readonly media: LocalMedia,
  ) {
    this.#apply();
    // A restart would interrupt the video, so an open camera keeps its size, and the library scales it down.
    meeting.on('joined', () => (this.maxHeight = meeting.maxVideoHeight));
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
