import { expect, it } from 'vitest';

import { boardAfter, filling, linesUntil, parseTimeline } from './timeline';

const draw = (at_ms: number, id: string, index: string, version = 1): object => ({
  at_ms,
  type: 'draw',
  element: { id, index, version },
});

const file = [
  { at_ms: 100, type: 'clear' },
  draw(100, 'top', 'a2'),
  { at_ms: 100, type: 'view', x: 5, y: 0, width: 10, height: 10 },
  draw(200, 'bottom', 'a1'),
  { at_ms: 200, type: 'image', id: 'file', media_type: 'image/png', data: '' },
  { at_ms: 250, type: 'from a later release' },
  draw(300, 'top', 'a2', 2),
  { at_ms: 400, type: 'remove', id: 'bottom' },
  { at_ms: 500, type: 'clear' },
  draw(500, 'other', 'a0'),
];
const lines = parseTimeline(file.map((line) => `${JSON.stringify(line)}\n`).join(''));
const boardAt = (at: number): ReturnType<typeof boardAfter> => boardAfter(lines.slice(0, linesUntil(lines, at)));

it('has the elements of any time, in stacking order', () => {
  const seen = (at: number): string[] => boardAt(at).elements.map(({ id, version }) => `${id} ${String(version)}`);
  expect([900, 0, 400, 200, 399].map(seen)).toEqual([
    ['other 1'],
    [],
    ['top 2'],
    ['bottom 1', 'top 1'],
    ['bottom 1', 'top 2'],
  ]);
});

it('keeps the view and the images when another node begins again', () => {
  const { view, images } = boardAt(500);
  expect([filling(view, 2), [...images.keys()]]).toEqual([{ x: 0, y: 0, width: 20, height: 10 }, ['file']]);
});
