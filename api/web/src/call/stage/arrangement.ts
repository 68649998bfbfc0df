// The layouts of a call: the visible tiles, with their sizes and positions. Pure.
import type { DividerName, LayoutName, Shares } from '../../storage/prefs';
import type { Rect } from '../../ui/rect';
import {
  cameraShape,
  cornerOf,
  divide,
  GAP,
  gridCapacity,
  gridIn,
  isPortrait,
  pairLayout,
  WIDESCREEN,
  type Area,
  type Shape,
} from './layout';
import { foremost, NO_SEATS, rankOfTile, RANKS, seat, type Seats } from './seats';
import { MAX_TILES, moreTile, pageOf, type Tile } from './tiles';

/**
 * - `auto`: a grid, or shared screens with the other tiles beside them. In a lecture, the active speaker replaces the grid.
 * - `grid`: all tiles have the same size.
 * - `speaker`: the active speaker is large.
 * - `side`: only a shared screen and the active speaker, side by side.
 */
export const LAYOUTS = ['auto', 'speaker', 'side', 'grid'] as const satisfies LayoutName[];

/** The default divider positions, for landscape and portrait areas. */
const SHARES: Record<DividerName, [wide: number, tall: number]> = {
  screens: [0.8, 0.7],
  side: [0.64, 0.62],
  large: [0.78, 0.55],
};

/** A movable line between two parts of the stage. */
export interface Divider {
  name: DividerName;
  /** The area that the divider splits. */
  area: Rect;
  /** The fraction of the area that the first part takes. */
  share: number;
}

export interface Arrangement {
  /** The visible tiles, the most important ones first. */
  tiles: Tile[];
  /** The position of each tile. */
  rects: Rect[];
  /** Whether this is a one-to-one call, with a small local tile in the corner of the remote tile. */
  pair: boolean;
  /** The key of the local tile, if it floats in the corner of another. */
  raised: string | undefined;
  /** Whether a shared screen, a whiteboard or slides are shown large. */
  hasSlide: boolean;
  /** The part of the area beside them, if there is one. */
  people: Rect | undefined;
  /** Who is on the first page. Pass it to the next arrangement. */
  seats: Seats;
  /** Whether one shared screen has the whole window. */
  isMaximized: boolean;
  dividers: Divider[];
  page: number;
  pages: number;
}

export interface Wanted {
  tiles: Tile[];
  /** The number of participants who have no tile yet, because the roster leaves them out. */
  unlisted?: number;
  layout: LayoutName;
  /** Whether the user listens to a lecture. */
  isLecture?: boolean;
  /** Whether slides or shared screens are large, if there are both. */
  front?: 'slides' | 'screen';
  /** The user holds a phone sideways, which has no room for people beside a slide or a screen. */
  isSideways?: boolean;
  /** The keys of the tiles that are pinned or in the spotlight, in their order. */
  large: readonly string[];
  /** The active or most recent speaker; never the local participant. */
  speaker: string | undefined;
  recent: readonly string[];
  seats?: Seats;
  page: number;
  shares: Shares;
  /** The key of the only tile to show. */
  maximized: string | undefined;
  /** The aspect ratio of a tile's video; undefined if the tile shows none. */
  ratioOf: (tile: Tile) => number | undefined;
}

/** Small tiles beside a screen and large tiles are dropped unless this many fit, to avoid pages with one person. */
const MIN_BESIDE = 4;
/** A smaller page has no room for the tile that counts the others. */
const MIN_WITH_COUNT = 4;

const isOwn = ({ self, source }: Tile): boolean => self && source === 'camera';

export function arrange(wanted: Wanted, area: Area): Arrangement {
  const page = { left: 0, top: 0, ...area };
  const plain = {
    pair: false,
    raised: undefined,
    hasSlide: false,
    people: undefined,
    isMaximized: false,
    dividers: [],
  };
  const onePage = { seats: wanted.seats ?? NO_SEATS, page: 0, pages: 1 };
  const maximized = wanted.tiles.find(({ key }) => key === wanted.maximized);
  if (maximized !== undefined)
    return { ...plain, ...onePage, tiles: [maximized], rects: [page], hasSlide: true, isMaximized: true };
  const [other, own] = pairOf(wanted) ?? [];
  const pair = other && own && pairLayout(area, wanted.ratioOf(other), wanted.ratioOf(own));
  if (pair !== undefined)
    return { ...plain, ...onePage, tiles: wanted.tiles, rects: pair, pair: true, raised: own?.key };
  let groups = groupsOf(wanted);
  let { parts, dividers } = place(groups, page, wanted.shares);
  const [, , third] = parts;
  if (third !== undefined && gridCapacity(third, MIN_BESIDE) < MIN_BESIDE) {
    groups = groups.slice(0, 2);
    ({ parts, dividers } = place(groups, page, wanted.shares));
  }
  // Large tiles and screens stay on every page; the remaining tiles are paginated.
  const fixed = groups.filter(({ name }) => name !== 'others').map(({ tiles }) => tiles);
  const [last, part] = [groups.at(-1), parts.at(-1)];
  const room = part && gridCapacity(part, Math.max(1, MAX_TILES - fixed.flat().length));
  const shown = last?.name === 'others' && room ? paginate(wanted, last.tiles, room) : { ...onePage, tiles: [] };
  const tiles = [...fixed.flat(), ...shown.tiles];
  const rects = [...fixed, shown.tiles].flatMap((group, index) => {
    const at = parts[index];
    if (at === undefined) return [];
    // A lone screen takes its whole part, which is the room for zooming. A whiteboard has no fixed shape anyway.
    if (group.length === 1 && group[0]?.source === 'screen') return [at];
    return gridIn(
      at,
      group.map((tile) => shapeOf(tile, wanted.ratioOf(tile))),
    );
  });
  // Without the small tiles, the local one floats over the last large person.
  const below = last?.name === 'large' ? rects.at(-1) : undefined;
  const raised = below && wanted.tiles.find((tile) => isOwn(tile) && !tiles.includes(tile));
  if (below && raised) {
    tiles.push(raised);
    rects.push(cornerOf(below, wanted.ratioOf(raised)));
  }
  const hasSlide = groups[0]?.name === 'screens';
  const people = hasSlide && groups.length > 1 ? part : undefined;
  return { ...plain, ...shown, tiles, rects, dividers, raised: raised?.key, hasSlide, people };
}

/** The first page has those who matter and counts the rest, whom later pages list. The local tile ends every page. */
function paginate(
  wanted: Wanted,
  tiles: Tile[],
  room: number,
): Pick<Arrangement, 'tiles' | 'seats' | 'page' | 'pages'> {
  const { unlisted = 0 } = wanted;
  const [own, others] = [tiles.filter(isOwn), tiles.filter((tile) => !isOwn(tile))];
  const size = Math.max(own.length + 1, room);
  const hasCount = tiles.length + unlisted > size && size >= MIN_WITH_COUNT;
  const reserved = own.length + Number(hasCount);
  const seats = seat(wanted.seats ?? NO_SEATS, others, (tile) => rankIn(wanted, tile), size, reserved);
  const seated = seats.keys.flatMap((key) => others.find((tile) => tile.key === key) ?? []);
  const isPlain = (tile: Tile): number => Number(rankOfTile(tile) > RANKS.camera);
  const unseated = others.filter((tile) => !seated.includes(tile)).sort((one, other) => isPlain(one) - isPlain(other));
  const hidden = unseated.length + unlisted;
  const pages = 1 + Math.ceil(hidden / (size - own.length));
  if (wanted.page <= 0 || unseated.length === 0)
    return { tiles: [...seated, ...(hasCount ? [moreTile(hidden)] : []), ...own], seats, page: 0, pages };
  const later = pageOf(unseated, wanted.page - 1, size - own.length);
  return { tiles: [...later.tiles, ...own], seats, page: later.page + 1, pages };
}

/** A tile's rank, which speaking improves. Screens come before all people. */
function rankIn({ speaker, recent }: Wanted, tile: Tile): number {
  if (tile.source === 'screen') return RANKS.speaker - 1;
  if (tile.participant === speaker) return RANKS.speaker;
  return Math.min(rankOfTile(tile), recent.includes(tile.participant) ? RANKS.recent : RANKS.rest);
}

/** A screen is never cropped, so its tile has exactly its shape. */
function shapeOf({ source }: Tile, ratio = WIDESCREEN): Shape {
  return source === 'screen' ? { min: ratio, max: ratio } : cameraShape(ratio);
}

interface Group {
  name: 'screens' | 'large' | 'others';
  tiles: Tile[];
}

/** Splits the tiles into non-empty groups of equal tile size, largest size first. */
function groupsOf({ tiles, layout, isLecture, front, isSideways, large, speaker }: Wanted): Group[] {
  const chosen = large.flatMap((key) => tiles.find((tile) => tile.key === key) ?? []).slice(0, MAX_TILES);
  const pinnedScreens = chosen.filter(({ source }) => source === 'screen');
  const allScreens = layout === 'grid' ? [] : tiles.filter(({ source }) => source === 'screen');
  const inFront = allScreens.filter((tile) => (tile.whiteboard?.slides === undefined) !== (front === 'slides'));
  const screens = ([pinnedScreens, inFront].find(({ length }) => length > 0) ?? allScreens).slice(0, MAX_TILES);
  if (isSideways === true && layout === 'auto' && screens.length > 0) return [{ name: 'screens', tiles: screens }];
  let people = chosen.filter(({ source }) => source === 'camera');
  const followsSpeaker = layout === 'auto' ? isLecture === true && screens.length === 0 : layout !== 'grid';
  if (people.length === 0 && followsSpeaker) people = speakerOf(tiles, speaker);
  const placed = new Set([...screens, ...people]);
  const others = tiles.filter((tile) => !placed.has(tile));
  const isAlone = layout === 'side' && screens.length > 0 && people.length > 0;
  const groups: Group[] = [
    { name: 'screens', tiles: screens },
    { name: 'large', tiles: people },
    { name: 'others', tiles: isAlone ? [] : others },
  ];
  return groups.filter((group) => group.tiles.length > 0);
}

/** The active or most recent speaker; the participant who matters most until someone has spoken. */
function speakerOf(tiles: Tile[], speaker: string | undefined): Tile[] {
  const others = tiles.filter(({ source, self }) => source === 'camera' && !self);
  const tile = others.find(({ participant }) => participant === speaker) ?? foremost(others);
  return tile === undefined ? [] : [tile];
}

/** The two tiles of a one-to-one call; undefined if there is more to show or the user chose another layout. */
function pairOf({ tiles, layout, large }: Wanted): Tile[] | undefined {
  const [other, own] = tiles;
  const isPair = tiles.length === 2 && other?.source === 'camera' && own?.self === true;
  return isPair && layout !== 'grid' && !large.includes(own.key) ? tiles : undefined;
}

/** Gives each group a part of the area. */
function place(groups: Group[], area: Rect, shares: Shares): { parts: Rect[]; dividers: Divider[] } {
  const [first, ...rest] = groups;
  if (first === undefined || area.width <= 0 || area.height <= 0) return { parts: [], dividers: [] };
  if (rest.length === 0) return { parts: [area], dividers: [] };
  const name = first.name === 'screens' ? (rest[0]?.name === 'large' ? 'side' : 'screens') : 'large';
  const [part, remaining] = divide(area, shares[name] ?? SHARES[name][isPortrait(area) ? 1 : 0]);
  const share = isPortrait(area) ? part.height / (area.height - GAP) : part.width / (area.width - GAP);
  const others = place(rest, remaining, shares);
  return { parts: [part, ...others.parts], dividers: [{ name, area, share }, ...others.dividers] };
}
