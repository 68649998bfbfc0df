// What lecture.mjs and webinar.mjs have in common: a site with a signed-in host, and steps that work in Chromium and Firefox.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { energy, eventually, inbound, launch, moves, newPage, until } from './browser.mjs';
import { smallCamera } from './devices.mjs';
import { launchFirefox } from './firefox.mjs';
import { hall, rest, startNodes } from './hall.mjs';
import { inspect } from './inspect.mjs';
import { startMailServer } from './mailbox.mjs';
import { addInterface } from './network.mjs';
import { median, quantile, setting, sum } from './numbers.mjs';
import { isInCall, pressShortcut, PANEL_KEYS } from './panels.mjs';
import { chooseFile, pdfFile } from './pdf.mjs';
import { runCommand } from './process.mjs';
import { startProxy } from './proxy.mjs';
import { byId, click, find, keepDownloads, says, submit } from './steps.mjs';
import { CHECK_LIMITS } from './times.mjs';

/** The number of scripted people, and how many of them receive media. */
export const SIZE = setting('CROWD_SIZE', 120);
export const RECEIVERS = Math.min(50, Math.floor(SIZE / 2));
export const HOST = 'Tess Varga';

const BROWSERS = { Chromium: launch, Firefox: launchFirefox };
/** Mails need the site's URL before the nodes start. The port is free, since the test has its own network namespace. */
const MAIL_SITE_PORT = 8080;
const OPTIONS = ['Red', 'Green', 'Blue'];

/** In the page: `window.tapped` has the node of its session, the students that it was told of, and when slides were turned and shown. */
function tap() {
  const tapped = { node: undefined, names: [], limited: [], turns: [], pages: {} };
  window.tapped = tapped;
  const names = new Set();
  const scan = (text) => {
    for (const [, number] of text.matchAll(/Student (\d+)/gu)) if (!names.has(number) && names.add(number)) tapped.names.push(Number(number));
    if (text.includes('RATE_LIMIT_EXCEEDED')) tapped.limited.push(text);
  };
  window.WebSocket = class extends window.WebSocket {
    constructor(...args) {
      super(...args);
      this.addEventListener('message', ({ data }) => {
        if (data.includes('"type":"joined"')) tapped.node = JSON.parse(data).node;
        scan(data);
      });
    }
  };
  const { fetch } = window;
  window.fetch = async (...args) => {
    const response = await fetch(...args);
    if (response.headers.get('content-type')?.includes('json')) response.clone().text().then(scan, () => undefined);
    return response;
  };
  window.addEventListener('keydown', ({ key }) => key === 'PageDown' && tapped.turns.push(Date.now()), true);
  // Not animation frames, which Firefox throttles in the background.
  new MutationObserver(() => {
    const page = document.querySelector('[data-testid=slide]')?.dataset.page;
    if (page !== undefined) tapped.pages[page] ??= Date.now();
  }).observe(document, { subtree: true, attributeFilter: ['data-page'] });
}

export const tapped = (page) => page.evaluate(() => window.tapped);

/**
 * Starts nodes, a load balancer and a browser, in which the host signs up. The test never has the host's token, so it can act only
 * through the page. `prepare` is called for each page before it loads. With `sendsMail`, `site.mail` is the nodes' mail server.
 */
export async function startSite(t, launchBrowser, { prepare, sendsMail = false, ...context } = {}) {
  const mail = sendsMail ? await startMailServer() : undefined;
  const settings = mail ? [`http.url=http://127.0.0.1:${MAIL_SITE_PORT}`, `mail.smtp=${mail.url}`, 'mail.from=plenary@school.example'] : [];
  const [cluster, browser] = await Promise.all([startNodes(settings), launchBrowser()]);
  const proxy = await startProxy(cluster.nodes.map(({ origin }) => origin), mail && MAIL_SITE_PORT);
  const site = { cluster, browser, mail, pages: [] };
  t.after(async () => {
    await site.crowd?.close();
    await browser.close();
    proxy.stop();
    await mail?.close();
    await cluster.stop();
  });
  /** Opens a link in a browser of somebody else. */
  site.open = async (link, prepareOwn) => {
    const page = await newPage(browser, { reducedMotion: 'reduce', deviceScaleFactor: process.env.SCREENSHOTS ? 1 : 0.5, ...context });
    for (const step of [smallCamera, prepare, prepareOwn]) await step?.(page);
    const { pathname, hash } = new URL(link, proxy.origin);
    await page.goto(proxy.origin + pathname + hash);
    site.pages.push(page);
    return page;
  };
  site.sendCrowd = (options) => void (site.crowd = hall(cluster, site.meeting, { size: SIZE, receivers: RECEIVERS, ...options }));
  const { link } = JSON.parse(await runCommand('init', '--data-dir', cluster.data(1), '--json'));
  site.host = await site.open(link, (page) => page.addInitScript(keepDownloads));
  await submit(site.host, { name: HOST, email: 'tess@school.example', password: 'correct horse' });
  return site;
}

/** Declares a test for each browser. `play` gets the site, whose `look` inspects a page in Chromium. */
export function story(title, play, options = {}) {
  addInterface();
  for (const name of (process.env.BROWSERS ?? 'Chromium,Firefox').split(',')) {
    assert.ok(name in BROWSERS, `BROWSERS: expected Chromium or Firefox, not ${name}`);
    test(`${title} in ${name}`, { timeout: 900_000 + 200 * SIZE }, async (t) => {
      const site = await startSite(t, BROWSERS[name], { prepare: (page) => page.addInitScript(tap), ...options });
      const inspects = name === 'Chromium';
      const problems = [];
      site.look = async (page, view) => void (inspects && problems.push(...(await inspect(page, `${view}-${SIZE}`))));
      await play(site, t);
      // Firefox reports the connections of a page that it leaves as errors.
      assert.deepEqual([...problems, ...(inspects ? site.pages.flatMap(({ faults }) => faults) : [])], []);
    });
  }
}

/** Fails if a page has met a rate limit since it loaded, or if the crowd could not download a slide. */
export async function checkNoRefusals({ pages, crowd }) {
  for (const page of pages) assert.deepEqual((await tapped(page)).limited, []);
  assert.deepEqual((await crowd.observed()).failed_slides, {});
}

/** Schedules a meeting of this kind, and ends on its page. `edit` can change the form. Sets `site.meeting`. */
export async function schedule(site, kind, edit) {
  const { host } = site;
  await click(host, 'schedule');
  await byId(host, 'schedule-title').fill('Optics');
  await click(host, `kind-${kind}`);
  await edit?.();
  await click(host, 'schedule-save');
  await byId(host, 'details-join').waitFor();
  site.meeting = await host.evaluate(() => location.pathname.split('/').at(-2));
}

/** Adds a PDF on the meeting's page. Where times count, its pages are as large as those of real slides. */
export async function addSlides({ host }, pages) {
  await chooseFile(host, pdfFile(pages, { detailed: CHECK_LIMITS }));
  // Each wait has its own timeout.
  for (let count = pages % 10; count <= pages; count += 10) {
    await eventually(`${count} slides are ready`, host, (count) => document.querySelector('[data-testid=deck]')?.dataset.ready >= count, count);
  }
}

export const idOf = (page) => page.evaluate(() => window.plenary.debug().participant);

/** The host joins from the meeting's page. */
export async function joinAsHost({ host }) {
  await click(host, 'details-join');
  await click(host, 'join');
  await isInCall(host, 'the host');
}

export const has = (page, selector) => page.evaluate((selector) => document.querySelector(selector) !== null, selector);
export const isGone = (page, id) => eventually(`${id} is gone`, page, (id) => document.querySelector(`[data-testid=${id}]`) === null, id);

async function press(page, key) {
  await page.bringToFront();
  await pressShortcut(page, key);
}

/** Opens a panel, unless it is open. */
export async function showPanel(page, name) {
  if (!(await has(page, `[data-testid=panel-${name}]`))) await press(page, PANEL_KEYS[name]);
  await byId(page, `panel-${name}`).waitFor();
}

/** Chooses an entry of "More", or of its submenu for tools. */
export async function fromMore(page, name) {
  await click(page, 'more');
  await find(page, '[role=menu]').waitFor();
  if (!(await has(page, `[role=menu] [data-testid=${name}]`))) await click(page, 'more-tools');
  await click(page, name, '[role^=menuitem]');
}

/** Chooses an entry in the menu of a participant who is visible in the list of people. */
export async function personAction(page, id, action) {
  await click(page, 'panel-people', ` [data-participant=${id}] [data-testid=menu]`);
  await click(page, `action-${action}`);
}

/** Waits until the elements with this test id start with these numbers, in their texts or in an attribute. */
export const showsNumbers = (page, id, numbers, attribute = null) =>
  eventually(`${id} shows ${numbers.join(', ')}`, page, ([id, numbers, attribute]) => {
    const texts = [...document.querySelectorAll(`[data-testid=${id}]`)].map((one) => (attribute ? one.getAttribute(attribute) : one.textContent));
    return texts.map((text) => /\d+/u.exec(text.replaceAll(',', ''))?.[0]).join() === numbers.join();
  }, [id, numbers, attribute]);

/** Waits until the call's header counts this many people. */
export const countsPeople = (page, count) => showsNumbers(page, 'people', [count], 'aria-label');

/** Waits until the host is told that the whole crowd waits: one by name, and the number of the others. */
export const seesAllKnock = (host) => says(host, 'knocking', SIZE === 1 ? 'wants to join' : `and ${(SIZE - 1).toLocaleString('en')} other`);

export const hasMicrophone = (page, isOn) => byId(page, 'mic', `[aria-label^=${isOn ? 'Mute' : 'Unmute'}]`).waitFor();

export async function setMicrophone(page, isOn) {
  await hasMicrophone(page, !isOn);
  await click(page, 'mic');
  await hasMicrophone(page, isOn);
}

/** Waits until a page receives sound from a participant. Nobody else may speak, since Firefox's statistics don't name the slot. */
export async function hears(page, id) {
  await eventually(`an audio slot carries ${id}`, page, (id) => window.plenary.debug().slots.some(({ kind, participant }) => kind === 'audio' && participant === id), id);
  const before = energy(await inbound(page));
  await until(`${id} is audible`, async () => energy(await inbound(page)) >= before + 1e-4);
}

export async function startRecording(host) {
  await press(host, 'o');
  await click(host, 'start-recording');
  await byId(host, 'recording-indicator', '[data-state=active]').waitFor();
}

/** Waits until the drawing layer of the slide has, or lacks, visible strokes. */
export const showsStrokes = (page, expected) =>
  eventually(`the slide ${expected ? 'has' : 'has no'} strokes`, page, (expected) => {
    const canvas = document.querySelector('[data-testid=slides-tile] canvas.static');
    return canvas?.width > 0 && canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data.some((value) => value > 0) === expected;
  }, expected);

export const showsSlide = (page, number) => byId(page, 'slide', `[data-page="${number}"]`).waitFor();

export async function turn(host, key) {
  await host.bringToFront();
  await host.keyboard.press(key);
}

/** Turns from the first slide to the last. Prints how soon they showed, and returns the 95th percentiles for `reader`'s page and the crowd. */
export async function turnSlides({ host, crowd }, t, reader, last) {
  const everyoneHas = (page) => crowd.until(`the crowd has slide ${page}`, async () => (await crowd.observed()).pages[page]?.length === SIZE - RECEIVERS);
  await Promise.all([showsSlide(reader, 1), everyoneHas(1)]);
  // The first page is read for as long as the others, or nobody would have prefetched the second.
  if (CHECK_LIMITS) await sleep(Math.max(500, SIZE));
  for (let page = 2; page <= last; page++) {
    await turn(host, 'PageDown');
    // A node accepts ten turns a second. Measurements leave time for the downloads of one turn to end before the next.
    await Promise.all([showsSlide(reader, page), sleep(CHECK_LIMITS ? Math.max(500, SIZE) : 100)]);
  }
  await everyoneHas(last);
  const [{ turns }, { pages }, observed] = [await tapped(host), await tapped(reader), await crowd.observed()];
  const ofPage = turns.map((at, index) => pages[index + 2] - at);
  const ofCrowd = turns.flatMap((at, index) => (observed.pages[index + 2] ?? []).map((done) => done - at));
  const describe = (times) => `p50 ${median(times)} ms, p95 ${quantile(times, 0.95)} ms`;
  const kB = Math.round(observed.slide_bytes / sum(Object.values(observed.pages), ({ length }) => length) / 1000);
  t.diagnostic(`${turns.length} turns, until a page shows the slide: ${describe(ofPage)}`);
  t.diagnostic(`until the crowd has it (${kB} kB): ${describe(ofCrowd)}; ${ofCrowd.length} of ${turns.length * (SIZE - RECEIVERS)} downloads ended before the next turn`);
  return { pageMs: quantile(ofPage, 0.95), crowdMs: quantile(ofCrowd, 0.95) };
}

/** Fills in the form for a poll with three options. */
export async function writePoll(host) {
  await showPanel(host, 'activities');
  await click(host, 'tab-polls');
  await click(host, 'new-poll');
  await byId(host, 'poll-question').fill('Which light bends most?');
  await click(host, 'add-option');
  for (const [index, option] of OPTIONS.entries()) await byId(host, 'poll-option', `[aria-label="Option ${index + 1}"]`).fill(option);
}

/** The id of the poll or question that a page shows. */
export async function idOfCard(page, kind) {
  await byId(page, kind).waitFor();
  return page.evaluate((kind) => document.querySelector(`[data-testid=${kind}]`).getAttribute('aria-labelledby').slice(kind.length + 1), kind);
}

/** The requests with which the crowd votes for the options in turn. */
export const ballots = (poll) => OPTIONS.map((_, option) => rest('PUT', `polls/${poll}/vote`, { choices: [option] }));

/**
 * Runs a poll in which the crowd votes simultaneously, and these pages vote for the first option. Checks the count, and returns the time in ms
 * from the start of the poll until the host saw all votes.
 */
export async function runPoll({ host, crowd, look }, voters, view) {
  await writePoll(host);
  for (const page of voters) {
    await showPanel(page, 'activities');
    await click(page, 'tab-polls');
  }
  const started = performance.now();
  await click(host, 'save-poll');
  const voteInPages = async () => {
    for (const page of voters) {
      await click(page, 'vote', ' input');
      await click(page, 'submit-vote');
    }
  };
  await Promise.all([crowd.send(ballots(await idOfCard(host, 'poll'))), voteInPages()]);
  await showsNumbers(host, 'voters', [SIZE + voters.length]);
  const took = performance.now() - started;

  await click(host, 'close-poll');
  const votes = OPTIONS.map((_, option) => Math.ceil((SIZE - option) / OPTIONS.length) + (option === 0 ? voters.length : 0));
  for (const page of [host, ...voters]) {
    await byId(page, 'poll', '[data-status=closed]').waitFor();
    await showsNumbers(page, 'result', votes);
  }
  await look(host, view);
  for (const page of [host, ...voters]) await click(page, 'close-panel');
  return took;
}

/** Presents the meeting's slides. */
export async function present({ host, look }, view) {
  await fromMore(host, 'slides');
  await byId(host, 'present').waitFor();
  if (view !== undefined) await look(host, view);
  await click(host, 'present');
  await showsSlide(host, 1);
  await says(host, 'slide-text', 'Page 1');
}

/** Kills the node of a page's session, and waits until all pages and the whole crowd are on other nodes. */
export async function loseNode({ cluster, crowd, pages }, t, page) {
  const { node } = await tapped(page);
  const ids = await Promise.all(cluster.nodes.map(({ number }) => cluster.id(number)));
  const { nodes } = await crowd.report();
  const killed = performance.now();
  await moves(page, 'the page', () => cluster.kill(cluster.nodes[ids.indexOf(node)].number));
  await crowd.until('all are on other nodes', (now) => now.present === SIZE && !(node in now.nodes));
  t.diagnostic(`the ${nodes[node] ?? 0} of the crowd on the lost node were back within ${Math.round(performance.now() - killed)} ms`);
  for (const one of pages) {
    await eventually('the page is on another node', one, (lost) => window.tapped.node !== lost && window.plenary.debug().state === 'live', node);
  }
}
