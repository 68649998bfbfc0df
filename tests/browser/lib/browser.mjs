// Starts Chromium with fake devices, and controls the page of a participant.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

import { chromium } from 'playwright-core';

import { slowCamera, smallCamera } from './devices.mjs';
import { STORES_PICTURES } from './pictures.mjs';
import { watchBrowser } from './results.mjs';
import { CHECK_LIMITS } from './times.mjs';

/**
 * On a busy machine, Chromium scales cameras down, and no layer has the width that a test expects. This flag simulates a low load instead.
 * Its three numbers are the ms of real load, simulated overuse and simulated underuse; none may be 0. Bandwidth adaptation stays on.
 */
const NO_CPU_ADAPTATION = '--force-fieldtrials=WebRTC-ForceSimulatedOveruseIntervalMs/1-1-86400000/';
const FLAGS = [
  '--no-sandbox', '--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking',
  '--disable-component-update', '--disable-sync', '--use-fake-ui-for-media-stream',
  '--use-fake-device-for-media-stream=fps=30', '--autoplay-policy=no-user-gesture-required',
  // Pages in the background must continue to draw and decode.
  '--disable-renderer-backgrounding', '--disable-backgrounding-occluded-windows', '--disable-background-timer-throttling',
  // Without this, a namespace that only has loopback has no candidates.
  '--allow-loopback-in-peer-connection',
  // Where durations are checked, the machine is idle, so CPU adaptation stays on, as it is for users.
  ...(CHECK_LIMITS ? [] : [NO_CPU_ADAPTATION]),
];
/** Chromium reads only the last `--disable-features`, so this replaces the list of Playwright. */
const DISABLED_FEATURES = [
  // Each window would load two pages for its address bar, which take as much CPU time as the web client.
  'WebUIOmniboxPopup', 'WebUIOmniboxAimPopup',
  // These get in the way of Playwright.
  'AvoidCorsURLLoaderRestartOnRedirect', 'AvoidUnnecessaryBeforeUnloadCheckSync', 'DestroyProfileOnBrowserClose',
  'HttpsFirstBalancedModeAutoEnable', 'HttpsUpgrades', 'PaintHolding', 'SuppressFullscreenFromUnfocusedView',
  'ThirdPartyStoragePartitioning',
  // These contact other hosts.
  'AimEnabled', 'LensOverlay', 'MediaRouter', 'NetworkTimeServiceQuerying', 'OptimizationHints', 'PreconnectToSearch',
];
/** The timeout of every condition. How long something should take is measured separately (`times.mjs`). */
const WITHIN_MS = 60_000;

export const CHROMIUM = process.env.CHROMIUM ?? '/usr/bin/chromium';

/** Starts a browser; `args` are added to the arguments that all tests need, and `disabled` to the features that are off. `options` are Playwright's. */
export async function launch(args = [], disabled = [], executablePath = CHROMIUM, options = {}) {
  const features = `--disable-features=${[...DISABLED_FEATURES, ...disabled]}`;
  const browser = await chromium.launch({ executablePath, args: [...FLAGS, features, ...args], timeout: WITHIN_MS, ...options });
  watchBrowser('chromium', () => browser.contexts().flatMap((context) => context.pages()));
  return browser;
}

/** Firefox reports a WebSocket that ends before it has opened like an exception. Chromium only logs it. */
const CLOSED_WHILE_CONNECTING = /^(?:Firefox can’t establish a connection to the server at|The connection to) wss?:\S+(?: was interrupted while the page was loading\.)?$/u;

/** Opens an empty page in a context of its own, with these options of `newContext`. `faults` collects the errors of its scripts. */
export async function newPage(browser, options) {
  const context = await browser.newContext(options);
  context.setDefaultTimeout(WITHIN_MS);
  const page = await context.newPage();
  page.faults = [];
  page.on('pageerror', (error) => CLOSED_WHILE_CONNECTING.test(error.message) || page.faults.push(String(error)));
  // The participant of a closed tab would stay as reconnecting, and show up in the next test.
  const close = context.close.bind(context);
  context.close = () => hangUp(page).then(() => close());
  return page;
}

/** Ends the web client's call without a click, as the back/forward cache does. The page may be closed or unresponsive. */
function hangUp(page) {
  const hidden = page.evaluate(() => void (window.plenary && window.dispatchEvent(new window.PageTransitionEvent('pagehide', { persisted: true }))));
  return Promise.race([hidden.catch(() => undefined), sleep(5000, undefined, { ref: false })]);
}

/** Waits until `condition` holds in the page. */
export async function eventually(what, page, condition, argument) {
  // A promise would always count as true.
  assert.notEqual(condition.constructor.name, 'AsyncFunction', `the condition must not be async: ${what}`);
  await page.waitForFunction(condition, argument, { timeout: WITHIN_MS, polling: 50 }).catch(async () => {
    const debug = await page.evaluate(() => window.plenary?.debug()).catch(() => undefined);
    assert.fail(`not in ${WITHIN_MS} ms: ${what}\n${JSON.stringify(debug, undefined, 1)}`);
  });
}

/** Waits until `look` returns something. */
export async function until(what, look, withinMs = WITHIN_MS) {
  const deadline = Date.now() + withinMs;
  for (;;) {
    const found = await look();
    if (found !== undefined && found !== false) return found;
    assert.ok(Date.now() < deadline, `not in ${withinMs} ms: ${what}`);
    await sleep(100);
  }
}

/** For `prepare` of `visit`: signs in with a user token. */
export const signedIn = (token) => (page) => page.addInitScript((mine) => sessionStorage.setItem('plenary.user', mine), token);

/** For `prepare` of `visit`: adds `window.cut()`, which closes the page's connections to nodes, as if the network had failed. */
export const cuttable = (page) =>
  page.addInitScript(() => {
    const sockets = [];
    window.cut = () => sockets.splice(0).forEach((socket) => socket.close());
    window.WebSocket = class extends window.WebSocket {
      constructor(...args) {
        super(...args);
        sockets.push(this);
      }
    };
  });

/** For `prepare` of `visit`: the node refuses to connect media during the preview, as one of an older version does. */
export const unprepared = (page) =>
  page.addInitScript(() => {
    const { send } = WebSocket.prototype;
    WebSocket.prototype.send = function (text) {
      send.call(this, text.replace('"type":"prepare"', '"type":"unknown"'));
    };
  });

/**
 * Opens the pre-join screen of a meeting, with camera and microphone unless `devices` is false. `prepare` is called
 * before the page loads. A phone has a touch screen.
 *
 * Most tests need no more of a video than that it arrives, and pages that send and draw large ones keep the processor so busy that
 * nothing else gets on. So cameras have few frames, and are small unless the page has a `scale`; with less than 1, it has fewer pixels,
 * and therefore receives smaller videos. Videos are decoded, but they and animations are only drawn with `drawsVideos`. Where durations
 * are checked or pictures are stored, all of that is as for people.
 */
export async function visit(browser, url, { prepare, devices = true, viewport = { width: 1280, height: 720 }, scale, drawsVideos = false, isPhone = false, waitUntil = 'load' } = {}) {
  const isAsForPeople = CHECK_LIMITS || STORES_PICTURES;
  const drawsAll = isAsForPeople || drawsVideos;
  const reducedMotion = drawsAll ? 'no-preference' : 'reduce';
  const page = await newPage(browser, { viewport, deviceScaleFactor: scale ?? 0.5, isMobile: isPhone, hasTouch: isPhone, reducedMotion });
  await page.addInitScript(recordNotices);
  if (!isAsForPeople) await (scale === undefined ? smallCamera : slowCamera)(page);
  if (!drawsAll) await page.addInitScript(hideVideos);
  await prepare?.(page);
  if (!devices) {
    await page.addInitScript(() => {
      navigator.mediaDevices.getUserMedia = () => Promise.reject(new DOMException('none here', 'NotFoundError'));
    });
  }
  await page.goto(url, { waitUntil });
  if (devices) await page.locator('[data-testid=meter]').waitFor();
  else await eventually('the page offers to listen', page, () => document.querySelector('form')?.textContent.includes('You can watch and listen'));
  return page;
}

/** In the page: videos take no part in drawing. Whether they are in view, which the page observes, does not change. */
function hideVideos() {
  const style = new CSSStyleSheet();
  style.replaceSync('video { opacity: 0 !important; }');
  document.adoptedStyleSheets = [...document.adoptedStyleSheets, style];
}

/** In the page: remembers what appears in live regions, since notices disappear after a few seconds. */
function recordNotices() {
  window.shownNotices = [];
  new MutationObserver((changes) => {
    const regions = new Set(changes.map(({ target }) => (target.closest ? target : target.parentElement)?.closest('[role=status][data-testid], [data-testid=notices]')));
    for (const region of regions) if (region) window.shownNotices.push({ region: region.dataset.testid, text: region.textContent });
  }).observe(document, { subtree: true, childList: true, characterData: true });
}

/** Waits until a live region has shown these words at some time. */
export function hasShown(page, region, words) {
  return eventually(`${region} has shown "${words}"`, page, (expected) => {
    return window.shownNotices.some((notice) => notice.region === expected.region && notice.text.includes(expected.words));
  }, { region, words });
}

/** Completes the pre-join screen; returns when the page is in the call. */
export async function join(page, name) {
  await page.getByTestId('name').fill(name);
  // As for people, who take their time. Otherwise chance would decide which connection the call uses.
  await eventually(`the page of ${name} has prepared the join`, page, () => performance.getEntriesByName('plenary:prepared').length > 0);
  await page.getByTestId('join').click();
  await eventually(`${name} is in the call`, page, () => window.plenary?.debug().state === 'live');
  return page;
}

/** Reloads a page that is in a call; returns when it has rejoined. */
export async function reload(page, name) {
  await page.reload();
  await eventually(`${name} is back in the call`, page, () => window.plenary?.debug().state === 'live');
  return page;
}

/** Lets something end the connection of a page, and waits until the call continues with another one. */
export async function moves(page, who, fail) {
  await page.evaluate(() => void (window.before = window.plenary.pc));
  await fail();
  await eventually(`${who} continues with another connection`, page, () => {
    const { pc, debug } = window.plenary;
    return pc !== undefined && pc !== window.before && pc.connectionState === 'connected' && debug().state === 'live';
  });
}

/** Leaves the call. Hosts have a menu, in which they click `choice`. */
export async function leave(page, choice = 'leave-now') {
  await page.getByTestId('leave').click();
  if (await page.evaluate(() => document.querySelector('[data-testid=leave-now]') !== null)) await page.getByTestId(choice).click();
  await eventually('the call is over', page, () => document.querySelector('[data-testid=call]') === null);
}

export const endMeeting = (page) => leave(page, 'end-meeting');

/** Statistics of the received media: one entry for each m-line that ever had packets. */
export function inbound(page) {
  return page.evaluate(async () => {
    const report = await window.plenary.pc.getStats();
    const kept = [
      'kind', 'mid', 'ssrc', 'bytesReceived', 'packetsReceived', 'packetsLost', 'packetsDiscarded', 'framesDecoded', 'keyFramesDecoded', 'frameWidth', 'frameHeight',
      'freezeCount', 'totalFreezesDuration', 'totalAudioEnergy', 'totalSamplesReceived', 'concealedSamples', 'nackCount',
      'pliCount', 'estimatedPlayoutTimestamp', 'jitterBufferDelay', 'jitterBufferEmittedCount', 'timestamp',
    ];
    return [...report.values()]
      .filter((entry) => entry.type === 'inbound-rtp')
      .map((entry) => Object.fromEntries(kept.map((key) => [key, entry[key]])));
  });
}

export const decoded = (entries) => entries.filter(({ kind }) => kind === 'video').reduce((sum, e) => sum + (e.framesDecoded ?? 0), 0);
export const energy = (entries) => entries.filter(({ kind }) => kind === 'audio').reduce((sum, e) => sum + (e.totalAudioEnergy ?? 0), 0);

/** Waits until the page has decoded `frames` more video frames and received audio that is not silent. */
export async function receivesMedia(page, who, frames = 30, within = WITHIN_MS) {
  let before = await inbound(page);
  const ends = performance.now() + within;
  for (;;) {
    const now = await inbound(page);
    // A page whose node is slow to answer continues on another one, where the counters start at zero.
    if (decoded(now) < decoded(before)) before = now;
    if (decoded(now) >= decoded(before) + frames && energy(now) >= energy(before) + 1e-4) return;
    assert.ok(performance.now() < ends, `not in ${within} ms: ${who} receives the media of others\n${JSON.stringify(now, undefined, 1)}`);
    // Statistics take much CPU time. Two small cameras send 30 frames per second.
    const missing = decoded(before) + frames - decoded(now);
    await new Promise((resolve) => setTimeout(resolve, Math.max(50, (missing * 1000) / 30)));
  }
}

/** Waits until the page decodes new frames of this many videos. Returns their statistics. */
export async function receivesVideos(page, who, count) {
  const ends = performance.now() + WITHIN_MS;
  const before = new Map((await inbound(page)).map(({ ssrc, framesDecoded }) => [ssrc, framesDecoded]));
  for (;;) {
    await sleep(200);
    const videos = (await inbound(page)).filter(({ ssrc, framesDecoded }) => framesDecoded > (before.get(ssrc) ?? 0));
    if (videos.length === count) return videos;
    assert.ok(performance.now() < ends, `not in ${WITHIN_MS} ms: ${who} receives ${count} videos\n${JSON.stringify(videos, undefined, 1)}`);
  }
}

/** The time in ms until `page` shows a video with this width. */
export async function showsWidth(page, width) {
  const from = performance.now();
  await eventually(`a ${width} px wide video`, page, (width) => {
    const shown = window.plenary.debug().slots.filter(({ kind, shown }) => kind === 'video' && shown !== null);
    return shown.some(({ mid }) => document.querySelector(`video[data-slot-mid="${mid}"]`).videoWidth === width);
  }, width).catch(async (error) => {
    const pages = page.context().browser().contexts().flatMap((context) => context.pages());
    const describe = async (one, index) => {
      const streams = await Promise.race([videoStreams(one).catch(String), sleep(5000, 'no answer', { ref: false })]);
      return `page ${index + 1}${one === page ? ', which waited' : ''}: ${JSON.stringify(streams)}`;
    };
    assert.fail([error.message, ...(await Promise.all(pages.map(describe)))].join('\n'));
  });
  return performance.now() - from;
}

/** The videos that a page sends and receives. They tell whether a wrong size comes from the publisher or from a node. */
export function videoStreams(page) {
  return page.evaluate(async () => {
    const report = (await window.plenary?.pc?.getStats()) ?? [];
    const fields = ['type', 'mid', 'rid', 'active', 'frameWidth', 'framesPerSecond', 'qualityLimitationReason', 'targetBitrate', 'pliCount'];
    const videos = [...report.values()].filter(({ kind, type }) => kind === 'video' && ['inbound-rtp', 'outbound-rtp'].includes(type));
    return videos.map((video) => Object.fromEntries(fields.map((field) => [field, video[field]])));
  });
}

/** The time in ms from the click on Join to the first decoded frame of another participant. */
export async function clickToFrame(page) {
  await eventually('the first remote frame', page, () => performance.getEntriesByName('plenary:first-remote-frame').length > 0);
  return page.evaluate(() => {
    const [click] = performance.getEntriesByName('plenary:click-join');
    const [frame] = performance.getEntriesByName('plenary:first-remote-frame');
    return frame.startTime - click.startTime;
  });
}
