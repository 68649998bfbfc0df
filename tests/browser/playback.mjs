// Recordings on three nodes without ffmpeg: students play a lecture at once and in sync, and find things in a series. A host cuts.
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readdirSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join as joinPath } from 'node:path';
import { test } from 'node:test';

import bbb from 'bigbluebutton-js';

import { eventually, join, moves, newPage, signedIn, until, visit } from './lib/browser.mjs';
import { launchFirefox } from './lib/firefox.mjs';
import { inspect } from './lib/inspect.mjs';
import { median } from './lib/numbers.mjs';
import { isInCall } from './lib/panels.mjs';
import { runCommand } from './lib/process.mjs';
import { ask, post } from './lib/rest.mjs';
import { offsetsOf, signalDevices, startSoundServer, watchSignals } from './lib/signals.mjs';
import { useCluster } from './lib/stage.mjs';
import { byId, click, says } from './lib/steps.mjs';
import { has } from './lib/stories.mjs';
import { assertIfIdle, reportDuration } from './lib/times.mjs';
import { drag, shows } from './lib/whiteboards.mjs';

const [SYNC_MS, SEEK_MS, READY_MS] = [80, 1000, 10_000];
/** Beside a slide or a screen, a camera comes from its small simulcast layer. */
const INSET_HEIGHT_MAX = 270;
/** The cameras' colours, and how `watchSignals` names them. */
const COLOURS = { Ada: '#ff0000', Bob: '#0000ff', Cleo: '#00ff00' };
const [RED, BLUE, GREEN, GREY] = ['100', '001', '010', '000'];
const DESKTOP = { viewport: { width: 1280, height: 720 }, deviceScaleFactor: 0.5 };
const PHONE = { viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true };

/** Leaves the nodes all programs but ffmpeg. */
function hideFfmpeg() {
  const folder = mkdtempSync(joinPath(tmpdir(), 'path-'));
  const taken = new Set(['ffmpeg']);
  for (const place of process.env.PATH.split(':').filter((place) => existsSync(place))) {
    for (const name of readdirSync(place)) if (!taken.has(name) && taken.add(name)) symlinkSync(joinPath(place, name), joinPath(folder, name));
  }
  process.env.PATH = folder;
}

hideFfmpeg();
const shared = useCluster(3);

const tokenOf = async (user, ...more) => (await runCommand('token', 'user', '--user', user, ...more, '--data-dir', shared.cluster.data(1))).trim();
const positionOf = (page) => page.evaluate(() => Number(document.querySelector('[data-testid=player]').dataset.position));
const playsBeyond = (page, ms) =>
  eventually(`the player plays beyond ${ms} ms`, page, (ms) => {
    const { playing, position } = document.querySelector('[data-testid=player]')?.dataset ?? {};
    return playing === 'true' && Number(position) > ms;
  }, ms);
const seek = (page, value) =>
  page.evaluate((value) => void Object.assign(document.querySelector('[data-testid=position]'), { value }).dispatchEvent(new Event('input', { bubbles: true })), value);
const showsSlide = (page, number) =>
  eventually(`slide ${number} is shown`, page, (number) => document.querySelector(`[data-testid=slide-picture][data-page="${number}"]`)?.naturalWidth > 0, number);

/** A host's requests to a meeting, at the node in `origin`. */
class Host {
  constructor(origin, meeting, token) {
    Object.assign(this, { origin, meeting, token });
  }

  ask(method, path, body) {
    return ask(method, this.origin, `/api/meeting/${this.meeting}/${path}`, { token: this.token, body });
  }

  async latest() {
    return (await this.ask('GET', 'recordings?compose=false')).recordings.at(-1);
  }

  /** Waits until this many more seconds are recorded. */
  async record(seconds) {
    const { duration_seconds: before } = await this.latest();
    await until(`${seconds} s are recorded`, async () => (await this.latest()).duration_seconds >= before + seconds);
  }

  ready() {
    return until('the recording is ready', async () => [await this.latest()].find(({ status }) => status === 'ready'));
  }

  /** Adds a deck with these texts, whose images `page` draws. Returns a function that shows a page of it. */
  async addDeck(page, texts) {
    const { id } = await this.ask('POST', 'whiteboards', { name: 'Slides', slides: true });
    for (const [index, text] of texts.entries()) {
      const url = await page.evaluate((text) => {
        const sheet = Object.assign(document.createElement('canvas'), { width: 640, height: 360 }).getContext('2d');
        Object.assign(sheet, { fillStyle: '#ffeeaa' }).fillRect(0, 0, 640, 360);
        Object.assign(sheet, { fillStyle: '#000000', font: '40px sans-serif' }).fillText(text.split('\n')[0], 40, 70);
        return sheet.canvas.toDataURL('image/webp');
      }, text);
      const [image, body] = [new Blob([Buffer.from(url.split(',')[1], 'base64')]), new FormData()];
      for (const [name, value] of Object.entries({ small: image, large: image, text })) body.set(name, value);
      const path = `/api/meeting/${this.meeting}/whiteboards/${id}/slides/${index + 1}?pages=${texts.length}&width=1600&height=900`;
      const response = await fetch(this.origin + path, { method: 'PUT', headers: { authorization: `Bearer ${this.token}` }, body });
      assert.ok(response.ok, await response.text());
    }
    return (number) => this.ask('PATCH', `whiteboards/${id}`, number === undefined ? { shown: false } : { shown: true, page: number });
  }
}

/** Holds five lectures of a series, and shares them. Only the third explains osmosis, on its second slide. */
async function holdSeries() {
  const { origin } = shared.cluster.nodes[0];
  const token = await tokenOf('ada');
  const schedule = { meeting_start_time: new Date().toISOString(), recurrence: { rrule: 'FREQ=WEEKLY', timezone: 'Europe/Berlin' } };
  const { id } = await post(origin, '/api/meeting', { meeting_name: 'Biology', meeting_type: 'recurring', ...schedule }, token);
  const host = new Host(origin, id, token);
  const recordings = [];
  for (const topic of ['Cells', 'Membranes', 'Transport', 'Enzymes', 'Energy']) {
    await host.ask('POST', 'start', {});
    const ada = await join(await visit(shared.browser, `${origin}/m/${id}`, { prepare: signedIn(token), viewport: { width: 640, height: 480 } }), 'Ada');
    const show = await host.addDeck(ada, [topic, ...(topic === 'Transport' ? ['Water\nOsmosis evens out <concentrations>', 'Pumps'] : [])]);
    await host.ask('POST', 'recordings/start', {});
    await host.ask('POST', 'recordings/consent', { consent: true });
    await show(1);
    await host.record(topic === 'Transport' ? 4 : 2);
    for (const page of topic === 'Transport' ? [2, 3] : []) {
      await show(page);
      await host.ask('POST', 'captions', { captions: [{ text: page === 2 ? 'This is called osmosis.' : 'Pumps need energy.' }] });
      await host.record(4);
    }
    await host.ask('POST', 'end', {});
    await ada.context().close();
    const { id: recording } = await host.ready();
    await host.ask('PUT', `recordings/${recording}/share`, { audience: 'organisation', expires_at: null, access: 'play' });
    recordings.push(recording);
  }
  return { host, third: recordings[2], list: `${origin}/m/${id}/recordings` };
}

async function open(token, url, options) {
  const page = await newPage(shared.browser, options);
  await signedIn(token)(page);
  await page.goto(url);
  return page;
}

async function close(page) {
  assert.deepEqual([await has(page, '[data-testid=failed], [data-testid=lacks-codec]'), page.faults], [false, []]);
  await page.context().close();
}

/** Presses Tab until an element has the focus. */
async function tabTo(page, id) {
  await byId(page, id).waitFor();
  for (let presses = 0; !(await has(page, `[data-testid=${id}]:focus`)); presses++) {
    assert.ok(presses < 40, `the keyboard does not reach ${id}`);
    await page.keyboard.press('Tab');
  }
}

const BY_TOUCH = { options: PHONE, use: (page, id) => byId(page, id).tap(), toggle: (page) => byId(page, 'play').tap() };
const BY_KEYBOARD = {
  options: DESKTOP,
  use: (page, id) => tabTo(page, id).then(() => page.keyboard.press('Enter')),
  toggle: (page) => page.keyboard.press('k'),
};

async function findAndGoOn({ host, third, list }, { options, use, toggle }) {
  const { slides } = await host.ask('GET', `recordings/${third}/playback`);
  const page = await open(await tokenOf('sam'), list, options);
  await eventually('five lectures are listed', page, () => document.querySelectorAll('[data-testid=recording]').length === 5);
  await use(page, 'search');
  await page.keyboard.type('osmosis');
  await says(page, 'match', 'Osmosis evens out <concentrations>');
  await says(page, 'match', 'This is called osmosis.');
  assert.equal(await page.getByTestId('found-recording').count(), 1);
  await use(page, 'match');
  await page.waitForURL(new RegExp(`/${third}\\?t=`, 'u'));
  await byId(page, 'player').waitFor();
  const found = await positionOf(page);
  assert.ok(Math.abs(found - slides[1].start_ms) < 2500, `the match is at ${found} ms, and the slide at ${slides[1].start_ms} ms`);

  await toggle(page);
  await showsSlide(page, 2);
  await says(page, 'recorded-slide', 'Osmosis evens out');
  await playsBeyond(page, found + 2000);
  await toggle(page);
  await byId(page, 'start').waitFor();
  const stopped = await positionOf(page);
  await page.reload();
  await byId(page, 'player').waitFor();
  const resumed = await positionOf(page);
  assert.ok(resumed <= stopped && resumed > stopped - 1100, `stopped at ${stopped} ms, and resumed at ${resumed} ms`);
  await toggle(page);
  await playsBeyond(page, stopped);
  await toggle(page);

  // Each slide is a chapter, and slides without drawings need no editor.
  await use(page, 'show-chapters');
  await page.getByTestId('chapters').scrollIntoViewIfNeeded();
  await eventually('the slides have pictures', page, () => [...document.querySelectorAll('[data-kind=slide] img')].filter(({ naturalWidth }) => naturalWidth > 0).length === 3);
  assert.deepEqual(await page.locator('[data-kind=slide] bdi').allTextContents(), ['Transport', 'Water', 'Pumps']);
  assert.deepEqual(await page.evaluate(() => performance.getEntriesByType('resource').filter(({ name, decodedBodySize }) => name.endsWith('.js') && decodedBodySize > 300_000).map(({ name }) => name)), []);
  await use(page, 'search');
  await page.keyboard.type('transport');
  await says(page, 'found-recording', 'In this recording');
  await use(page, 'match');
  await showsSlide(page, 1);
  await toggle(page);
  if (options === PHONE) assert.deepEqual(await inspect(page, 'player-search'), []);
  await close(page);
}

/** Waits until a student's player has these slides as chapters. */
async function studentGets(url, titles) {
  const page = await open(await tokenOf('sam'), url, DESKTOP);
  await click(page, 'show-chapters');
  await byId(page, 'chapter').waitFor();
  assert.deepEqual(await page.locator('[data-kind=slide] bdi').allTextContents(), titles);
  return page;
}

async function edit({ host, third, list }) {
  const url = `${list}/${third}`;
  const { slides: [, second, last] } = await host.ask('GET', `recordings/${third}/playback`);
  const ada = await open(host.token, url, DESKTOP);
  const hasCuts = (count) => eventually(`there are ${count} cuts`, ada, (count) => document.querySelectorAll('[data-testid=listed-cut]').length === count && document.querySelector('[data-testid=edit-saved]').textContent !== '', count);
  await click(ada, 'edit-recording');
  await byId(ada, 'recording-title').fill('Transport & <osmosis>');
  await ada.keyboard.press('Enter');
  await ada.getByRole('heading', { name: 'Transport & <osmosis>' }).waitFor();

  await seek(ada, 1500);
  await click(ada, 'cut-before');
  await hasCuts(1);
  for (const ms of [second.start_ms - 300, last.start_ms + 300]) {
    await seek(ada, ms);
    await BY_KEYBOARD.use(ada, 'cut-stretch');
  }
  await hasCuts(2);
  assert.deepEqual(await inspect(ada, 'player-editor'), []);

  const sam = await studentGets(url, ['Transport', 'Pumps']);
  await sam.getByRole('heading', { name: 'Transport & <osmosis>' }).waitFor();
  await says(sam, 'time', '0:00 /');
  assert.ok((await positionOf(sam)) >= 1400, 'the beginning is cut');
  await byId(sam, 'search').fill('concentrations');
  await byId(sam, 'no-matches').waitFor();
  await click(sam, 'play');
  await showsSlide(sam, 3);
  await close(sam);

  // The host can see what is cut, and bring it back.
  await seek(ada, second.start_ms + 1000);
  await says(ada, 'note', 'This part is cut');
  await click(ada, 'play-uncut');
  await showsSlide(ada, 2);
  await ada.getByTestId('undo-cut').last().click();
  await hasCuts(1);
  await close(await studentGets(url, ['Transport', 'Water', 'Pumps']));

  await click(ada, 'purge-cut');
  await click(ada, 'purge-cut-now');
  await says(ada, 'listed-cut', 'Deleted for good');
  await seek(ada, 0);
  await click(ada, 'play');
  await playsBeyond(ada, 2000);
  await close(ada);
}

test('a series of five lectures', { timeout: 600_000 }, async (t) => {
  const series = await holdSeries();
  await t.test('a student finds a term in the third on a phone, watches, reloads and goes on', () => findAndGoOn(series, BY_TOUCH));
  await t.test('and does the same by keyboard', () => findAndGoOn(series, BY_KEYBOARD));
  await t.test('a host gives it a title, cuts it, undoes a cut and deletes one', () => edit(series));
});

/** A learning platform opens a room, in which each person has a node of their own. */
async function openRoom() {
  const { nodes } = shared.cluster;
  const { key } = await post(nodes[0].origin, '/api/keys', { name: 'Moodle', application: 'moodle', platform: 'bigbluebutton', trust_user_ids: true }, await tokenOf('root', '--type', 'admin'));
  const platform = ({ origin }) => bbb.api(`${origin}/bigbluebutton/`, key);
  await bbb.http(platform(nodes[0]).administration.create('Optics', 'optics', { record: true, moderatorPW: 'teach', attendeePW: 'learn' }));
  const pages = [];
  for (const [index, [name, colour]] of Object.entries(COLOURS).entries()) {
    const link = platform(nodes[index]).administration.join(name, 'optics', index === 0 ? 'teach' : 'learn', { userID: name });
    const page = await visit(shared.browser, link, { prepare: (page) => page.addInitScript(signalDevices, colour), viewport: { width: 800, height: 600 } });
    await click(page, 'join');
    await isInCall(page, name);
    pages.push(page);
  }
  const meeting = /meeting_\w+/u.exec(pages[0].url())[0];
  const { token } = await pages[0].evaluate((meeting) => JSON.parse(sessionStorage.getItem(`plenary.link.${meeting}`)), meeting);
  return { platform, pages, host: new Host(nodes[0].origin, meeting, token) };
}

/** The nodes that have recorded a meeting. */
async function recorders({ meeting }) {
  const { nodes, log } = shared.cluster;
  const logs = await Promise.all(nodes.map(({ number }) => log(number)));
  return nodes.filter((_, index) => logs[index].split('\n').some((line) => line.includes('this node records a meeting') && line.includes(meeting)));
}

async function holdLecture({ pages, host }) {
  const { cluster } = shared;
  const [ada, bob, cleo] = pages;
  const speaks = (speaker) => Promise.all([ada, bob].map((page) => page.evaluate((on) => void (window.speaks = on), page === speaker)));
  const show = await host.addDeck(ada, ['Lenses', 'Mirrors']);
  await show(1);
  await click(ada, 'draw-on-slide');
  await byId(ada, 'drawing-tools').waitFor();
  await shows(ada, 'Ada', 0);
  await host.ask('POST', 'recordings/start', {});
  await host.ask('POST', 'recordings/consent', { consent: true });
  await Promise.all([click(bob, 'consent-agree'), click(cleo, 'consent-decline')]);
  await speaks(ada);
  await drag(ada, byId(ada, 'slide'), [0.5, 0.5]);
  await click(ada, 'stop-drawing');
  await host.record(5);
  await show(2);
  await speaks(bob);
  await host.record(6);

  await host.ask('POST', 'recordings/pause', {});
  await show();
  await click(ada, 'screen');
  await until('Bob sees the screen', () =>
    bob.evaluate(async () => {
      const { slotMid } = window.plenary.debug().tiles.find(({ source }) => source === 'screen') ?? {};
      return Boolean(slotMid) && [...(await window.plenary.pc.getStats()).values()].some(({ mid, framesDecoded }) => mid === slotMid && framesDecoded >= 10);
    }));
  await speaks(ada);
  await host.ask('POST', 'recordings/resume', {});
  // Cleo refuses, but isn't silent.
  await cleo.evaluate(() => void (window.speaks = true));
  await host.record(6);

  const [victim] = await recorders(host);
  const survivor = cluster.nodes.find((node) => node !== victim);
  await moves(pages[cluster.nodes.indexOf(victim)], 'the page on the recording node', () => cluster.kill(victim.number));
  await cluster.untilElected(survivor.number);
  host.origin = survivor.origin;
  await until('another node records', async () => (await recorders(host)).length > 1);
  await cluster.start(victim.number);
  await speaks(bob);
  await host.record(7);
  await click(ada, 'screen');
  await host.record(9);
}

/** Seeks, and returns the time in ms until the sound and all pictures play. */
const timedSeek = (page, value) =>
  page.evaluate(async (value) => {
    const [player, start] = [document.querySelector('[data-testid=player]'), performance.now()];
    Object.assign(player.querySelector('[data-testid=position]'), { value }).dispatchEvent(new Event('input', { bubbles: true }));
    const plays = () => [...player.querySelectorAll('audio, video.shown')].every(({ paused, seeking, readyState }) => !paused && !seeking && readyState > 2);
    do await new Promise((resolve) => setTimeout(resolve, 5));
    while (!(player.dataset.playing === 'true' && plays()) && performance.now() - start < 60_000);
    return performance.now() - start;
  }, value);

/** Plays on until three flashes of each of these colours have been shown, and compares them with the beeps. */
async function checkSync(t, page, what, colours) {
  await page.evaluate(() => void Object.assign(window.signals, { beeps: [], flashes: [] }));
  await eventually(`${what}: it flashes`, page, (colours) => {
    const { flashes } = window.signals;
    return document.querySelector('[data-testid=player] audio').ended || colours.every((colour) => flashes.filter(({ before, at }) => before === colour && at < performance.now() - 150).length >= 3);
  }, colours);
  const { flashes, beeps } = await page.evaluate(() => window.signals);
  for (const colour of colours) {
    const measured = flashes.filter(({ before }) => before === colour).slice(0, 3);
    assert.equal(measured.length, 3, `${what}: too few flashes of colour ${colour} in ${JSON.stringify(flashes)}`);
    const offsets = offsetsOf(measured, beeps);
    t.diagnostic(`${what}, colour ${colour}: the picture is ${offsets.join(', ')} ms after the sound`);
    assert.ok(measured.at(-1).tileHeight <= INSET_HEIGHT_MAX, `${what}: beside the stage, the camera has ${measured.at(-1).tileHeight} lines`);
    // On a busy machine, a single frame can be late at the camera or on the screen.
    assert.ok(Math.abs(median(offsets)) <= SYNC_MS, `${what}: ${offsets}`);
    assertIfIdle(offsets.every((offset) => Math.abs(offset) <= SYNC_MS), `${what}: ${offsets}`);
  }
}

const showsCamera = (page, place, height) =>
  eventually(`a camera of ${height} lines is shown as the ${place}`, page, ([place, height]) => document.querySelector(`video.shown.${place}[data-kind=camera]`)?.videoHeight === height, [place, height]);

async function watchLecture(t, page, { clips, scenes }) {
  const cameras = (name) => clips.filter((clip) => clip.source === 'camera' && scenes.some(({ speaker }) => speaker?.participant_id === clip.participant_id && speaker.participant_name === name));
  const [bobs, screen] = [cameras('Bob'), clips.find(({ source }) => source === 'screen')];
  const change = scenes.find(({ speaker, whiteboard }) => speaker?.participant_name === 'Bob' && whiteboard !== null).start_ms;
  await seek(page, change - 3500);
  await showsSlide(page, 1);
  await byId(page, 'recorded-whiteboard', '[data-elements="1"]').waitFor();
  const drawn = await page.evaluate(() => {
    const canvas = document.querySelector('[data-testid=recorded-whiteboard] canvas');
    const { data } = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height);
    const first = data.findIndex((value) => value > 0) >> 2;
    return [(first % canvas.width) / canvas.width, first / canvas.width / canvas.height];
  });
  assert.ok(drawn.every((share) => Math.abs(share - 0.5) < 0.05), `the stroke begins in the middle of the slide, not at ${drawn}`);

  await page.evaluate(watchSignals);
  await click(page, 'play');
  await checkSync(t, page, 'from the start', [RED]);
  await says(page, 'shown-name', 'Bob');
  await checkSync(t, page, 'after the change of speaker', [BLUE]);
  await Promise.all([showsSlide(page, 2), showsCamera(page, 'tile', 180)]);
  await eventually('the screen is shown', page, () => document.querySelector('video.shown[data-kind=screen]') !== null);
  await checkSync(t, page, 'after the pause', [RED, GREY]);
  await showsCamera(page, 'tile', 180);
  for (const [what, ms, colour] of [['after a seek beyond the lost node', bobs.at(-1).start_ms + 500, BLUE], ['after a seek back', screen.start_ms + 1000, GREY]]) {
    reportDuration(t, 'a seek', await timedSeek(page, ms), SEEK_MS);
    await checkSync(t, page, what, [colour]);
  }
  await seek(page, bobs.at(-1).start_ms + 200);
  await showsCamera(page, 'whole', 360);
  await seek(page, bobs[0].start_ms);
  await byId(page, 'speed').selectOption('1.5');
  await checkSync(t, page, 'at a higher speed', [BLUE]);
  assert.ok(!(await page.evaluate(() => window.signals.colours)).includes(GREEN), 'Cleo is never shown');
}

const showsVideo = (page) =>
  eventually('a camera plays', page, () => document.querySelector('[data-testid=player]').dataset.playing === 'true' && document.querySelector('video.shown')?.currentTime > 0.3);

test('a lecture plays at once and in sync, whatever happened in it', { timeout: 600_000 }, async (t) => {
  const room = await openRoom();
  const { host, platform, pages } = room;
  await holdLecture(room);
  const session = await pages[2].evaluate(() => ({ ...sessionStorage }));
  await host.ask('POST', 'end', {});
  const ended = performance.now();
  await Promise.all(pages.map((page) => page.context().close()));
  const { id } = await host.ready();
  const layout = await host.ask('GET', `recordings/${id}/playback`);
  reportDuration(t, 'from the end until it can be played', performance.now() - ended, READY_MS);
  t.diagnostic(`clips: ${layout.clips.map((clip) => `${clip.source} ${clip.start_ms}–${clip.end_ms}`).join(', ')}`);
  assert.deepEqual([...new Set(layout.scenes.flatMap(({ speaker }) => speaker?.participant_name ?? []))].sort(), ['Ada', 'Bob']);

  const { tracks } = await host.ask('GET', `recordings/${id}?compose=false`);
  assert.deepEqual(tracks.filter(({ source }) => source === 'camera').map(({ participant_name: name }) => name).sort(), ['Ada', 'Bob'], 'small copies of cameras are no tracks');

  await host.ask('PUT', `recordings/${id}/access`, { access: 'play' });
  const { url: ofShare } = await host.ask('PUT', `recordings/${id}/share`, { audience: 'anyone', expires_at: null, access: 'play' });
  const { recordings: [{ playback }] } = await bbb.http(platform(host).recording.getRecordings({ meetingID: 'optics' }));
  const ofPlatform = [playback.format].flat()[0].url;

  const firefox = await launchFirefox({ 'layout.frame_rate': 60 }, { env: await startSoundServer(t) });
  t.after(() => firefox.close());
  for (const [name, browser] of Object.entries({ Chromium: shared.browser, Firefox: firefox })) {
    await t.test(`from the recap in ${name}`, async (t) => {
      const page = await newPage(browser, DESKTOP);
      await page.goto(host.origin);
      await page.evaluate((session) => void Object.assign(sessionStorage, session), session);
      await page.goto(`${host.origin}/m/${host.meeting}/recap`);
      await click(page, 'recording');
      await byId(page, 'player').waitFor();
      await watchLecture(t, page, layout);
      await close(page);
    });
    await t.test(`from a shared link and a platform's link in ${name}`, async () => {
      for (const link of [ofShare, ofPlatform]) {
        const page = await newPage(browser, DESKTOP);
        await page.addInitScript(() => void (navigator.clipboard.writeText = async (text) => void (window.copied = text)));
        await page.goto(link);
        await click(page, 'play');
        await Promise.all([showsVideo(page), showsSlide(page, 1)]);
        await click(page, 'play');
        await seek(page, layout.slides[1].start_ms + 500);
        await click(page, 'copy-moment');
        const other = await newPage(browser, DESKTOP);
        await other.goto(await page.evaluate(() => window.copied));
        await showsSlide(other, 2);
        for (const one of [page, other]) await close(one);
      }
    });
  }
  assert.equal((await host.ask('GET', `recordings/${id}`)).files.some(({ name }) => name === 'recording.mp4'), false);
});
