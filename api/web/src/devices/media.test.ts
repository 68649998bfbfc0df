import { afterEach, expect, it, vi } from 'vitest';

import { text } from '../text';
import { LocalMedia } from './media.svelte';

afterEach(() => void vi.unstubAllGlobals());

type States = Record<'camera' | 'microphone', PermissionState>;

/**
 * Stubs a browser that denies every request. `states` is undefined where it has no Permissions API. Returns the
 * requests.
 */
function denyAll(states: States | undefined): string[] {
  const requests: string[] = [];
  const query = ({ name }: { name: keyof States }): Promise<{ state: PermissionState }> =>
    states === undefined
      ? Promise.reject(new TypeError('no such permission'))
      : Promise.resolve({ state: states[name] });
  const mediaDevices = {
    getUserMedia: (wanted: MediaStreamConstraints) => {
      requests.push(Object.keys(wanted).sort().join(' and '));
      return Promise.reject(new DOMException('', 'NotAllowedError'));
    },
    enumerateDevices: () => Promise.resolve([]),
  };
  vi.stubGlobal('navigator', { userAgent: '', mediaDevices, permissions: { query } });
  return requests;
}

it('does not prompt again for what the user has just denied', async () => {
  const requests = denyAll({ camera: 'prompt', microphone: 'prompt' });
  const media = new LocalMedia();
  await media.open();
  expect(requests).toEqual(['audio and video']);
  expect(media.cameraError?.cause).toBe(text.deviceErrors.blocked('camera'));
  expect(media.microphoneError?.cause).toBe(text.deviceErrors.blocked('microphone'));
});

it('changes the camera also on phones, which open one at a time', async () => {
  let open: string | undefined;
  const getUserMedia = ({ video }: { video: { deviceId?: { exact: string } } }): Promise<unknown> => {
    if (open !== undefined) return Promise.reject(new DOMException('', 'NotReadableError'));
    const id = (open = video.deviceId?.exact ?? 'front');
    const track = Object.assign(new EventTarget(), { id, stop: () => (open = open === id ? undefined : open) });
    return Promise.resolve({ getTracks: () => [track] });
  };
  vi.stubGlobal('navigator', {
    userAgent: '',
    mediaDevices: { getUserMedia, enumerateDevices: () => Promise.resolve([]) },
  });
  const media = new LocalMedia();
  await media.setCamera(true);
  expect(media.camera?.id).toBe('front');
  await media.selectDevice('camera', 'back');
  expect([media.camera?.id, media.cameraError, open]).toEqual(['back', undefined, 'back']);
});

it('requests each device alone when one is blocked permanently, or the browser does not tell', async () => {
  for (const states of [{ camera: 'denied', microphone: 'prompt' } as const, undefined]) {
    const requests = denyAll(states);
    await new LocalMedia().open();
    expect(requests).toEqual(['audio and video', 'video', 'audio']);
  }
});

it('keeps the device that was chosen last, whichever starts first', async () => {
  const starts: (() => void)[] = [];
  const stopped: string[] = [];
  const getUserMedia = ({ audio }: { audio: { deviceId: { exact: string } } }): Promise<unknown> => {
    const id = audio.deviceId.exact;
    return new Promise((resolve) =>
      starts.push(() =>
        resolve({ getTracks: () => [Object.assign(new EventTarget(), { id, stop: () => stopped.push(id) })] }),
      ),
    );
  };
  vi.stubGlobal('navigator', {
    userAgent: '',
    mediaDevices: { getUserMedia, enumerateDevices: () => Promise.resolve([]) },
  });
  const media = new LocalMedia();
  const chosen = [media.selectDevice('microphone', 'slow'), media.selectDevice('microphone', 'fast')];
  expect([media.isOn('microphone'), media.isPending('microphone')]).toEqual([true, true]);
  for (const start of starts.reverse()) start();
  await Promise.all(chosen);
  expect([media.microphone?.id, stopped, media.isPending('microphone')]).toEqual(['fast', ['slow'], false]);
});
