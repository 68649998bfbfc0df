// Decides when to switch devices after one was plugged in or removed. Pure.

type Device = Pick<MediaDeviceInfo, 'deviceId' | 'groupId' | 'kind' | 'label'>;

/**
 * Returns the device to switch to, or undefined to leave things as they are. `before` and `after` are the devices of
 * one kind around a `devicechange` event. `chosen` is the id of the user's choice, or '' for the default device.
 *
 * The chosen device is used whenever it exists. Otherwise, audio follows the system's default device. A camera is never
 * replaced by another one, which could show something that the user doesn't expect.
 */
export function deviceToFollow<D extends Device>(
  before: readonly D[],
  after: readonly D[],
  chosen: string,
): D | undefined {
  // Without permission, the browser hides the ids. A list that gains them says nothing about plugging.
  if ([...before, ...after].some(({ deviceId }) => deviceId === '')) return undefined;
  const [was, now] = [before, after].map(
    // Browsers list the default device first. Chromium gives it the id `default` and the group of the real device.
    (devices) => devices.find(({ deviceId }) => deviceId === chosen) ?? devices[0],
  );
  if (now === undefined || (was?.deviceId === now.deviceId && was.groupId === now.groupId)) return undefined;
  const replacesCamera = now.kind === 'videoinput' && now.deviceId !== chosen && (was !== undefined || chosen !== '');
  return replacesCamera ? undefined : now;
}
