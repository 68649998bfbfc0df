// The user's choices about the video that they send: the camera's size, and what matters for a shared screen.

/** The sizes that a user can choose, as the length of the picture's shorter side. 2160 is 4K. */
export const CAMERA_HEIGHTS = [360, 720, 1080, 2160] as const;
export type CameraHeight = (typeof CAMERA_HEIGHTS)[number];
export type CameraQuality = CameraHeight | 'auto';

/** Larger sizes are never automatic, because encoding them in software makes a laptop hot and loud. */
const AUTOMATIC_HEIGHT = 720;
const DATA_SAVING_HEIGHT = 360;

/**
 * The constraints that open a camera in this size, or in the nearest one that it has. `auto` is 720p, or 360p if the
 * browser is set to save data. In any size, the call sends less when bandwidth or CPU time is short.
 */
export function cameraConstraints(quality: CameraQuality, maxHeight = Infinity): MediaTrackConstraints {
  const { connection } = (globalThis.navigator ?? {}) as { connection?: { saveData?: boolean } };
  const automatic = connection?.saveData === true ? DATA_SAVING_HEIGHT : AUTOMATIC_HEIGHT;
  const height = Math.min(quality === 'auto' ? automatic : quality, maxHeight);
  return { width: { ideal: Math.round((height * 16) / 9) }, height: { ideal: height } };
}

/** The sizes that a camera has and the operator allows. */
export function cameraHeights(camera: MediaStreamTrack, maxHeight = Infinity): CameraHeight[] {
  // Firefox before 132 doesn't tell a camera's capabilities, so only the size in use is known there.
  const { width, height } = (camera as Partial<MediaStreamTrack>).getCapabilities?.() ?? {};
  const settings = camera.getSettings();
  const largest = Math.min(width?.max ?? settings.width ?? 0, height?.max ?? settings.height ?? 0, maxHeight);
  return CAMERA_HEIGHTS.filter((one) => one <= largest);
}

/** `text` keeps a screen sharp at up to 15 frames a second. `motion` keeps 30, and lowers the resolution if it must. */
export type ScreenContent = 'text' | 'motion';

/** Chooses how a screen is encoded. If the track is being shared, the change takes effect within a second. */
export function setScreenContent(screen: MediaStreamTrack, content: ScreenContent): void {
  screen.contentHint = content === 'motion' ? 'motion' : 'detail';
}
