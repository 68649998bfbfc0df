// Whiteboards with a page on each of three nodes: everybody draws, a node is killed, and the network is divided.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { eventually, join, moves, visit } from './lib/browser.mjs';
import { drawnScreen } from './lib/devices.mjs';
import { choose, CHORDS, openPanel, pressShortcut } from './lib/panels.mjs';
import { useCluster } from './lib/stage.mjs';
import { areEqual, drag, draw, shows } from './lib/whiteboards.mjs';

const NAMES = ['Ada', 'Bob', 'Cleo'];

const shared = useCluster(NAMES.length, ['--faults']);

test('people draw on a shared screen, in the same place for everyone', async () => {
  const [{ url }] = shared.cluster.nodes;
  const ada = await join(await visit(shared.browser, url, { prepare: drawnScreen }), 'Ada');
  const bob = await join(await visit(shared.browser, url, { devices: false }), 'Bob');
  await pressShortcut(ada, CHORDS.screen);
  await openPanel(bob, 'people');
  await choose(bob, 'Ada', 'annotate');
  await shows(bob, 'Bob', 0);
  await drag(bob, bob.getByTestId('annotation'), [0.5, 0.5]);
  await shows(ada, 'Ada', 1);
  const [[line]] = await ada.evaluate(() => Object.values(window.plenary.debug().whiteboards));
  // The picture is 1600 wide for everyone, and as high as the screen makes it.
  assert.ok(Math.abs(line.x - 800) < 20 && Math.abs(line.y - 450) < 20, JSON.stringify(line));
  await pressShortcut(ada, CHORDS.screen);
  await eventually('the drawing is gone', bob, () => Object.keys(window.plenary.debug().whiteboards).length === 0);
  await Promise.all([ada, bob].map((page) => page.context().close()));
});

test('whiteboards become equal, whichever node is killed or cut off', { timeout: 300_000 }, async (t) => {
  const { cluster, browser } = shared;
  const hosts = new Set();
  const open = async (index, name) => {
    const page = await visit(browser, cluster.nodes[index].url, { devices: false });
    page.on('request', (request) => hosts.add(new URL(request.url()).hostname));
    return join(page, name);
  };
  const pages = Object.fromEntries(await Promise.all(NAMES.map(async (name, index) => [name, await open(index, name)])));
  const everybodyDraws = (row) => Promise.all(NAMES.map((name, index) => draw(pages[name], [0.5 + index * 0.12, 0.3 + row * 0.11])));

  await pressShortcut(pages.Ada, 'd');
  await pages.Ada.getByTestId('new-whiteboard').click();
  for (const name of NAMES) await shows(pages[name], name, 0);
  await everybodyDraws(0);
  await areEqual(pages, 3);

  // What others have seen stays, although the node of whoever has drawn it is gone.
  await draw(pages.Bob, [0.5, 0.41]);
  await shows(pages.Ada, 'Ada', 4);
  await moves(pages.Bob, 'Bob', () => cluster.kill(2));
  await cluster.untilElected(1);
  pages.Dora = await open(0, 'Dora');
  await areEqual(pages, 4);

  await cluster.start(2);
  await cluster.untilReady(2);
  await cluster.partition('1,2/3');
  await cluster.untilElected(1);
  await everybodyDraws(2);
  await shows(pages.Dora, 'Dora', 5);
  await cluster.heal();
  await areEqual(pages, 7);

  t.diagnostic(`requests went to ${[...hosts].join(', ')}`);
  assert.deepEqual([...hosts].filter((host) => !/^(127\.|10\.77\.|$)/u.test(host)), [], 'no other host is asked');
  for (const page of Object.values(pages)) assert.deepEqual(page.faults, []);
  await Promise.all(Object.values(pages).map((page) => page.context().close()));
});
