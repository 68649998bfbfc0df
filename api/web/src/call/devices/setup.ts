// The devices and what the user chooses for them. The preview has these before the call's code has loaded.
import { LocalMedia } from '../../devices/media.svelte';
import { Backgrounds } from '../../features/backgrounds/backgrounds.svelte';
import { CameraSize } from '../../features/quality/camera-size.svelte';

export class DeviceSetup {
  readonly media = new LocalMedia();
  readonly backgrounds = new Backgrounds(this.media);
  readonly cameraSize = new CameraSize(this.media);
}
