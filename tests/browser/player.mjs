// The player of one short recording with two speakers: in Firefox, under the rules of Safari, in a background tab, and without its codec.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { eventually, join, launch, newPage, signedIn, until, visit } from './lib/browser.mjs';
import { launchFirefox } from './lib/firefox.mjs';
import { inspect } from './lib/inspect.mjs';
import { pressShortcut } from './lib/panels.mjs';
import { startNode } from './lib/process.mjs';
import { ask, post } from './lib/rest.mjs';

/** Bob is recorded from then on: later than the player loads ahead. */
const BOB_SECONDS = 6;
const LENGTH_SECONDS = 11;

let node;
let browser;
/** The details of the recording, what its player gets, and the address of its page. */
let recording;
let layout;
let url;

before(async () => {
  [node, browser] = await Promise.all([startNode(''), launch()]);
  const path = `/api/meeting/${node.url.split('/').at(-1)}/recordings`;
  const read = (below = '') => ask('GET', node.origin, `${path}${below}`, { token: node.token });
  const lasts = (seconds) => until(`${seconds} s are recorded`, async () => (await read()).recordings[0]?.duration_seconds >= seconds);
  const viewport = { width: 640, height: 480 };
  const ada = await join(await visit(browser, node.url, { prepare: signedIn(node.token), viewport }), 'Ada');
  const bob = await join(await visit(browser, node.url, { viewport }), 'Bob');
  await pressShortcut(ada, 'o');
  await ada.getByTestId('start-recording').click();
  await lasts(BOB_SECONDS);
  await bob.getByTestId('consent-agree').click();
  await lasts(Math.max(LENGTH_SECONDS, (await read()).recordings[0].duration_seconds + LENGTH_SECONDS - BOB_SECONDS));
  await post(node.origin, `${path}/stop`, {}, node.token);
  await Promise.all([ada, bob].map((page) => page.context().close()));
  const { id } = await until('the combined video is ready', async () => (await read()).recordings.find(({ composition }) => composition.status === 'ready'));
  [recording, layout] = await Promise.all([read(`/${id}`), read(`/${id}/playback`)]);
  url = `${node.url}/recordings/${id}`;
});
after(async () => {
  await browser?.close();
  await node?.stop();
});

async function open(browser, prepare, address = url) {
  const page = await newPage(browser, { viewport: { width: 1280, height: 720 }, deviceScaleFactor: 0.5 });
  await signedIn(node.token)(page);
  await prepare?.(page);
  await page.goto(address);
  return page;
}

const isMedia = ({ pathname }) => /\/recordings\/.*\.(?:webm|mp4)$/u.test(pathname);

const plays = (page, what) =>
  eventually(`${what} plays`, page, () => {
    const video = document.querySelector('[data-testid=player] video.shown');
    return document.querySelector('[data-testid=player]')?.dataset.playing === 'true' && video?.videoWidth > 0 && video.currentTime > 0.5;
  });

async function close(page) {
  assert.equal(await page.evaluate(() => document.querySelector('[data-testid=failed]')?.textContent ?? null), null);
  assert.deepEqual(page.faults, []);
  await page.context().close();
}

/** In the page: as in WebKit on iOS, a file has no data before `play()`, and sound needs a click that has started the same element. */
function enforceSafariRules() {
  const { prototype } = HTMLMediaElement;
  const { play } = prototype;
  const readyState = Object.getOwnPropertyDescriptor(prototype, 'readyState').get;
  const [unlocked, started] = [new WeakSet(), new WeakMap()];
  window.refusals = 0;
  prototype.play = function () {
    if (window.event?.type === 'click' && window.event.isTrusted) unlocked.add(this);
    if (!unlocked.has(this) && !this.muted) {
      window.refusals += 1;
      return Promise.reject(new DOMException('no user gesture', 'NotAllowedError'));
    }
    started.set(this, this.src);
    return play.call(this);
  };
  Object.defineProperty(prototype, 'readyState', {
    get() {
      return Math.min(readyState.call(this), started.get(this) === this.src ? this.HAVE_ENOUGH_DATA : this.HAVE_METADATA);
    },
  });
}

/** In the page: it is hidden until `window.isHidden` is false, and `window.skipped` milliseconds pass without timers. */
function controlTab() {
  Object.assign(window, { isHidden: true, skipped: 0 });
  Object.defineProperties(document, { hidden: { get: () => window.isHidden }, visibilityState: { get: () => (window.isHidden ? 'hidden' : 'visible') } });
  for (const clock of [Date, performance]) {
    const now = clock.now.bind(clock);
    clock.now = () => now() + window.skipped;
  }
}

test('the player has the length that the list says, and nothing in it is cut off or covered', async () => {
  const page = await open(browser, undefined, `${node.url}/recordings`);
  const [length] = (await page.getByTestId('recording').locator('small').textContent()).trim().split(' · ');
  await page.getByTestId('recording').click();
  assert.equal((await page.getByTestId('time').textContent()).split(' / ')[1], length);
  const choice = await page.getByTestId('picture').evaluate((select) => {
    const width = select.offsetWidth;
    select.style.maxWidth = 'none';
    return { text: select.selectedOptions[0].text, isCut: select.offsetWidth > width };
  });
  assert.deepEqual(choice, { text: 'Automatic', isCut: false });
  // Without a camera, the name is in the middle.
  const [picture, button] = await Promise.all([page.locator('video').first().boundingBox(), page.getByTestId('start').boundingBox()]);
  assert.ok(button.y > picture.y + picture.height * 0.6 && button.x > picture.x + picture.width * 0.6, JSON.stringify({ picture, button }));
  await close(page);
});

test('under the rules of Safari, one click plays the sound and every camera', async () => {
  const page = await open(browser, (page) => page.addInitScript(enforceSafariRules));
  await page.getByTestId('start').click();
  await plays(page, 'the recording');
  for (const speaker of ['Ada', 'Bob']) {
    const { name } = recording.tracks.find((track) => track.participant_name === speaker && track.source === 'camera');
    await page.getByTestId('picture').selectOption(name);
    await eventually(`${speaker} is seen, and the sound plays`, page, (name) => {
      const media = [document.querySelector(`video.shown[data-medium="${name}"]`), document.querySelector('[data-testid=player] audio')];
      return media.every((one) => one?.paused === false && one.currentTime > 0.5);
    }, name);
  }
  assert.equal(await page.evaluate(() => window.refusals), 0);
  await close(page);
});

test('under the same rules, a browser without the codecs plays the combined video', async () => {
  const page = await open(browser, async (page) => {
    await page.addInitScript(enforceSafariRules);
    await page.addInitScript(() => void (HTMLMediaElement.prototype.canPlayType = (type) => (type.includes('webm') ? '' : 'maybe')));
  });
  await page.getByTestId('start').click();
  await plays(page, 'the combined video');
  assert.deepEqual(await page.locator('video.shown').evaluate(({ dataset, muted }) => [dataset.medium, muted, window.refusals]), ['recording.mp4', false, 0]);
  await close(page);
});

test('a browser that fails to decode a camera goes on with the combined video', async () => {
  const isClip = ({ pathname }) => layout.clips.some(({ name }) => pathname.endsWith(`/${name}`));
  const page = await open(browser, (page) => page.route(isClip, (route) => route.fulfill({ contentType: 'video/webm', body: 'no video' })));
  await page.getByTestId('start').click();
  await plays(page, 'the combined video');
  assert.equal(await page.locator('video.shown').getAttribute('data-medium'), 'recording.mp4');
  await close(page);
});

test('a recording that was opened in a background tab plays after its links have expired', async () => {
  const requested = [];
  let expired = [];
  const page = await open(browser, async (page) => {
    await page.addInitScript(controlTab);
    // Chrome loads no media in a tab that nobody has looked at.
    await page.route(isMedia, async (route) => {
      const link = route.request().url();
      requested.push(link);
      await until('the tab is shown', () => expired.length > 0);
      await (expired.includes(link) ? route.fulfill({ status: 401 }) : route.continue());
    });
  });
  await until('the media are requested', () => requested.length > 0);
  // The key of a link has the second in which it was issued.
  const second = Math.floor(Date.now() / 1000);
  await until('new links are different', () => Math.floor(Date.now() / 1000) > second);
  const old = [...requested];
  await page.evaluate(() => (window.skipped = 6 * 60_000));
  await until('the media are requested with a new link', () => requested.some((link) => !old.includes(link)));
  await page.evaluate(() => (window.isHidden = false));
  expired = old;
  await page.getByTestId('play').click();
  await plays(page, 'the recording');
  assert.match(await page.locator('video.shown').first().getAttribute('data-medium'), /clip-\d+/u);
  await close(page);
});

test('the player says that the server is busy, and plays once it has room for the download', async () => {
  let isFull = true;
  const refusal = { status: 503, headers: { 'retry-after': '1' }, json: { code: 'NODE_FULL' } };
  const page = await open(browser, (page) => page.route(isMedia, (route) => (isFull ? route.fulfill(refusal) : route.continue())));
  await page.getByTestId('play').click();
  await page.getByTestId('refused').waitFor();
  isFull = false;
  await plays(page, 'the recording');
  assert.match(await page.locator('video.shown').first().getAttribute('data-medium'), /clip-\d+/u);
  assert.equal(await page.getByTestId('refused').count(), 0);
  await close(page);
});

test('Firefox shows the picture', async (t) => {
  const firefox = await launchFirefox();
  t.after(() => firefox.close());
  const page = await open(firefox);
  await page.getByTestId('play').click();
  await plays(page, 'the recording');
  const { width, height } = await page.evaluate(() => document.querySelector('video.shown').getBoundingClientRect().toJSON());
  assert.ok(width > 600 && Math.abs(height - (width * 9) / 16) < 2, `${width}x${height}`);
  await close(page);
});

test('a link that only plays shows the thumbnail and the video, and gives no file', async (t) => {
  const hasPicture = (testid) => document.querySelector(`[data-testid=${testid}]`)?.naturalWidth === 640;
  const host = await open(browser, undefined, `${node.url}/recordings`);
  await eventually('the list has the thumbnail', host, hasPicture, 'thumbnail');
  const problems = await inspect(host, 'recordings-of-meeting');
  for (const testid of ['share-recording', 'audience-anyone']) await host.getByTestId(testid).click();
  await host.getByTestId('share-access').selectOption('play');
  await host.getByTestId('save-share').click();
  const link = await host.getByTestId('share-link').inputValue();
  problems.push(...(await inspect(host, 'share-play-only')));
  await close(host);

  const firefox = await launchFirefox();
  t.after(() => firefox.close());
  for (const one of [browser, firefox]) {
    const page = await newPage(one, { viewport: { width: 1280, height: 720 } });
    await page.goto(link);
    await eventually('the player has the poster', page, hasPicture, 'poster');
    if (one === browser) problems.push(...(await inspect(page, 'player-play-only')));
    await page.getByTestId('play').click();
    await plays(page, 'the recording');
    const offered = await page.evaluate(() => document.querySelectorAll('[data-testid=download], [data-testid=picture], [data-testid=poster]').length);
    assert.equal(offered, 0);
    if (one === browser) {
      const tab = await page.context().newPage();
      assert.equal((await tab.goto(await page.evaluate(() => document.querySelector('video.shown').src))).status(), 403);
    }
    await close(page);
  }
  assert.deepEqual(problems, []);
});
