// The devices and what the user chooses for them. The preview has these before the call's code has loaded.
import { Backgrounds } from '../features/backgrounds/backgrounds.svelte';
import { CameraSize } from '../features/connection/camera-size.svelte';
import { LocalMedia } from './media.svelte';

export class DeviceSetup {
  readonly media = new LocalMedia();
  readonly backgrounds = new Backgrounds(this.media);
  readonly cameraSize = new CameraSize(this.media);
}
