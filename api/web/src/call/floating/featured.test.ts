import { expect, it } from 'vitest';

import { interestOf, type Tile } from '../stage/tiles';
import { featuredTile, withFeatured } from './featured';

function tile(participant: string, source: Tile['source'] = 'camera'): Tile {
  const [key, self] = [`${participant}/${source}`, participant === 'me'];
  return { key, participant, source, name: participant, self, muted: false, reconnecting: false };
}

it("features another participant's screen, else the speaker, and the user only when alone", () => {
  const cameras = [tile('me', 'screen'), tile('ada'), tile('bob'), tile('me')];
  expect(featuredTile([tile('ada', 'screen'), ...cameras], 'bob')?.key).toBe('ada/screen');
  expect(featuredTile(cameras, 'bob')?.key).toBe('bob/camera');
  expect(featuredTile(cameras, 'gone')?.key).toBe('ada/camera');
  expect(featuredTile([tile('me', 'screen'), tile('me')], undefined)?.key).toBe('me/camera');
});

it('keeps receiving the featured video while the page receives none, and never asks for it twice', () => {
  const wanted = (tiles: Tile[], width: number): unknown => {
    const rects = tiles.map(() => ({ left: 0, top: 0, width, height: width }));
    return withFeatured(interestOf(tiles, rects, 1), tile('bob')).video;
  };
  expect(wanted([], 0)).toMatchObject({ tracks: [{ participant: 'bob', width: 640 }] });
  expect(wanted([tile('ada'), tile('bob')], 900)).toMatchObject({
    tracks: [{ participant: 'bob', width: 900 }, { participant: 'ada' }],
  });
});
