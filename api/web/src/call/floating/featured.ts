// The one video that picture-in-picture shows. Pure.
import type { Interest } from '@plenary/client';

import { foremost } from '../stage/seats';
import type { Tile } from '../stage/tiles';

/** The size of the video to request for the floating window, in pixels. */
const SIZE = { width: 640, height: 360 };

/** Another participant's screen, else the active speaker, else who matters most, else the user. */
export function featuredTile(tiles: readonly Tile[], speaker: string | undefined): Tile | undefined {
  const others = tiles.filter(({ self }) => !self);
  return (
    others.find(({ source }) => source === 'screen') ??
    others.find(({ participant }) => participant === speaker) ??
    foremost(others) ??
    tiles.find(({ source }) => source === 'camera')
  );
}

/** Adds the featured video to the page's subscriptions, which are empty while the tab is hidden. */
export function withFeatured(interest: Interest, tile: Tile | undefined): Interest {
  if (tile === undefined || tile.self || interest.video.mode !== 'tracks') return interest;
  const { participant, source } = tile;
  const { tracks } = interest.video;
  const onPage = tracks.find((track) => track.participant === participant && track.source === source);
  const featured = onPage !== undefined && (onPage.width ?? 0) > SIZE.width ? onPage : { participant, source, ...SIZE };
  return { ...interest, video: { mode: 'tracks', tracks: [featured, ...tracks.filter((track) => track !== onPage)] } };
}
