import { afterEach, expect, it, vi } from 'vitest';

import { FakePeerConnection } from '../testing/fake-peer-connection';
import { Sender } from './sender';

afterEach(() => void vi.useRealTimers());

const cameraSender = (): Sender =>
  new Sender(new FakePeerConnection() as unknown as RTCPeerConnection, 'camera', undefined, {} as MediaStream);

it('follows the size of the camera, also on a connection that was prepared without one', async () => {
  vi.useFakeTimers();
  const sender = cameraSender();
  const sent = (): unknown[] =>
    sender.transceiver.sender
      .getParameters()
      .encodings.flatMap(({ active, scaleResolutionDownBy }) => (active === true ? [scaleResolutionDownBy] : []));
  let size = { width: 640, height: 480 };
  await sender.replaceTrack({ getSettings: () => size } as MediaStreamTrack);
  expect(sent()).toEqual([2, 1]);
  sender.requestLayers({ rids: ['l', 'h'], bitrates: [] });
  await vi.advanceTimersByTimeAsync(0);
  expect(sent()).toEqual([2, 1]);
  size = { width: 720, height: 1280 };
  await vi.advanceTimersToNextTimerAsync();
  expect(sent()).toEqual([4, 1]);
  sender.close();
  expect(vi.getTimerCount()).toBe(0);
});

it('switches a running screen share between text and motion, within the limit of the node', async () => {
  vi.useFakeTimers();
  const pc = new FakePeerConnection() as unknown as RTCPeerConnection;
  const sender = new Sender(pc, 'screen', undefined, {} as MediaStream);
  const setParameters = vi.spyOn(sender.transceiver.sender, 'setParameters');
  const track = { contentHint: 'detail', getSettings: () => ({ width: 3840, height: 2160 }) } as MediaStreamTrack;
  await sender.replaceTrack(track);
  expect(setParameters.mock.lastCall?.[0]).toMatchObject({
    degradationPreference: 'maintain-resolution',
    encodings: [{ scaleResolutionDownBy: 1, maxBitrate: 6_000_000, maxFramerate: 15 }],
  });
  sender.limitHeight(1080);
  track.contentHint = 'motion';
  await vi.advanceTimersToNextTimerAsync();
  expect(setParameters.mock.lastCall?.[0]).toMatchObject({
    degradationPreference: 'maintain-framerate',
    encodings: [{ scaleResolutionDownBy: 2, maxBitrate: 4_500_000, maxFramerate: 30 }],
  });
  sender.close();
});

it('applies a layer request that the browser has refused once', async () => {
  vi.useFakeTimers();
  const sender = cameraSender();
  const setParameters = vi.spyOn(sender.transceiver.sender, 'setParameters').mockRejectedValueOnce(new Error('stale'));
  sender.requestLayers({ rids: ['l'], bitrates: [] });
  await vi.advanceTimersByTimeAsync(3000);
  expect(setParameters).toHaveBeenCalledTimes(2);
  expect(setParameters.mock.lastCall?.[0].encodings.map(({ active }) => active)).toEqual([true, false, false]);
  sender.close();
});
