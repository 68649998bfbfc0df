import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { FakePeerConnection } from '../testing/fake-peer-connection';
import { addAlternative } from './alternative';
import { Peer, type PeerEvents } from './peer';

let peer: Peer;
/** The mids of the screen in each offer. */
let offers: string[][];
let encoder: { totalEncodeTime: number; qualityLimitationReason: string };

const screen = (contentHint: string): MediaStreamTrack =>
  ({ kind: 'video', contentHint, getSettings: () => ({}) }) as MediaStreamTrack;
const active = (): unknown[] =>
  (['screen', 'alternative'] as const).map(
    (name) => peer.senders.get(name)?.transceiver.sender.getParameters().encodings[0]?.active,
  );

async function share(track: MediaStreamTrack, more = {}): Promise<void> {
  peer = Object.assign(new Peer([], { screen: track }, {} as PeerEvents), more);
  await addAlternative(async (change) => {
    if (!change(peer)) return;
    const { tracks } = await peer.createOffer();
    offers.push(tracks.filter(({ source }) => source === 'screen').map(({ mid }) => mid));
  });
  const getStats = (): Promise<Map<string, object>> =>
    Promise.resolve(new Map([['0', { type: 'outbound-rtp', timestamp: Date.now(), ...encoder }]]));
  Object.assign(peer.senders.get('alternative')?.transceiver.sender ?? {}, { getStats });
}

/** Lets the encoder work for this share of each second. */
async function encode(seconds: number, share: number, qualityLimitationReason = 'none'): Promise<void> {
  for (let second = 0; second < seconds; second++) {
    encoder = { totalEncodeTime: encoder.totalEncodeTime + share, qualityLimitationReason };
    await vi.advanceTimersByTimeAsync(1000);
  }
}

beforeEach(() => {
  vi.useFakeTimers();
  vi.stubGlobal('RTCPeerConnection', FakePeerConnection);
  vi.stubGlobal('MediaStream', Object);
  vi.stubGlobal('navigator', { userAgentData: {} });
  const codecs = ['video/VP8', 'video/rtx', 'video/AV1'].map((mimeType) => ({ mimeType }));
  vi.stubGlobal('RTCRtpSender', { getCapabilities: () => ({ codecs }) });
  offers = [];
  encoder = { totalEncodeTime: 0, qualityLimitationReason: 'none' };
});

afterEach(() => {
  peer.close();
  expect(vi.getTimerCount()).toBe(0);
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

it('sends each m-line of a screen only while the node asks for it', async () => {
  await share(screen('detail'));
  expect([offers, active()]).toEqual([[['2', '11']], [true, false]]);
  for (const [rids, expected] of [
    [
      ['2', '11'],
      [true, true],
    ],
    [['11'], [false, true]],
    [[], [true, false]],
  ] as const) {
    peer.requestLayers('screen', { rids, bitrates: [] });
    await vi.advanceTimersByTimeAsync(0);
    expect(active()).toEqual(expected);
  }
});

it('offers no alternative in other browsers than Chromium', async () => {
  vi.stubGlobal('navigator', {});
  await share(screen('detail'));
  expect([offers, peer.senders.has('alternative')]).toEqual([[], false]);
});

it('offers no alternative while it encrypts', async () => {
  await share(screen('detail'), { encryption: {} });
  expect([offers, peer.senders.has('alternative')]).toEqual([[], false]);
});

it('sends VP8 again as soon as it withdraws the alternative', async () => {
  const track = screen('detail');
  await share(track);
  peer.requestLayers('screen', { rids: ['11'], bitrates: [] });
  track.contentHint = 'motion';
  await encode(1, 0);
  expect(active()).toEqual([true, false]);
});

it('offers the alternative only for text', async () => {
  const track = screen('motion');
  await share(track);
  for (const hint of ['motion', 'detail', 'text', '']) {
    track.contentHint = hint;
    await encode(1, 0.1);
  }
  expect(offers).toEqual([['2', '11'], ['2']]);
});

it.each([
  [0.6, 'none'],
  [0.2, 'cpu'],
])('withdraws it until the next share if the encoder takes %d of the time, limited by %s', async (busy, reason) => {
  await share(screen('detail'));
  await encode(4, busy, reason);
  await encode(10, 0, reason);
  expect(offers).toHaveLength(1);
  await encode(5, busy, reason);
  await encode(10, 0);
  expect(offers.at(-1)).toEqual(['2']);
  await peer.replaceTrack('screen', screen('detail'));
  await encode(1, 0);
  expect(offers.slice(2)).toEqual([['2', '11']]);
});
