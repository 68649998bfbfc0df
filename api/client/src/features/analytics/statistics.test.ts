import { expect, it } from 'vitest';

import { StatisticsReader, type TrackOf } from './statistics';

const trackOf: TrackOf = (mid) =>
  ({ '1': { source: 'camera' as const }, '4': { source: 'screen' as const, participant: 'ada' } })[mid];

/** A report, `seconds` after the start. */
const report = (seconds: number): Record<string, unknown>[] => [
  {
    type: 'candidate-pair',
    id: 'pair',
    nominated: true,
    state: 'succeeded',
    currentRoundTripTime: 0.0214,
    availableOutgoingBitrate: 1_500_000,
  },
  {
    type: 'outbound-rtp',
    id: 'small',
    mid: '1',
    timestamp: seconds * 1000,
    bytesSent: 10_000 * seconds,
    packetsSent: 100 * seconds,
    frameWidth: 320,
    frameHeight: 180,
  },
  {
    type: 'outbound-rtp',
    id: 'large',
    mid: '1',
    timestamp: seconds * 1000,
    bytesSent: 90_000 * seconds,
    packetsSent: 100 * seconds,
    frameWidth: 1280,
    frameHeight: 720,
  },
  { type: 'remote-inbound-rtp', id: 'remote', localId: 'large', packetsLost: 5 * seconds },
  {
    type: 'inbound-rtp',
    id: 'slot',
    mid: '4',
    timestamp: seconds * 1000,
    bytesReceived: 50_000 * seconds,
    packetsReceived: 90 * seconds,
    packetsLost: 10 * seconds,
    framesPerSecond: 15,
  },
  { type: 'inbound-rtp', id: 'empty', mid: '5', timestamp: seconds * 1000 },
];

it('says how much of which track is sent and received since the last time', () => {
  const [reader, connection] = [new StatisticsReader(), {}];
  expect(reader.read(connection, report(1), trackOf).received).toEqual([
    { source: 'screen', participant: 'ada', framesPerSecond: 15, bitrate: 0, loss: 0 },
  ]);
  expect(reader.read(connection, report(3), trackOf)).toEqual({
    roundTripMs: 21,
    availableBitrate: 1_500_000,
    sent: [{ source: 'camera', width: 1280, height: 720, bitrate: 800_000, loss: 0.05 }],
    received: [{ source: 'screen', participant: 'ada', framesPerSecond: 15, bitrate: 400_000, loss: 0.1 }],
  });
});

it('begins anew when the call has moved to another connection', () => {
  const reader = new StatisticsReader();
  const bitrates = (connection: object, seconds: number): number[] =>
    reader.read(connection, report(seconds), trackOf).received.map(({ bitrate }) => bitrate);
  const [first, second] = [{}, {}];
  expect([bitrates(first, 8), bitrates(first, 9)]).toEqual([[0], [400_000]]);
  // The new connection's report has a later timestamp, but lower byte counters.
  const moved = report(1).map((entry) => ({ ...entry, timestamp: 10_000 }));
  expect(reader.read(second, moved, trackOf).received).toMatchObject([{ bitrate: 0, loss: 0 }]);
});

it('names the path, the codec and what limits the picture, and ignores layers that are off', () => {
  const camera = { type: 'outbound-rtp', mid: '1', codecId: 'vp8', qualityLimitationReason: 'cpu' };
  const entries = [
    { type: 'transport', id: 'transport', selectedCandidatePairId: 'new' },
    { type: 'candidate-pair', id: 'old', nominated: true, state: 'succeeded' },
    { type: 'candidate-pair', id: 'new', localCandidateId: 'relayed' },
    { type: 'local-candidate', id: 'relayed', candidateType: 'relay', protocol: 'udp' },
    { type: 'codec', id: 'vp8', mimeType: 'video/VP8' },
    { ...camera, id: 'small', active: true, frameWidth: 320 },
    { ...camera, id: 'large', active: false, frameWidth: 1280 },
  ];
  expect(new StatisticsReader().read({}, entries, trackOf)).toEqual({
    path: 'turn',
    sent: [{ source: 'camera', width: 320, codec: 'VP8', limitedBy: 'cpu', bitrate: 0, loss: 0 }],
    received: [],
  });
});
