import { expect, it } from 'vitest';

import { cueAt, nextStep, type Playback, type Status } from './playback';

const live: Status = { state: 'live', generation: 'a' };
const playing: Playback = { generation: 'a', hasFailed: false, hasEnded: false, isPaused: false, stalledMs: 100 };

it('loads the player only for a live stream', () => {
  expect(nextStep({ state: 'waiting' }, undefined)).toBe('keep');
  expect(nextStep(live, undefined)).toBe('load');
  expect(nextStep(live, playing)).toBe('keep');
});

it.each([{ generation: 'b' }, { hasFailed: true }, { stalledMs: 7000 }])(
  'reloads after %o, unless paused',
  (change) => {
    expect(nextStep(live, { ...playing, ...change })).toBe('load');
    expect(nextStep(live, { ...playing, ...change, isPaused: true })).toBe('keep');
  },
);

it('plays the rest of a stream that has ended, but not of a revoked link', () => {
  expect(nextStep({ state: 'ended' }, playing)).toBe('keep');
  const stalled = { ...playing, stalledMs: 1000 };
  expect(nextStep({ state: 'ended' }, stalled)).toBe('keep');
  for (const change of [{ hasEnded: true }, { hasFailed: true }, { stalledMs: 7000 }])
    expect(nextStep({ state: 'ended' }, { ...stalled, ...change })).toBe('stop');
  expect(nextStep({ state: 'interrupted' }, stalled)).toBe('stop');
  expect(nextStep({ state: 'invalid' }, playing)).toBe('stop');
});

it('shows a caption with its picture, for a few seconds, and never as markup', () => {
  const lines = [
    { at: 1000, name: 'Ada', text: 'a <b> & c' },
    { at: 3000, name: null, text: 'Yes' },
  ];
  expect([0, 2000, 3000, 9000].map((time) => cueAt(lines, time))).toEqual(['', 'Ada: a &lt;b> &amp; c', 'Yes', '']);
});
