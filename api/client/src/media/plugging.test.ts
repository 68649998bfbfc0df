import { expect, it } from 'vitest';

import { deviceToFollow } from './plugging';

/** Devices are separated by spaces. `default:usb` is Chromium's entry for the default device `usb`. */
function follow(kind: MediaDeviceKind, before: string, after: string, chosen = ''): string | undefined {
  const list = (devices: string) =>
    (devices.match(/\S+/gu) ?? []).map((label) => {
      const [deviceId = '', groupId = deviceId] = label.split(':');
      return { kind, label, deviceId, groupId };
    });
  return deviceToFollow(list(before), list(after), chosen)?.label;
}

it('follows the default microphone, unless the user has chosen one', () => {
  const [before, after] = ['default:laptop laptop', 'default:usb laptop usb'];
  expect(follow('audioinput', before, after)).toBe('default:usb');
  expect(follow('audioinput', before, after, 'default')).toBe('default:usb');
  expect(follow('audioinput', before, after, 'laptop')).toBeUndefined();
  expect(follow('audioinput', 'laptop', 'laptop usb')).toBeUndefined();
  expect(follow('audioinput', '', 'usb')).toBe('usb');
});

it('replaces a chosen microphone until it comes back', () => {
  expect(follow('audioinput', 'laptop usb', 'laptop', 'usb')).toBe('laptop');
  expect(follow('audioinput', 'laptop', 'laptop usb', 'usb')).toBe('usb');
  expect(follow('audioinput', 'usb', '', 'usb')).toBeUndefined();
});

it('waits for a camera to come back instead of showing another one', () => {
  expect(follow('videoinput', 'laptop usb', 'laptop', 'usb')).toBeUndefined();
  expect(follow('videoinput', 'laptop', 'usb laptop')).toBeUndefined();
  expect(follow('videoinput', 'laptop', 'laptop usb', 'usb')).toBe('usb');
  expect(follow('videoinput', '', 'usb')).toBe('usb');
});

it('does not take a granted permission for plugging', () => {
  expect(follow('audioinput', ':', 'laptop usb')).toBeUndefined();
});
