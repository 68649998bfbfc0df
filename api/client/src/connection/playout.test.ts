import { expect, it } from 'vitest';

import { Playout, type PlayoutStats } from './playout';

interface Link {
  /** Per sample and slot, beside 20 packets that arrive. */
  lost?: number;
  nacks?: number;
  concealments?: number;
  freezes?: number;
  roundTripMs?: number;
  /** How far video is ahead while the targets are equal. */
  aheadMs?: number;
  hasVideo?: boolean;
}

/** Simulates a browser with two pairs of slots. The link of the second pair is always clean. */
function browser(minDelayMs = 0) {
  const playout = new Playout(minDelayMs);
  const slots = (['audio', 'video', 'audio', 'video'] as const).map((kind, index) => {
    const mid = String(index);
    const receiver = { jitterBufferTarget: null as number | null };
    playout.add(kind, { mid, receiver } as unknown as RTCRtpTransceiver);
    return {
      kind,
      mid,
      receiver,
      packetsReceived: 0,
      packetsLost: 0,
      nackCount: 0,
      concealmentEvents: 0,
      freezeCount: 0,
    };
  });
  /** Returns the targets afterwards. */
  return (seconds: number, link: Link = {}): (number | null)[] => {
    for (let sample = 0; sample < seconds * 4; sample++) {
      const inbound = slots.map((slot, index): PlayoutStats => {
        const {
          lost = 0,
          nacks = 0,
          concealments = 0,
          freezes = 0,
          aheadMs = 0,
          hasVideo = true,
        }: Link = index < 2 ? link : {};
        if (hasVideo || slot.kind === 'audio') slot.packetsReceived += 20;
        slot.packetsLost += lost;
        slot.nackCount += nacks;
        slot.concealmentEvents += concealments;
        slot.freezeCount += freezes;
        const playing = 10_000 + (slot.kind === 'video' ? aheadMs : 0) - (slot.receiver.jitterBufferTarget ?? 0);
        return { ...slot, type: 'inbound-rtp', estimatedPlayoutTimestamp: playing };
      });
      const currentRoundTripTime = (link.roundTripMs ?? 100) / 1000;
      playout.update([...inbound, { type: 'candidate-pair', nominated: true, currentRoundTripTime }]);
    }
    return slots.map(({ receiver }) => receiver.jitterBufferTarget);
  };
}

const UNTOUCHED = [null, null, null, null];

it('leaves the buffers to the browser on a clean link, also after a single gap', () => {
  const play = browser();
  expect(play(10, { aheadMs: 15 })).toEqual(UNTOUCHED);
  play(0.25, { lost: 300, freezes: 1 });
  expect(play(10, { aheadMs: -15 })).toEqual(UNTOUCHED);
});

it('waits for one retransmission while packets are lost, and only in the slots that lose them', () => {
  const play = browser();
  expect(play(0.5, { lost: 5 })).toEqual([65, 85, null, null]);
  expect(play(0.5, { lost: 5 })).toEqual([130, 150, null, null]);
  expect(play(9)).toEqual([130, 150, null, null]);
  expect(play(10)).toEqual([0, 0, null, null]);
});

it('does not follow a round trip that a queue has inflated, or one that is too long', () => {
  const play = browser();
  play(1, { roundTripMs: 40 });
  expect(play(10, { lost: 5, roundTripMs: 900 })[0]).toBe(70);
  expect(play(10, { lost: 5, roundTripMs: 900 })[0]).toBe(300);
});

it('waits longer if repaired video still freezes, but not for freezes without loss', () => {
  const play = browser();
  expect(play(5, { freezes: 1, roundTripMs: 0 })).toEqual(UNTOUCHED);
  expect(play(2, { nacks: 5, roundTripMs: 0 })[0]).toBe(60);
  expect(play(5, { nacks: 5, freezes: 1, roundTripMs: 0 })[0]).toBe(180);
});

it('waits for redundant audio that hides the loss, but comes too late', () => {
  expect(browser()(5, { concealments: 2, roundTripMs: 0, hasVideo: false })[0]).toBe(120);
});

it.each([100, -90])(
  'brings video that is %i ms ahead within 45 ms in a second, and removes the delay later',
  (aheadMs) => {
    const play = browser();
    const [audio, video, ...others] = play(1, { aheadMs });
    expect(Math.abs(aheadMs - (video ?? 0) + (audio ?? 0))).toBeLessThanOrEqual(45);
    expect([aheadMs > 0 ? audio : video, ...others]).toEqual([null, null, null]);
    expect(play(5).some(Boolean)).toBe(false);
  },
);

it('limits the delay for lip sync, and adds none for an idle video', () => {
  const play = browser();
  expect(play(5, { aheadMs: 900, hasVideo: false })).toEqual(UNTOUCHED);
  expect(play(10, { aheadMs: 900 })).toEqual([null, 400, null, null]);
  expect(play(10, { aheadMs: -900 })).toEqual([80, 0, null, null]);
  expect(play(5, { aheadMs: -900, hasVideo: false })).toEqual([0, 0, null, null]);
});

it('keeps a minimum delay from the start', () => {
  const play = browser(70);
  expect([play(0), play(10)]).toEqual(Array(2).fill([70, 90, 70, 90]));
});
