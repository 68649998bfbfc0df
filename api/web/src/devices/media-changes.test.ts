// `LocalMedia` with processors, and with devices that come and go.
import { suppressNoise, type ProcessedTrack } from '@plenary/client';
import { afterEach, expect, it, vi } from 'vitest';

import { MUTE_DELAY_MS } from '../../../client/src/media/system-mute';
import { FakeTrack } from '../../../client/src/testing/fake-track';
import { waitFor } from '../../../client/src/testing/wait';
import { Backgrounds } from '../features/backgrounds/backgrounds.svelte';
import { text } from '../text';
import type { DeviceKind } from './device-errors';
import { LocalMedia } from './media.svelte';

vi.mock(import('@plenary/client'), async (original) => ({ ...(await original()), suppressNoise: vi.fn() }));

afterEach(() => void vi.unstubAllGlobals());

const fakeTrack = (label: string): MediaStreamTrack => new FakeTrack('', label).asTrack();

/** Stubs a browser with devices of one kind. The returned function changes them. */
function plugged(kind: MediaDeviceKind, ...first: string[]): (...ids: string[]) => void {
  let ids = first;
  const getUserMedia = (wanted: Record<string, { deviceId?: { exact: string } }>): Promise<unknown> => {
    const id = Object.values(wanted)[0]?.deviceId?.exact ?? ids[0] ?? '';
    if (!ids.includes(id)) return Promise.reject(new DOMException('', 'NotFoundError'));
    return Promise.resolve({ getTracks: () => [fakeTrack(id)] });
  };
  const enumerateDevices = (): Promise<unknown> =>
    Promise.resolve(ids.map((id) => ({ kind, deviceId: id, groupId: id, label: id })));
  vi.stubGlobal('navigator', { userAgent: '', mediaDevices: { getUserMedia, enumerateDevices } });
  return (...next) => (ids = next);
}

it('never offers the raw track while a processor starts or after it has failed', async () => {
  plugged('videoinput', 'raw');
  const media = new LocalMedia();
  const offered: (string | undefined)[] = [];
  media.onchange = () => offered.push(media.camera?.label);
  const stop = vi.fn();
  media.setProcessor('camera', () => Promise.resolve({ track: fakeTrack('blurred'), stop }));
  await media.setCamera(true);
  await waitFor(() => expect(offered).toEqual(['blurred']));

  const raw = media.rawTrack('camera');
  media.setProcessor('camera', () => Promise.reject(new Error()));
  expect([media.isPending('camera'), stop.mock.calls.length]).toEqual([true, 1]);
  await waitFor(() => expect(media.cameraError?.cause).toBe(text.deviceErrors.effectFailed));
  expect([offered, raw?.readyState, media.isOn('camera')]).toEqual([['blurred', undefined], 'ended', false]);

  media.setProcessor('camera', undefined);
  await waitFor(() => expect(media.camera?.label).toBe('raw'));
});

it('mutes the output of a processor that was still starting, and stops an outdated one', async () => {
  plugged('audioinput', 'raw');
  const media = new LocalMedia();
  await media.setMic(true);
  const starts: ((processed: ProcessedTrack) => void)[] = [];
  media.setProcessor('microphone', () => new Promise((resolve) => starts.push(resolve)));
  media.setProcessor('microphone', () => new Promise((resolve) => starts.push(resolve)));
  await media.setMic(false);
  const stopped: number[] = [];
  starts.forEach((start, index) => start({ track: fakeTrack(`output ${index}`), stop: () => stopped.push(index) }));
  await waitFor(() => expect(media.microphone).toMatchObject({ label: 'output 1', enabled: false }));
  expect(stopped).toEqual([0]);
});

it('replaces an unplugged microphone until it comes back, and stays muted', async () => {
  const plug = plugged('audioinput', 'laptop', 'headset');
  const media = new LocalMedia();
  const notices: string[] = [];
  media.onswitch = (_, name) => notices.push(name);
  await media.selectDevice('microphone', 'headset');
  await media.setMic(false);
  for (const ids of [['laptop'], ['laptop', 'webcam'], ['laptop', 'webcam', 'headset']]) {
    plug(...ids);
    await media.followDevices();
  }
  expect(notices).toEqual(['laptop', 'headset']);
  expect(media.microphone).toMatchObject({ label: 'headset', enabled: false });
});

it('stays unmuted with a replacement, but comes back muted after a time without a microphone', async () => {
  const plug = plugged('audioinput', 'laptop', 'headset');
  const media = new LocalMedia();
  await media.selectDevice('microphone', 'headset');
  const states: unknown[] = [];
  for (const ids of [['laptop'], [], ['webcam']]) {
    media.microphone?.onended?.(new Event('ended'));
    plug(...ids);
    await media.followDevices();
    states.push([media.microphone?.label, media.microphone?.enabled, media.isOn('microphone')]);
  }
  expect(states).toEqual([
    ['laptop', true, true],
    [undefined, undefined, false],
    ['webcam', false, false],
  ]);
});

it('reports muting and unmuting, so that they are published also from the waiting room', async () => {
  plugged('audioinput', 'laptop');
  const media = new LocalMedia();
  await media.setMic(true);
  const reported: boolean[] = [];
  media.onchange = () => reported.push(media.micOn);
  await media.setMic(false);
  await media.setMic(true);
  expect(reported).toEqual([false, true]);
});

it("falls back to the browser's noise suppression if the browser refuses the microphone's sample rate", async () => {
  plugged('audioinput', 'laptop');
  vi.mocked(suppressNoise).mockRejectedValue(new DOMException('different sample-rate', 'NotSupportedError'));
  const media = new LocalMedia();
  media.audio.choose({ noiseSuppression: 'neural' });
  await media.setMic(true);
  await waitFor(() => expect(media.microphone).toMatchObject({ readyState: 'live', enabled: true }));
  expect(media.audio).toMatchObject({ failure: 'unavailable', settings: { noiseSuppression: 'browser' } });
});

it('keeps the saved audio-only choice during a private preview of a background', async () => {
  plugged('videoinput', 'laptop');
  let saved = JSON.stringify({ audioOnly: true });
  vi.stubGlobal('localStorage', { getItem: () => saved, setItem: (_: string, value: string) => (saved = value) });
  const { media } = Backgrounds.trial();
  await waitFor(() => expect(media.camera?.label).toBe('laptop'));
  expect(new LocalMedia().audioOnly).toBe(true);
});

it('resumes an unplugged camera when it comes back, unless the user has turned it off', async () => {
  const plug = plugged('videoinput', 'usb', 'laptop');
  const media = new LocalMedia();
  await media.setCamera(true);
  const replug = async (meanwhile?: () => void): Promise<void> => {
    media.camera?.onended?.(new Event('ended'));
    plug('laptop');
    await media.followDevices();
    expect(media.camera).toBeUndefined();
    meanwhile?.();
    plug('usb', 'laptop');
    await media.followDevices();
  };
  await replug();
  expect([media.camera?.label, media.cameraError]).toEqual(['usb', undefined]);
  await replug(() => media.turnOffFailed());
  expect(media.camera).toBeUndefined();
});

it('plays through the default speaker while the chosen one is unplugged', async () => {
  const plug = plugged('audiooutput', 'laptop', 'headset');
  const elements: FakeAudio[] = [];
  class FakeAudio {
    readonly sinks: string[] = [];
    constructor() {
      elements.push(this);
    }
    async setSinkId(id: string): Promise<void> {
      this.sinks.push(id);
    }
  }
  vi.stubGlobal('HTMLMediaElement', FakeAudio);
  vi.stubGlobal('Audio', FakeAudio);
  const media = new LocalMedia();
  const notices: string[] = [];
  media.onswitch = (_, name) => notices.push(name);
  await media.listDevices();
  await media.speaker.select('headset');
  for (const ids of [['laptop'], ['laptop', 'headset'], ['laptop']]) {
    plug(...ids);
    await media.followDevices();
  }
  expect(new Set(elements.map(({ sinks }) => sinks.join()))).toEqual(new Set(['headset,,headset,']));
  expect(notices).toEqual(['laptop', 'headset', 'laptop']);
});

async function muteBySystem(media: LocalMedia, kind: DeviceKind): Promise<FakeTrack> {
  const raw = media.rawTrack(kind) as unknown as FakeTrack;
  raw.muteBySystem(true);
  await vi.advanceTimersByTimeAsync(MUTE_DELAY_MS);
  return raw;
}

it('stops the effect of a camera while the system mutes it, and shows the camera as off', async () => {
  plugged('videoinput', 'raw');
  const media = new LocalMedia();
  const stop = vi.fn();
  media.setProcessor('camera', () => Promise.resolve({ track: fakeTrack('blurred'), stop }));
  await media.setCamera(true);
  const raw = await muteBySystem(media, 'camera');
  expect([media.camera, media.isOn('camera'), stop.mock.calls.length]).toEqual([undefined, false, 1]);
  expect(media.cameraError?.cause).toBe(text.deviceErrors.pausedBySystem('camera'));

  media.setProcessor('camera', () => Promise.resolve({ track: fakeTrack('replaced'), stop }));
  raw.muteBySystem(false);
  await waitFor(() => expect(media.camera?.label).toBe('replaced'));
  expect([media.cameraError, raw.readyState]).toEqual([undefined, 'live']);

  await muteBySystem(media, 'camera');
  media.turnOffFailed();
  expect(raw.readyState).toBe('ended');
});

it.each([true, false])('keeps a muted microphone that fails to reopen, which returns on: %s', async (isOn) => {
  const plug = plugged('audioinput', 'raw');
  const media = new LocalMedia();
  await media.setMic(true);
  const raw = await muteBySystem(media, 'microphone');
  plug();
  await media.setMic(true);
  expect(media.microphoneError?.cause).toBe(text.deviceErrors.pausedBySystem('microphone'));
  if (!isOn) await media.setMic(false);
  raw.muteBySystem(false);
  expect(media.microphone).toMatchObject({ readyState: 'live', enabled: isOn });
  expect([media.isOn('microphone'), media.microphoneError]).toEqual([isOn, undefined]);
});

it('reopens a microphone that the system has muted when the user unmutes it', async () => {
  plugged('audioinput', 'raw');
  const media = new LocalMedia();
  await media.setMic(true);
  const raw = await muteBySystem(media, 'microphone');
  await media.setMic(true);
  expect([raw.readyState, media.microphone?.enabled, media.microphoneError]).toEqual(['ended', true, undefined]);
});

it('keeps a released microphone closed when another is plugged in, until it is turned on', async () => {
  const plug = plugged('audioinput', 'built-in');
  const media = new LocalMedia();
  await media.setMic(true);
  const raw = media.rawTrack('microphone');
  await media.selectDevice('microphone', 'headset');
  media.release();
  expect([raw?.readyState, media.microphone, media.isOn('microphone')]).toEqual(['ended', undefined, false]);
  plug('built-in', 'headset');
  await media.followDevices();
  expect(media.rawTrack('microphone')).toBeUndefined();
  await media.setMic(true);
  expect(media.microphone?.label).toBe('headset');
});

it("opens no device for a webinar's audience, but can do so later, also after an earlier call", async () => {
  plugged('audioinput', 'built-in');
  const getUserMedia = vi.spyOn(navigator.mediaDevices, 'getUserMedia');
  const media = new LocalMedia();
  media.close();
  await media.openLater();
  expect(getUserMedia).not.toHaveBeenCalled();
  await media.setMic(true);
  expect(media.microphone?.readyState).toBe('live');
});
