// The meeting of the README, with its host in Chromium and a guest in Firefox.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { eventually, join, launch, leave, receivesMedia, until, visit } from './lib/browser.mjs';
import { launchFirefox } from './lib/firefox.mjs';
import { addInterface } from './lib/network.mjs';
import { cardAction, isInCall, openPanel, pressShortcut, startPoll } from './lib/panels.mjs';
import { startDev } from './lib/process.mjs';
import { ask } from './lib/rest.mjs';

let node;
let chromium;
let firefox;
before(async () => {
  addInterface();
  [node, chromium, firefox] = await Promise.all([startDev(), launch(), launchFirefox()]);
});
after(async () => {
  await Promise.all([chromium?.close(), firefox?.close()]);
  await node?.stop();
});

const participantOf = (page) => page.evaluate(() => window.plenary.debug().participant);

/** Opens the polls with their shortcut. The driver of Firefox has no keyboard. */
const openPolls = (page) => page.evaluate(() => void window.dispatchEvent(new KeyboardEvent('keydown', { key: 'a' })));

/** Opens a new tab in the same browser, plays the recording there, and returns the requests that failed. */
async function playInNewTab(page, name) {
  const tab = await page.context().newPage();
  const failed = [];
  tab.on('response', (response) => response.status() >= 400 && failed.push(`${response.status()} ${response.url()}`));
  await tab.goto(node.url);
  await tab.getByTestId('recordings').click();
  await eventually(`the tab offers to continue as ${name}`, tab, (name) => document.querySelector('[data-testid=continue-as]')?.textContent === `Continue as ${name}`, name);
  await tab.getByTestId('continue-as').click();
  await tab.locator('[data-testid=recording][data-status=ready]').click();
  await tab.getByTestId('play').click();
  await eventually(`${name} sees the recording play`, tab, () => {
    const video = document.querySelector('[data-testid=player] video.shown');
    return video?.videoWidth > 0 && video.currentTime > 0 && video.getBoundingClientRect().height > 100;
  });
  return failed;
}

test('both reload, vote once, are recorded, and play the recording afterwards in a new tab', { timeout: 400_000 }, async () => {
  const token = node.hostUrl.split('#token=')[1];
  const asHost = (method, path) => ask(method, node.origin, `/api/meeting/${node.url.split('/').at(-1)}${path}`, { token });
  const ada = await join(await visit(chromium, node.hostUrl), 'Ada');
  const fox = await join(await visit(firefox, node.url), 'Fox');
  const pages = [ada, fox];
  const ids = await Promise.all(pages.map(participantOf));

  await pressShortcut(ada, 'o');
  await ada.getByTestId('start-recording').click();
  await fox.getByTestId('consent-agree').click();
  await openPanel(ada, 'activities');
  await startPoll(ada, { question: 'Which day?', options: ['Monday', 'Friday'] });
  await openPolls(fox);
  await cardAction(ada.getByTestId('poll'), 'cast-vote');
  for (const page of pages) {
    await page.locator('[data-testid=vote] label:first-of-type input').click();
    await page.getByTestId('submit-vote').click();
    await page.getByTestId(page === ada ? 'close-poll' : 'change-vote').waitFor();
  }

  for (const page of pages) {
    assert.deepEqual(page.faults, []);
    await page.reload();
    // Firefox cuts the connections of the old page while its scripts still run, and reports that as errors.
    if (page === fox) fox.faults.length = 0;
    await isInCall(page, 'who has reloaded');
    await leave(page);
    await page.getByTestId('rejoin').click();
    await page.locator('[data-testid=prejoin-agree]:checked').waitFor();
    await page.getByTestId('join').click();
    await isInCall(page, 'who has rejoined');
    await openPolls(page);
    await (page === ada ? cardAction(ada.getByTestId('poll'), 'change-vote') : page.getByTestId('change-vote').click());
    await page.locator('[data-testid=vote] label:last-of-type input').click();
    await page.getByTestId('submit-vote').click();
  }
  assert.deepEqual(await Promise.all(pages.map(participantOf)), ids);
  const results = await until('both have changed their votes', async () => (await asHost('GET', '/polls')).polls.map(({ results }) => results).find(({ votes }) => votes[1] === 2));
  assert.deepEqual(results, { voters: 2, votes: [0, 2] });
  await Promise.all([receivesMedia(ada, 'Ada'), receivesMedia(fox, 'Fox')]);

  await asHost('POST', '/end');
  await Promise.all(pages.map((page) => page.getByTestId('recordings').waitFor()));
  const { id } = await until('the recording is ready', async () => (await asHost('GET', '/recordings')).recordings.find(({ status }) => status === 'ready'));
  const { tracks } = await asHost('GET', `/recordings/${id}`);
  assert.deepEqual(new Set(tracks.map(({ participant_id: participant }) => participant)), new Set(ids));
  assert.deepEqual([await playInNewTab(ada, 'Ada'), await playInNewTab(fox, 'Fox')], [[], []]);
  assert.deepEqual([...ada.faults, ...fox.faults], []);
});
