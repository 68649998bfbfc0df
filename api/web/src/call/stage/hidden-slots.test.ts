import type { ReceivedSlot } from '@plenary/client';
import { expect, it } from 'vitest';

import { HiddenSlots } from './hidden-slots';

const ADA = { participant: 'ada', source: 'camera' as const, generation: 1 };

function slot(shown: ReceivedSlot['shown'], frozen: boolean): ReceivedSlot {
  return {
    key: '1/4',
    mid: '4',
    kind: 'video',
    participant: null,
    source: null,
    generation: 1,
    rtpTimestamp: null,
    shown,
    pending: false,
    frozen,
    uncertain: false,
  };
}

it('waits until a visible video is hidden, each time anew', async () => {
  const paints: (() => void)[] = [];
  const slots = new HiddenSlots(() => new Promise((resolve) => paints.push(resolve)));
  let hidden = false;
  slots.update([slot(ADA, false)]);
  slots.update([slot(ADA, true)]);
  slots.update([slot(ADA, true)]);
  void slots.whenHidden('1/4').then(() => (hidden = true));
  await Promise.resolve();
  expect(hidden).toBe(false);
  expect(paints.length).toBe(1);
  paints[0]?.();
  await slots.whenHidden('1/4');
  expect(hidden).toBe(true);
  slots.update([slot(ADA, false)]);
  slots.update([slot(ADA, true)]);
  expect(paints.length).toBe(2);
});

it('treats an empty slot as hidden', () => {
  let paints = 0;
  const slots = new HiddenSlots(() => Promise.resolve(void paints++));
  slots.update([slot(null, false)]);
  slots.update([slot(ADA, true)]);
  expect(paints).toBe(1);
});

it('waits for the screen only if the slot may have shown a video', () => {
  const waits: number[] = [];
  const slots = new HiddenSlots((frames) => Promise.resolve(void waits.push(frames)));
  for (const shown of [null, ADA, null]) slots.update([slot(shown, false)]);
  slots.update([{ ...slot(ADA, true), key: '2/4' }]);
  expect(waits).toEqual([1, 3, 3]);
});

it('does not wait again at the join for a slot that got its element before', () => {
  const waits: number[] = [];
  const slots = new HiddenSlots((frames) => Promise.resolve(void waits.push(frames)));
  const streams = [{ key: '1/4' }];
  slots.update([], streams);
  expect(waits).toEqual([1]);
  for (const shown of [null, ADA]) slots.update([slot(shown, false)], streams);
  expect(waits).toEqual([1]);
  slots.update([slot(ADA, true)], streams);
  expect(waits).toEqual([1, 3]);
});
