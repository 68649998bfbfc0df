import { expect, it } from 'vitest';

import { seededRandom } from '../testing/random';
import { LONG_GAPS, rtpClock } from '../testing/rtp-time';
import { FrameGate, MAX_QUEUE } from './gate';

const [ADA, BOB, CYD] = [1, 2, 3];
const FRAME = 3000;

interface Setup {
  gate: FrameGate<string>;
  receive(csrc: number | undefined, rtpTimestamp: number, key?: boolean): void;
  /** The events since the last call. */
  log(): string[];
}

function setup(): Setup {
  const log: string[] = [];
  const gate = new FrameGate<string>({
    forward: (frame) => void log.push(frame),
    sourceChange: (csrc, rtpTimestamp) => void log.push(`change to ${String(csrc)} at ${String(rtpTimestamp)}`),
    overflow: () => void log.push('overflow'),
  });
  const receive = (csrc: number | undefined, rtpTimestamp: number, key = false): void =>
    gate.receive({ csrc, rtpTimestamp, key, frame: `${String(csrc)}@${String(rtpTimestamp)}` });
  return { gate, receive, log: () => log.splice(0) };
}

it('holds frames back until the page is ready, then forwards them in order', () => {
  const { gate, receive, log } = setup();
  receive(ADA, 0, true);
  receive(ADA, 3000);
  expect(log()).toEqual(['change to 1 at 0']);
  gate.admit(ADA);
  receive(ADA, 6000);
  expect(log()).toEqual(['1@0', '1@3000', '1@6000']);
  receive(BOB, 9000, true);
  receive(BOB, 12_000);
  expect(log()).toEqual(['change to 2 at 9000']);
  gate.admit(ADA);
  gate.admit(CYD);
  expect(log()).toEqual([]);
  gate.admit(BOB);
  expect(log()).toEqual(['2@9000', '2@12000']);
});

it('waits for the page at each change of a queue with several participants', () => {
  const { gate, receive, log } = setup();
  receive(ADA, 0, true);
  receive(BOB, 3000, true);
  receive(ADA, 6000, true);
  gate.admit(ADA);
  expect(log()).toEqual(['change to 1 at 0', '1@0', 'change to 2 at 3000']);
  gate.admit(BOB);
  expect(log()).toEqual(['2@3000', 'change to 1 at 6000']);
  gate.admit(ADA);
  expect(log()).toEqual(['1@6000']);
});

it('announces a participant with the key frame, which other frames may have overtaken', () => {
  const { gate, receive, log } = setup();
  receive(ADA, 0, true);
  gate.admit(ADA);
  log();
  receive(BOB, 6000);
  expect(log()).toEqual([]);
  receive(BOB, 3000, true);
  expect(log()).toEqual(['change to 2 at 3000']);
  gate.admit(BOB);
  expect(log()).toEqual(['2@6000', '2@3000']);
});

it('drops late frames of a participant when another one has followed', () => {
  const { gate, receive, log } = setup();
  receive(ADA, 0, true);
  gate.admit(ADA);
  receive(BOB, 9000, true);
  log();
  receive(ADA, 3000, true);
  expect(log()).toEqual([]);
  gate.admit(BOB);
  receive(ADA, 6000);
  receive(BOB, 12_000);
  expect(log()).toEqual(['2@9000', '2@12000']);
});

it('forwards a retransmitted frame in the order of arrival: the decoder waits for it', () => {
  const { gate, receive, log } = setup();
  receive(ADA, 0, true);
  gate.admit(ADA);
  receive(ADA, 6000);
  receive(ADA, 3000);
  receive(ADA, 9000);
  expect(log()).toEqual(['change to 1 at 0', '1@0', '1@6000', '1@3000', '1@9000']);
});

it('forwards all spatial layers of a picture, which share a timestamp', () => {
  const { gate, receive, log } = setup();
  receive(ADA, 0, true);
  receive(ADA, 0);
  gate.admit(ADA);
  receive(BOB, 3000, true);
  receive(ADA, 0);
  receive(BOB, 3000);
  gate.admit(BOB);
  receive(BOB, 3000);
  expect(log()).toEqual(['change to 1 at 0', '1@0', '1@0', 'change to 2 at 3000', '2@3000', '2@3000', '2@3000']);
});

it('is not blocked by a late frame of a participant who was replaced', () => {
  const { gate, receive, log } = setup();
  receive(ADA, 0, true);
  gate.admit(ADA);
  receive(BOB, 3000, true);
  receive(CYD, 9000, true);
  receive(BOB, 6000);
  gate.admit(BOB);
  log();
  gate.admit(CYD);
  receive(CYD, 12_000);
  expect(log()).toEqual(['3@9000', '3@12000']);
});

it('skips a participant whose key frame has not arrived before the next participant', () => {
  const { gate, receive, log } = setup();
  receive(ADA, 0, true);
  gate.admit(ADA);
  log();
  receive(BOB, 6000);
  receive(CYD, 9000, true);
  receive(BOB, 3000, true);
  expect(log()).toEqual(['change to 3 at 9000']);
  gate.admit(CYD);
  expect(log()).toEqual(['3@9000']);
});

it('recognises late frames when timestamps wrap around', () => {
  const { gate, receive, log } = setup();
  receive(ADA, 2 ** 32 - 2 * FRAME, true);
  gate.admit(ADA);
  receive(BOB, 0, true);
  log();
  receive(ADA, 2 ** 32 - FRAME);
  gate.admit(BOB);
  receive(ADA, 2 ** 32 - FRAME);
  expect(log()).toEqual(['2@0']);
});

it('admits a participant whose timestamps start anew', () => {
  const { gate, receive, log } = setup();
  receive(ADA, 2 ** 31 + FRAME, true);
  gate.admit(ADA);
  log();
  receive(BOB, 0, true);
  gate.admit(BOB);
  receive(BOB, FRAME);
  expect(log()).toEqual(['change to 2 at 0', '2@0', '2@3000']);
});

it('still holds back the next participant after many hours', () => {
  const { gate, receive, log } = setup();
  receive(ADA, 0, true);
  gate.admit(ADA);
  for (let at = 0; at < 2 ** 32; at += 2 ** 30) receive(ADA, at);
  log();
  receive(BOB, 2 ** 32 - FRAME, true);
  expect(log()).toEqual([`change to 2 at ${String(2 ** 32 - FRAME)}`]);
});

it('attributes frames without a CSRC to the latest participant', () => {
  const { gate, receive, log } = setup();
  receive(undefined, 0);
  expect(log()).toEqual(['undefined@0']);
  receive(ADA, 3000, true);
  receive(undefined, 6000);
  expect(log()).toEqual(['change to 1 at 3000']);
  gate.admit(ADA);
  receive(undefined, 9000);
  expect(log()).toEqual(['1@3000', 'undefined@6000', 'undefined@9000']);
});

it('drops a full queue, reports it, and announces the next participant', () => {
  const { gate, receive, log } = setup();
  receive(ADA, 0, true);
  gate.admit(ADA);
  log();
  receive(BOB, 3000, true);
  for (let at = 6000; at < 3000 + MAX_QUEUE; at += FRAME) receive(BOB, at);
  expect(log()).toEqual(['change to 2 at 3000']);
  receive(BOB, 3000 + MAX_QUEUE);
  expect(log()).toEqual(['overflow']);
  gate.admit(BOB);
  expect(log()).toEqual([]);
  receive(ADA, 600_000, true);
  expect(log()).toEqual(['change to 1 at 600000']);
  gate.admit(ADA);
  expect(log()).toEqual(['1@600000']);
});

it('keeps a key frame that arrives long after frames that lack theirs', () => {
  const { gate, receive, log } = setup();
  receive(ADA, 0);
  receive(ADA, 900_000, true);
  gate.admit(ADA);
  expect(log()).toEqual(['change to 1 at 900000', '1@900000']);
});

interface SentFrame {
  csrc: number;
  /** The number of participant switches before this frame. */
  turn: number;
  rtpTimestamp: number;
  key: boolean;
  /** The arrival time, in frame intervals. */
  arrival: number;
}

/** Participants take turns in a slot, the network delays some frames, and the timestamps wrap around. */
function randomFrames(random: (end: number) => number): SentFrame[] {
  const sent: SentFrame[] = [];
  let picture = 0;
  let csrc = ADA;
  const turns = 2 + random(12);
  const layers = 1 + random(3);
  for (let turn = 0; turn < turns; turn++) {
    csrc = 1 + ((csrc + random(2)) % 3);
    for (let left = 1 + random(20), key = true; left > 0; left--, key = false, picture++) {
      for (let layer = 0; layer < layers; layer++) {
        const delay = random(5) === 0 ? random(8) : 0;
        sent.push({
          csrc,
          turn,
          rtpTimestamp: (2 ** 32 + (picture - 40) * FRAME) % 2 ** 32,
          key: key && layer === 0,
          arrival: picture + delay,
        });
      }
    }
  }
  return sent.sort((a, b) => a.arrival - b.arrival);
}

it('forwards frames in the order of arrival, for random sequences', () => {
  for (let seed = 1; seed <= 2000; seed++) {
    const random = seededRandom(seed);
    const frames = randomFrames(random);
    const forwarded: number[] = [];
    const announced: number[] = [];
    let admitted: number | undefined;
    /** Violations, each with the index of its frame. */
    const violations: string[] = [];
    const newest = new Map<number, number>();
    const gate = new FrameGate<number>({
      forward: (index) => {
        const { csrc = 0, turn = 0 } = frames[index] ?? {};
        if (csrc !== admitted) violations.push(`${String(index)}: not admitted`);
        if (index <= (forwarded.at(-1) ?? -1)) violations.push(`${String(index)}: not in the order of arrival`);
        if ([...newest].some(([other, last]) => other !== csrc && last > turn))
          violations.push(`${String(index)}: another participant has followed`);
        newest.set(csrc, Math.max(turn, newest.get(csrc) ?? 0));
        forwarded.push(index);
      },
      sourceChange: (csrc) => void announced.push(csrc),
      overflow: () => void violations.push('overflow'),
    });
    const admit = (): void => {
      admitted = announced.shift();
      if (admitted !== undefined) gate.admit(admitted);
    };
    for (const [index, { csrc, rtpTimestamp, key }] of frames.entries()) {
      gate.receive({ csrc, rtpTimestamp, key, frame: index });
      if (announced.length > 0 && random(4) === 0) admit();
    }
    while (announced.length > 0) admit();

    const last = Math.max(...frames.map(({ turn }) => turn));
    const complete = new Set(forwarded);
    const missing = [...frames.keys()].filter((index) => frames[index]?.turn === last && !complete.has(index));
    expect({ seed, violations, missing }, 'all frames of the last participant are forwarded').toEqual({
      seed,
      violations: [],
      missing: [],
    });
  }
});

it.each(LONG_GAPS)('drops a queue that has waited for %d ticks', (gap) => {
  const [{ receive, log }, after] = [setup(), rtpClock(0)];
  receive(ADA, after(0), true);
  receive(ADA, after(gap));
  expect(log()).toEqual(['change to 1 at 0', 'overflow']);
});

it.each(LONG_GAPS)('takes no frame for a late one after %d ticks without frames', (gap) => {
  const [{ gate, receive, log }, after] = [setup(), rtpClock(0)];
  receive(ADA, after(0), true);
  gate.admit(ADA);
  log();
  const start = after(gap);
  receive(BOB, start, true);
  gate.admit(BOB);
  // Modulo 2^32, this is just before Ada's last frame.
  const next = after(2 ** 33 - start - FRAME);
  receive(BOB, next);
  expect(log()).toEqual([`change to 2 at ${String(start)}`, `2@${String(start)}`, `2@${String(next)}`]);
});
