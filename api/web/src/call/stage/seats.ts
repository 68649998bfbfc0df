// Chooses who is on the first page of tiles, and where. Pure.
import type { Tile } from './tiles';

/**
 * How much a person matters to the others; the lowest comes first. `presenter` includes co-hosts, and people who share a
 * screen or were invited on stage. `nextHand` is for the first hands of the queue, so that many cameras hide no hand.
 */
export const RANKS = { speaker: 0, host: 1, recent: 2, presenter: 3, nextHand: 4, camera: 5, hand: 6, rest: 7 };

/** The sizes of a page that doesn't show everyone. There are few, so that one raised hand rarely resizes the tiles. */
const STEPS = [4, 9, 16, 25];

export interface Seats {
  /** The keys of the seated tiles, in their places. */
  keys: readonly string[];
  /** The size of the page, including its reserved cells. */
  cells: number;
}

export const NO_SEATS: Seats = { keys: [], cells: 0 };

export const rankOfTile = ({ rank = RANKS.rest }: Tile): number => rank;

/** The first of the tiles that matter most. */
export function foremost(tiles: readonly Tile[]): Tile | undefined {
  return tiles.reduce((best, tile) => (best && rankOfTile(best) <= rankOfTile(tile) ? best : tile), tiles[0]);
}

/**
 * Seats the tiles that matter most on a page of at most `size` cells, of which `reserved` are taken. A newcomer gets the
 * place of the tile that it displaces, so that no other tile moves.
 */
export function seat(
  before: Seats,
  tiles: readonly Tile[],
  rankOf: (tile: Tile) => number,
  size: number,
  reserved: number,
): Seats {
  const was = new Set(before.keys);
  const ranked = tiles.map((tile) => ({ key: tile.key, rank: rankOf(tile), isNew: Number(!was.has(tile.key)) }));
  ranked.sort((one, other) => one.rank - other.rank || one.isNew - other.isNew);
  const needed = reserved + ranked.filter(({ rank }) => rank < RANKS.rest).length;
  const step = STEPS.find((cells) => cells >= needed) ?? size;
  // The page grows immediately, but shrinks only once half of it is spare.
  const wanted = step >= before.cells || needed <= before.cells / 2 ? step : before.cells;
  const cells = tiles.length + reserved <= size ? size : Math.min(size, wanted);
  const chosen = new Set(ranked.slice(0, cells - reserved).map(({ key }) => key));
  const fresh = [...chosen].filter((key) => !was.has(key));
  const kept = before.keys.flatMap((key) => (chosen.has(key) ? key : (fresh.shift() ?? [])));
  return { keys: [...kept, ...fresh], cells };
}
