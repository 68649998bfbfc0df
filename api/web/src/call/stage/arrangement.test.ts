import { participantsOf, type Member } from '@plenary/client';
import { describe, expect, it } from 'vitest';

import type { Rect } from '../../ui/rect';
import { arrange, LAYOUTS, type Arrangement, type Wanted } from './arrangement';
import { MAX_TILES, tilesOf, whiteboardTile } from './tiles';

const WIDE = { width: 1240, height: 620 };
const PHONE = { width: 340, height: 560 };

/** A meeting with the local participant, `people` others, and some shared screens. */
function meeting(people: number, sharing: string[] = [], change: Partial<Wanted> = {}): Wanted {
  const ids = ['me', ...Array.from({ length: people }, (_, index) => `p${index}`)];
  const member = (id: string): Member => ({
    id,
    name: id,
    role: 'attendee',
    tracks: sharing.includes(id) ? [{ source: 'screen' }] : [],
  });
  const tiles = tilesOf(participantsOf(ids.map(member)), 'me');
  return {
    tiles,
    layout: 'auto',
    large: [],
    speaker: undefined,
    recent: [],
    page: 0,
    shares: {},
    maximized: undefined,
    ratioOf: () => 16 / 9,
    ...change,
  };
}

const size = ({ width, height }: Rect): number => width * height;
const overlap = (a: Rect, b: Rect): boolean =>
  a.left < b.left + b.width && b.left < a.left + a.width && a.top < b.top + b.height && b.top < a.top + a.height;
const keys = ({ tiles }: Arrangement): string[] => tiles.map(({ key }) => key);

/** The keys of the tiles that are larger than the smallest ones. */
function large({ tiles, rects }: Arrangement): string[] {
  const smallest = Math.min(...rects.map(size));
  return tiles
    .filter((_, index) => size(rects[index] ?? { left: 0, top: 0, width: 0, height: 0 }) > smallest * 1.5)
    .map(({ key }) => key);
}

describe('every layout', () => {
  const meetings = [
    meeting(0),
    meeting(2),
    meeting(7, ['p1']),
    meeting(40, ['p1', 'p2']),
    meeting(12, ['p1'], { large: ['p3/camera', 'p4/camera'] }),
    meeting(9, [], { large: ['me/camera'] }),
  ];
  const areas = [WIDE, PHONE, { width: 340, height: 200 }, { width: 740, height: 240 }];
  it.each(LAYOUTS)('%s has a place for each tile, inside the area and without overlap', (layout) => {
    for (const wanted of meetings) {
      for (const area of areas) {
        const { tiles, rects, raised } = arrange({ ...wanted, layout }, area);
        expect(rects).toHaveLength(tiles.length);
        expect(tiles.length).toBeGreaterThan(0);
        expect(tiles.length).toBeLessThanOrEqual(MAX_TILES);
        for (const [index, rect] of rects.entries()) {
          expect(size(rect)).toBeGreaterThan(0);
          expect(
            rect.left >= 0 &&
              rect.top >= 0 &&
              rect.left + rect.width <= area.width + 1 &&
              rect.top + rect.height <= area.height + 1,
          ).toBe(true);
          const below = tiles.slice(0, index).filter((_, at) => overlap(rects[at] ?? rect, rect));
          expect(below.map(({ source }) => source)).toEqual(tiles[index]?.key === raised ? ['camera'] : []);
        }
      }
    }
  });

  it.each(LAYOUTS)('%s shows the local tile on every page', (layout) => {
    for (const wanted of meetings)
      for (const area of areas)
        for (const page of [0, 1, 99]) expect(keys(arrange({ ...wanted, layout, page }, area))).toContain('me/camera');
  });
});

it('counts everyone who is not on the first page, and lists each of them once on the later pages', () => {
  const wanted = meeting(80, [], { speaker: 'p70' });
  const first = arrange(wanted, WIDE);
  expect(keys(first)).toEqual(['p70/camera', 'p0/camera', 'more', 'me/camera']);
  expect(first.tiles[2]?.more).toBe(78);
  expect(arrange({ ...wanted, unlisted: 400 }, WIDE).tiles[2]?.more).toBe(478);
  const all = Array.from({ length: first.pages }, (_, page) => keys(arrange({ ...wanted, page }, WIDE))).flat();
  expect(all.filter((key) => key.startsWith('p')).sort()).toEqual(
    wanted.tiles
      .slice(0, -1)
      .map(({ key }) => key)
      .sort(),
  );
});

it('says where the people are beside a slide', () => {
  const { hasSlide, people, rects } = arrange(meeting(3, ['p1']), WIDE);
  expect(hasSlide).toBe(true);
  expect(rects.map((rect) => people && overlap(rect, people))).toEqual([false, true, true, true, true]);
  expect(arrange(meeting(3), WIDE)).toMatchObject({ hasSlide: false, people: undefined });
});

it('shows two people as a pair, unless somebody wants it otherwise', () => {
  expect(arrange(meeting(1), WIDE).pair).toBe(true);
  expect(arrange(meeting(1, [], { layout: 'speaker' }), WIDE).pair).toBe(true);
  expect(arrange(meeting(1, [], { layout: 'grid' }), WIDE).pair).toBe(false);
  expect(arrange(meeting(1, [], { large: ['me/camera'] }), WIDE)).toMatchObject({
    pair: false,
    tiles: [{ key: 'me/camera' }, { key: 'p0/camera' }],
  });
});

it('puts two people in a grid where a pair would leave the stage half empty', () => {
  const portrait = { ratioOf: () => 9 / 16 };
  expect(arrange(meeting(1), PHONE).pair).toBe(false);
  expect(arrange(meeting(1, [], portrait), WIDE).pair).toBe(false);
  expect(arrange(meeting(1, [], portrait), PHONE).pair).toBe(true);
  expect(arrange(meeting(1, [], { ratioOf: () => undefined }), PHONE).pair).toBe(true);
});

it('gives a screen most of a phone, and all of it when maximized', () => {
  expect(arrange(meeting(3, ['p1']), PHONE).rects[0]?.height).toBeGreaterThan(PHONE.height * 0.65);
  expect(arrange(meeting(3, ['p1'], { maximized: 'p1/screen' }), PHONE).rects).toEqual([{ left: 0, top: 0, ...PHONE }]);
  expect(arrange(meeting(3, [], { maximized: 'p1/screen' }), PHONE).isMaximized).toBe(false);
});

it('shows the speaker large, and never ourselves', () => {
  const layout = 'speaker';
  expect(large(arrange(meeting(5, [], { layout, speaker: 'p3' }), WIDE))).toEqual(['p3/camera']);
  expect(large(arrange(meeting(5, [], { layout, speaker: 'gone' }), WIDE))).toEqual(['p0/camera']);
  expect(large(arrange(meeting(5, [], { layout, speaker: 'me' }), WIDE))).toEqual(['p0/camera']);
});

it('shows a screen and the speaker side by side, with a divider between them', () => {
  const wanted = meeting(5, ['p1'], { layout: 'side', speaker: 'p3' });
  const arrangement = arrange(wanted, WIDE);
  expect(keys(arrangement)).toEqual(['p1/screen', 'p3/camera', 'me/camera']);
  expect(arrangement.dividers).toMatchObject([{ name: 'side' }]);
  const [screen, speaker] = arrange({ ...wanted, shares: { side: 0.3 } }, WIDE).rects;
  expect(size(screen ?? (WIDE as Rect))).toBeLessThan(size(speaker ?? (WIDE as Rect)));
});

it('shows several screens in the same size, unless one is pinned', () => {
  const wanted = meeting(5, ['p1', 'p2']);
  expect(large(arrange(wanted, WIDE))).toEqual(['p1/screen', 'p2/screen']);
  expect(large(arrange({ ...wanted, large: ['p2/screen'] }, WIDE))).toEqual(['p2/screen']);
  expect(large(arrange({ ...wanted, layout: 'grid' }, WIDE))).toEqual([]);
});

it('shows pinned people and those in the spotlight large in every layout, also on further pages', () => {
  const shown = ['p8/camera', 'p2/camera'];
  for (const layout of LAYOUTS) expect(large(arrange(meeting(9, [], { layout, large: shown }), WIDE))).toEqual(shown);
  const second = arrange(meeting(60, [], { large: shown, page: 1 }), WIDE);
  expect(keys(second).slice(0, 2)).toEqual(shown);
  expect(second.page).toBe(1);
  expect(large(arrange(meeting(9, ['p1'], { large: shown }), WIDE))).toEqual(['p1/screen', ...shown]);
});

it('has room for fewer people on a phone, and shows who speaks on the first page', () => {
  const first = arrange(meeting(24), PHONE);
  expect(first.pages).toBeGreaterThan(1);
  expect(arrange(meeting(24), WIDE).pages).toBe(1);
  expect(keys(first)).not.toContain('p23/camera');
  const speaking = arrange(meeting(24, [], { speaker: 'p23', recent: ['p20', 'p23'] }), PHONE);
  expect(keys(speaking)).toContain('p23/camera');
  const everybody = Array.from({ length: speaking.pages }, (_, page) =>
    keys(arrange(meeting(24, [], { speaker: 'p23', recent: ['p20', 'p23'], page }), PHONE)),
  );
  expect(new Set(everybody.flat().filter((key) => key !== 'more')).size).toBe(25);
});

it('leaves out the others where a screen and the speaker need the room', () => {
  expect(keys(arrange(meeting(7, ['p1'], { layout: 'speaker', speaker: 'p3' }), PHONE))).toEqual([
    'p1/screen',
    'p3/camera',
    'me/camera',
  ]);
  expect(keys(arrange(meeting(7, ['p1'], { layout: 'speaker', speaker: 'p3' }), WIDE)).length).toBeGreaterThan(4);
});

it('leaves everybody in place when one of the speakers is replaced', () => {
  const first = arrange(meeting(60, [], { speaker: 'p50', recent: ['p40', 'p50', 'p45'] }), WIDE);
  const before = keys(first);
  const now = keys(
    arrange(meeting(60, [], { speaker: 'p55', recent: ['p40', 'p55', 'p45'], seats: first.seats }), WIDE),
  );
  expect(now.flatMap((key, index) => (key === before[index] ? [] : [key]))).toEqual(['p55/camera']);
});

it('gives a whiteboard all the room that a screen could not fill', () => {
  const wanted = meeting(3);
  const tiles = [whiteboardTile({ id: 'w', name: 'Ideas', created_at: '' }), ...wanted.tiles];
  const [rect] = arrange({ ...wanted, tiles }, { width: 740, height: 200 }).rects;
  expect(rect).toMatchObject({ left: 0, top: 0, height: 200 });
  expect(rect?.width).toBeGreaterThan(500);
});

describe('a lecture', () => {
  const lecture = { isLecture: true, speaker: 'p7' };

  it('shows the active speaker large, and still counts the others', () => {
    const arrangement = arrange(meeting(500, [], lecture), WIDE);
    expect(large(arrangement)).toEqual(['p7/camera']);
    expect(keys(arrangement)).toContain('me/camera');
    expect(arrangement.tiles.filter(({ more }) => more !== undefined)).toHaveLength(1);
  });

  it('gives way to a shared screen, and to the grid if the user chooses it', () => {
    expect(large(arrange(meeting(500, ['p1'], lecture), WIDE))).toEqual(['p1/screen']);
    expect(large(arrange(meeting(500, [], { ...lecture, layout: 'grid' }), WIDE))).toEqual([]);
  });
});
