// The layouts of a call: the visible tiles, with their sizes and positions. Pure.
import type { DividerName, LayoutName, Shares } from '../../storage/prefs';
import type { Rect } from '../../ui/rect';
import {
  cameraShape,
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
import { MAX_TILES, pageOf, withSpeakers, type Tile } from './tiles';

/**
 * - `auto`: a grid, or shared screens with the other tiles beside them.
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
  /** The keys of the tiles that are pinned or in the spotlight, in their order. */
  large: readonly string[];
  /** The active or most recent speaker; never the local participant. */
  speaker: string | undefined;
  /** Recent speakers, each at a stable index. */
  recent: readonly string[];
  page: number;
  shares: Shares;
  /** The key of the only tile to show. */
  maximized: string | undefined;
  /** The aspect ratio of a tile's video; undefined if the tile shows none. */
  ratioOf: (tile: Tile) => number | undefined;
}

/** Small tiles beside a screen and large tiles are dropped unless this many fit, to avoid pages with one person. */
const MIN_BESIDE = 4;

export function arrange(wanted: Wanted, area: Area): Arrangement {
  const page = { left: 0, top: 0, ...area };
  const plain = { pair: false, isMaximized: false, dividers: [], page: 0, pages: 1 };
  const maximized = wanted.tiles.find(({ key }) => key === wanted.maximized);
  if (maximized !== undefined) return { ...plain, tiles: [maximized], rects: [page], isMaximized: true };
  const [other, own] = pairOf(wanted) ?? [];
  const pair = other && own && pairLayout(area, wanted.ratioOf(other), wanted.ratioOf(own));
  if (pair !== undefined) return { ...plain, tiles: wanted.tiles, rects: pair, pair: true };
  let groups = groupsOf(wanted);
  let { parts, dividers } = place(groups, page, wanted.shares);
  const [, , third] = parts;
  if (third !== undefined && gridCapacity(third, MIN_BESIDE) < MIN_BESIDE) {
    groups = groups.slice(0, 2);
    ({ parts, dividers } = place(groups, page, wanted.shares));
  }
  const [fixed, others] = [groups.slice(0, -1), groups.at(-1)];
  const first = fixed.flatMap(({ tiles }) => tiles);
  const rest = others?.tiles ?? [];
  const part = parts.at(-1);
  // Large tiles and screens stay on every page; the remaining tiles are paginated.
  const room = part === undefined ? MAX_TILES : gridCapacity(part, Math.max(1, MAX_TILES - first.length));
  const size = others?.name === 'others' ? room : rest.length;
  const shown = pageOf(withSpeakers(rest, size, speakersFor(wanted, size)), wanted.page, Math.max(1, size));
  const rects = [...fixed.map(({ tiles }) => tiles), shown.tiles].flatMap((tiles, index) => {
    const at = parts[index];
    if (at === undefined) return [];
    // A lone screen takes its whole part, which is the room for zooming. A whiteboard has no fixed shape anyway.
    if (tiles.length === 1 && tiles[0]?.source === 'screen') return [at];
    return gridIn(
      at,
      tiles.map((tile) => shapeOf(tile, wanted.ratioOf(tile))),
    );
  });
  const pages =
    others?.name === 'others' ? Math.ceil((rest.length + (wanted.unlisted ?? 0)) / Math.max(1, size)) : shown.pages;
  return { ...plain, tiles: [...first, ...shown.tiles], rects, dividers, page: shown.page, pages };
}

/** A screen is never cropped, so its tile has exactly its shape. */
function shapeOf({ source }: Tile, ratio = WIDESCREEN): Shape {
  return source === 'screen' ? { min: ratio, max: ratio } : cameraShape(ratio);
}

/** The speakers kept on the first page. Small pages keep only the active speaker, so that few tiles move. */
function speakersFor({ speaker, recent }: Wanted, size: number): readonly string[] {
  return size >= recent.length * 2 ? recent : speaker === undefined ? [] : [speaker];
}

interface Group {
  name: 'screens' | 'large' | 'others';
  tiles: Tile[];
}

/** Splits the tiles into non-empty groups of equal tile size, largest size first. */
function groupsOf({ tiles, layout, large, speaker }: Wanted): Group[] {
  const chosen = large.flatMap((key) => tiles.find((tile) => tile.key === key) ?? []).slice(0, MAX_TILES);
  const pinnedScreens = chosen.filter(({ source }) => source === 'screen');
  const allScreens = layout === 'grid' ? [] : tiles.filter(({ source }) => source === 'screen');
  const screens = pinnedScreens.length > 0 ? pinnedScreens : allScreens.slice(0, MAX_TILES);
  let people = chosen.filter(({ source }) => source === 'camera');
  if (people.length === 0 && (layout === 'speaker' || layout === 'side')) people = speakerOf(tiles, speaker);
  const others = tiles.filter((tile) => !screens.includes(tile) && !people.includes(tile));
  const isAlone = layout === 'side' && screens.length > 0 && people.length > 0;
  const groups: Group[] = [
    { name: 'screens', tiles: screens },
    { name: 'large', tiles: people },
    { name: 'others', tiles: isAlone ? [] : others },
  ];
  return groups.filter((group) => group.tiles.length > 0);
}

/** The active or most recent speaker; the first participant until someone has spoken. */
function speakerOf(tiles: Tile[], speaker: string | undefined): Tile[] {
  const others = tiles.filter(({ source, self }) => source === 'camera' && !self);
  const tile = others.find(({ participant }) => participant === speaker) ?? others[0];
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
