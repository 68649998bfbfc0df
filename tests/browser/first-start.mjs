// What a newcomer can do with the links that `plenary dev` prints.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { eventually, join, launch, leave, receivesMedia, visit } from './lib/browser.mjs';
import { launchFirefox } from './lib/firefox.mjs';
import { addInterface, HAS_OWN_NETWORK } from './lib/network.mjs';
import { openPanel } from './lib/panels.mjs';
import { startDev } from './lib/process.mjs';

let node;
let chromium;
let firefox;
before(async () => {
  if (HAS_OWN_NETWORK) addInterface();
  [node, chromium, firefox] = await Promise.all([startDev(), launch(), launchFirefox()]);
});
after(async () => {
  await Promise.all([chromium?.close(), firefox?.close()]);
  await node?.stop();
});

/** Clicks a link or button, and waits for the expected element, both before and after a reload. */
async function follow(page, link, expected) {
  await page.getByTestId(link).click();
  await page.getByTestId(expected).waitFor();
  await page.reload();
  await page.getByTestId(expected).waitFor();
}

test("the host in Chromium and a guest in Firefox have a call, and only the host's link signs in", { timeout: 300_000 }, async () => {
  const enter = async (browser, url, name) => join(await visit(browser, url), name);
  const [ada, fox] = await Promise.all([enter(chromium, node.hostUrl, 'Ada'), enter(firefox, node.url, 'Fox')]);
  await Promise.all([receivesMedia(ada, 'Ada'), receivesMedia(fox, 'Fox')]);
  await openPanel(ada, 'host');
  assert.deepEqual([...ada.faults, ...fox.faults], []);
  const secondWindow = await ada.context().newPage();
  await secondWindow.goto(node.url);
  await secondWindow.getByRole('button', { name: 'Join as someone else' }).waitFor();
  await secondWindow.close();

  for (const page of [fox, ada]) {
    await leave(page);
    await page.getByTestId('logo').click();
  }
  await Promise.all([ada.getByTestId('administration').waitFor(), fox.getByTestId('sign-in').waitFor()]);
  await Promise.all([ada, fox].map((page) => page.context().close()));
});

test("the host's link leads to home, scheduling and administration, also after a reload", { timeout: 300_000 }, async () => {
  const ada = await visit(chromium, node.hostUrl, { devices: false });
  await eventually('the node has confirmed the link', ada, () => localStorage.getItem('plenary.prefs')?.includes('"account":"Host"'));
  await follow(ada, 'logo', 'schedule');
  await follow(ada, 'schedule', 'schedule-form');
  await ada.getByTestId('schedule-title').fill('Planning');
  await ada.getByTestId('schedule-who').selectOption('false');
  await follow(ada, 'schedule-save', 'details-join');
  // The meeting admits no guests, so a new tab has to be the host's.
  const tab = await ada.context().newPage();
  await tab.goto(new URL('.', ada.url()).href.slice(0, -1));
  await tab.getByTestId('join').waitFor();
  await tab.close();
  await follow(ada, 'home', 'schedule');
  await ada.getByText('Planning').first().waitFor();

  await ada.getByTestId('administration').click();
  await ada.locator('a[href$="/admin/meetings"]').click();
  await ada.getByTestId('live-meetings').getByText('Development meeting').waitFor();
  await ada.reload();
  await ada.getByTestId('live-meetings').getByText('Development meeting').waitFor();
  assert.deepEqual(ada.faults, []);
});
