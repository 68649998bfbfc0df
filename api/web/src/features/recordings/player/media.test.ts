import { expect, it } from 'vitest';

import { COMPOSED, LAYOUT, RECORDING, span } from '../../../testing/recordings';
import { linesAt } from './lines-at';
import { fileTime, mediaOf, recordingTime, select, upcoming, type Medium } from './media';

const { sound, composite, clips, tracks } = mediaOf({
  recording: { ...RECORDING, ...COMPOSED },
  layout: LAYOUT,
  isUncut: false,
});

/** The names of the videos that are shown, and of those that are only loaded. */
function selected(second: number, chosen?: Medium, all = clips): string[] {
  const { shown, loaded } = select(all, chosen, upcoming(sound, second * 1000));
  return [shown, loaded.filter((one) => !shown.includes(one))].map((some) => some.map(({ name }) => name).join());
}

it('finds a time in each file', () => {
  const times = [clips[2], tracks[0], sound, composite].map((medium) => medium && fileTime(medium, 32_000));
  expect(times, 'pauses are only in the files of tracks').toEqual([1000, 27_000, 22_000, 22_000]);
});

it('goes on after a pause', () => {
  const played = [5000, 19_999, 20_000, 29_999, 30_001, 70_000].map((at) => recordingTime(sound, fileTime(sound, at)));
  expect(played).toEqual([5000, 19_999, 30_000, 30_000, 30_001, 60_000]);
});

it('loads what is shown, and what soon will be, also beyond a pause', () => {
  expect([0, 3, 8, 10.5, 18, 38, 45].map((second) => selected(second))).toEqual([
    ['', 'ada'],
    ['ada', ''],
    ['ada', 'bob-1'],
    ['', 'bob-1'],
    ['bob-1', 'bob-2'],
    ['bob-2', 'screen'],
    ['bob-2,screen', ''],
  ]);
});

it('shows a chosen track for as long as there is one', () => {
  expect([3, 6, 48, 51].map((second) => selected(second, tracks[0]))).toEqual([
    ['ada', 'bob-track'],
    ['bob-track', ''],
    ['bob-track', 'bob-2,screen'],
    ['bob-2', ''],
  ]);
});

it('loads no more files than browsers have connections', () => {
  const short = Array.from({ length: 9 }, (_, index) => ({
    ...sound,
    name: String(index),
    pieces: [{ ...span(index / 4, (index + 1) / 4), file_ms: 0 }],
  }));
  expect(selected(0.3, undefined, short)).toEqual(['1', '2,3,4']);
});

it('keeps short captions for long enough', () => {
  const line = (text: string, start: number, end: number): Parameters<typeof linesAt>[0][number] => ({
    id: text,
    participant_id: null,
    participant_name: 'Ada',
    text,
    language: null,
    ...span(start, end),
  });
  const lines = [line('typed', 5, 5), line('said', 6, 12)];
  expect([4, 6, 8, 12].map((at) => linesAt(lines, at * 1000).map(({ text }) => text))).toEqual([
    [],
    ['typed', 'said'],
    ['said'],
    [],
  ]);
});
