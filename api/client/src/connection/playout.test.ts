import { expect, it } from 'vitest';

import { Playout, type PlayoutStats } from './playout';

interface Link {
  /** Per sample and slot, beside 20 packets that arrive. */
  lost?: number;
  nacks?: number;
  /** Of 20 ms each. */
  concealments?: number;
  /** Comfort noise, which browsers count as concealed samples. */
  silentMs?: number;
  freezes?: number;
  roundTripMs?: number;
  /** How far video is ahead while the targets are equal; NaN if the browser does not know. */
  aheadMs?: number;
  hasVideo?: boolean;
  hasAudio?: boolean;
}

/** How much older audio is than its timestamps say. */
const AUDIO_LAG_MS = 25;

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
      concealedSamples: 0,
      silentConcealedSamples: 0,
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
          silentMs = 0,
          freezes = 0,
          aheadMs = 10,
          hasVideo = true,
          hasAudio = true,
        }: Link = index < 2 ? link : {};
        if (slot.kind === 'audio' ? hasAudio : hasVideo) slot.packetsReceived += 20;
        slot.packetsLost += lost;
        slot.nackCount += nacks;
        slot.concealmentEvents += concealments;
        slot.concealedSamples += (concealments * 20 + silentMs) * 48;
        slot.silentConcealedSamples += silentMs * 48;
        slot.freezeCount += freezes;
        const playing =
          10_000 + (slot.kind === 'video' ? aheadMs : AUDIO_LAG_MS) - (slot.receiver.jitterBufferTarget ?? 0);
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
  expect(play(10, { aheadMs: -10 })).toEqual(UNTOUCHED);
});

it('waits only for a copy of audio under light loss, and only in the slots that lose packets', () => {
  const play = browser();
  expect(play(20, { lost: 1 })).toEqual([45, 45, null, null]);
  expect(play(9)).toEqual([45, 45, null, null]);
  expect(play(5)).toEqual([0, 0, null, null]);
});

it('adds nothing for pauses in speech, or for a concealed frame or a freeze now and then', () => {
  const play = browser();
  for (const mishap of [{ concealments: 1 }, { freezes: 1 }, { concealments: 2 }, { freezes: 1 }]) {
    expect(play(10, { lost: 1, silentMs: 50 })[0]).toBe(45);
    expect(play(0.25, { lost: 1, ...mishap })[0]).toBe(45);
  }
});

it.each([{ freezes: 1 }, { concealments: 4 }])('waits for a retransmission after %o twice, for 30 s', (mishap) => {
  const play = browser();
  for (let round = 0; round < 2; round++) {
    expect(play(3, { lost: 1 })[0]).toBe(45);
    play(0.25, { lost: 1, ...mishap });
  }
  expect(play(29, { lost: 1 })).toEqual([130, 150, null, null]);
  expect(play(4, { lost: 1 })).toEqual([45, 45, null, null]);
  play(0.5, { lost: 1, ...mishap });
  expect(play(58, { lost: 1 })[0], 'after a relapse, for twice as long').toBeGreaterThanOrEqual(130);
  expect(play(6, { lost: 1 })[0]).toBe(45);
});

it('ends the delay for an uplink although heavy loss goes on', () => {
  const play = browser();
  const link = { lost: 5, roundTripMs: 20 };
  play(3, link);
  play(0.25, { ...link, freezes: 1 });
  expect(play(29, link)[0]).toBe(140);
  expect(play(6, link)[0]).toBe(60);
});

it('remembers the freeze that began the loss, but no earlier one', () => {
  const play = browser();
  const burst = { lost: 3, concealments: 3, freezes: 1 };
  play(0.25, burst);
  play(3);
  expect(play(3, { lost: 1 })[0]).toBe(45);
  play(15);
  expect(play(0.25, burst)[0]).toBe(0);
  expect(play(2, { lost: 1 })[0]).toBe(130);
});

it('does not wait for a freeze under heavy loss', () => {
  const play = browser();
  expect(play(0.5, { lost: 5 })).toEqual([45, 45, null, null]);
  expect(play(0.25, { lost: 5 })).toEqual([110, 135, null, null]);
  expect(play(60, { lost: 5 })).toEqual([130, 150, null, null]);
  expect(play(9)).toEqual([130, 150, null, null]);
  expect(play(10)).toEqual([0, 0, null, null]);
});

it('does not wait for a freeze on a long path', () => {
  expect(browser()(3, { lost: 1, roundTripMs: 150 })[0]).toBe(180);
});

it('does not follow a round trip that a queue has inflated, or one that is too long', () => {
  const play = browser();
  play(1, { roundTripMs: 40 });
  expect(play(10, { lost: 5, roundTripMs: 900 })[0]).toBe(70);
  expect(play(10, { lost: 5, roundTripMs: 900 })[0]).toBe(300);
});

it('waits longer if repaired video still freezes', () => {
  expect(browser()(5, { nacks: 5, freezes: 1 })[0]).toBe(150);
});

it("waits for the publisher's repairs after one freeze on a short path, but not for freezes without loss", () => {
  const play = browser();
  expect(play(5, { freezes: 1, roundTripMs: 0 })).toEqual(UNTOUCHED);
  expect(play(2, { nacks: 1, roundTripMs: 0 })[0]).toBe(45);
  play(0.25, { nacks: 1, freezes: 1, roundTripMs: 0 });
  expect(play(0.5, { nacks: 1, roundTripMs: 0 })[0]).toBe(140);
  play(0.25, { nacks: 1, freezes: 1, roundTripMs: 0 });
  expect(play(0.5, { nacks: 1, roundTripMs: 0 })[0], 'after another freeze').toBe(200);
});

it('waits for redundant audio that hides the loss, but comes too late', () => {
  expect(browser()(5, { concealments: 2, roundTripMs: 0, hasVideo: false })[0]).toBe(120);
});

it('keeps a delay while duplicates of audio hide almost all loss, and the longer one for 30 s', () => {
  const play = browser();
  play(2, { concealments: 2, lost: 2, hasVideo: false });
  for (let round = 0; round < 10; round++) {
    expect(play(4, { hasVideo: false })[0]).toBe(round < 7 ? 130 : 45);
    play(0.25, { lost: 1, hasVideo: false });
  }
  expect(play(15, { hasVideo: false })[0]).toBe(0);
});

it('adds no delay for an outage and its repairs, but for loss that goes on', () => {
  const play = browser();
  play(1);
  play(3, { nacks: 2, hasAudio: false, hasVideo: false });
  play(0.25, { lost: 150, freezes: 1 });
  expect(play(1.5, { nacks: 5 })).toEqual(UNTOUCHED);
  expect(play(1.5, { nacks: 5 })[0]).toBe(130);
});

it('does not count the freeze of an outage as a late repair', () => {
  const play = browser();
  play(3, { lost: 1, roundTripMs: 20 });
  play(2, { hasAudio: false, hasVideo: false });
  play(0.25, { lost: 150, freezes: 1 });
  expect(play(3, { lost: 1 })[0]).toBe(45);
});

it('leaves video a lead, except while it waits for retransmissions', () => {
  const play = browser();
  expect(play(5, { aheadMs: 50 })).toEqual([null, 30, null, null]);
  expect(play(5, { aheadMs: 50, lost: 1 })).toEqual([45, 70, null, null]);
  expect(play(5, { aheadMs: 50, lost: 5 })).toEqual([130, 180, null, null]);
});

it('synchronises the frames that are on time, although others are late', () => {
  const play = browser();
  play(5, { aheadMs: 80 });
  for (let round = 0; round < 10; round++) {
    expect(play(0.5, { aheadMs: -100 })).toEqual([null, 60, null, null]);
    play(0.5, { aheadMs: 80 });
  }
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

it('keeps the delay of a video through a pause in speech, but not after the audio has ended', () => {
  const play = browser();
  play(10, { aheadMs: 220 });
  expect(play(0.5, { hasAudio: false })[1]).toBe(200);
  expect(play(3, { hasAudio: false })[1]).toBe(0);
});

it('delays video by the usual amount until the browser has timestamps', () => {
  const play = browser();
  expect(play(0.25, { aheadMs: NaN })).toEqual([null, 45, null, null]);
  expect(play(5, { aheadMs: 30 })).toEqual([null, 10, null, null]);
});

it('keeps a minimum delay from the start', () => {
  const play = browser(70);
  expect([play(0), play(1, { aheadMs: NaN }), play(10)]).toEqual(Array(3).fill([70, 90, 70, 90]));
});
