// Three nodes with a page on each: all receive each other.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { eventually, join, receivesMedia, receivesVideos, visit } from './lib/browser.mjs';
import { useCluster } from './lib/stage.mjs';

const NAMES = ['Ada', 'Bob', 'Cleo'];

const shared = useCluster(NAMES.length);

test('three pages on three nodes receive each other', async (t) => {
  const pages = [];
  for (const [index, name] of NAMES.entries()) {
    pages.push(await join(await visit(shared.browser, shared.cluster.nodes[index].url), name));
  }
  for (const [index, page] of pages.entries()) {
    const others = NAMES.filter((name) => name !== NAMES[index]);
    await eventually(`${NAMES[index]} has videos of ${others.join(' and ')}`, page, (names) => {
      const { tiles } = window.plenary.debug();
      return names.every((name) => tiles.some((tile) => tile.label === name && tile.slotMid !== null));
    }, others);
  }
  await Promise.all(pages.map((page, index) => receivesMedia(page, NAMES[index])));
  for (const [index, page] of pages.entries()) {
    // A page continues on another node if its own is slow to answer, and receives new streams there.
    const videos = await receivesVideos(page, NAMES[index], 2);
    t.diagnostic(`${NAMES[index]}: ${videos.map(({ mid, framesDecoded }) => `slot ${mid} ${framesDecoded} frames`).join(', ')}`);
    assert.deepEqual(page.faults, []);
  }
  t.diagnostic(`links: ${JSON.stringify(await shared.cluster.links())}`);
  await Promise.all(pages.map((page) => page.context().close()));
});
