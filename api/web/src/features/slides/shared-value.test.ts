import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import type { ChannelMeeting } from '../whiteboards/channel';
import { SharedValue } from './shared-value.svelte';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function open() {
  const sent: unknown[] = [];
  let listener: (message: object) => void = () => undefined;
  const meeting = {
    on: (_: string, added: typeof listener) => ((listener = added), () => undefined),
    request: async ({ payload }: { payload: { x?: number } }) => void sent.push(payload.x),
  } as unknown as ChannelMeeting;
  const shared = new SharedValue(meeting, 'deck', {
    topic: 'dot',
    accepts: (participant) => participant === 'ada',
    read: ({ x }) => (typeof x === 'number' ? { x } : undefined),
  });
  const receive = (participant: string, x: number): void =>
    listener({ participant, topic: 'dot', payload: { whiteboard: 'deck', x } });
  return { shared, sent, receive };
}

it('repeats a value for newcomers, and is silent without one', () => {
  const { shared, sent } = open();
  shared.send(undefined);
  shared.send({ x: 1 });
  vi.advanceTimersByTime(4500);
  expect(sent).toEqual([1, 1, 1]);
  shared.send(undefined);
  vi.advanceTimersByTime(60_000);
  expect(sent).toEqual([1, 1, 1, undefined, undefined]);
});

it('accepts only presenters, and forgets a value that is no longer repeated', () => {
  const { shared, receive } = open();
  receive('ada', 1);
  receive('bob', 2);
  vi.advanceTimersByTime(7000);
  expect(shared.received).toEqual({ x: 1 });
  vi.advanceTimersByTime(2000);
  expect(shared.received).toBeUndefined();
});

it('stops repeating once another presenter sends', () => {
  const { shared, sent, receive } = open();
  shared.send({ x: 1 });
  receive('ada', 2);
  vi.advanceTimersByTime(60_000);
  expect(sent).toEqual([1]);
});
