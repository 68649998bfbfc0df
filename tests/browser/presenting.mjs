// A teacher on a desktop presents to a student on a phone: the start, notices, a shared screen, a whiteboard, breakout rooms and the end.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { endMeeting, eventually, hasShown, join, leave, signedIn, until, visit } from './lib/browser.mjs';
import { drawnScreen } from './lib/devices.mjs';
import { inspect } from './lib/inspect.mjs';
import { chooseFromMore, CHORDS, closePanel, isInCall, openPanel, pressShortcut, say } from './lib/panels.mjs';
import { picture, scaleFor } from './lib/pictures.mjs';
import { ask, post } from './lib/rest.mjs';
import { useCluster } from './lib/stage.mjs';
import { draw, shows } from './lib/whiteboards.mjs';

const PHONE = { viewport: { width: 390, height: 780 }, isPhone: true, scale: scaleFor(1) };
/** The height of Excalidraw's tools, at the top and at the bottom of a phone's whiteboard. */
const TOOLS_PX = 64;

const shared = useCluster(1);

const boxOf = (page, testid) => page.getByTestId(testid).boundingBox();

async function notices({ ada, bob, asHost }, pages) {
  const stages = () => Promise.all([ada, bob].map((page) => boxOf(page, 'stage')));
  const before = await stages();
  await asHost('POST', 'recordings/start', {});
  await asHost('POST', 'chat', { message: 'Good morning!' });
  await hasShown(bob, 'notices', 'Good morning!');
  const [question, title] = [await boxOf(bob, 'consent-question'), await bob.locator('h1').boundingBox()];
  await picture('notices', pages);
  assert.deepEqual(await stages(), before, 'the videos stay where they are');
  assert.ok(question.y > title.y + title.height && question.height < PHONE.viewport.height / 7, JSON.stringify(question));
  await bob.getByRole('button', { name: 'Details', exact: true }).tap();
  await bob.getByTestId('sharing-notice').waitFor();
  await openPanel(bob, 'chat');
  await say(bob, 'Hello');
  await picture('notices-and-panel', pages, { open: (page) => openPanel(page, 'chat') });
  await bob.getByTestId('consent-agree').tap();
  await ada.getByTestId('consent-agree').click();
  await Promise.all([ada, bob].map(closePanel));
}

async function moreMenu(_, pages) {
  for (const [device, page] of Object.entries(pages)) {
    await page.getByTestId('more').click();
    await page.getByTestId('devices').waitFor();
    // A phone has a row of reactions, which has no group.
    const entries = (await page.locator('[role=menu] .group [role^=menuitem]').count()) + Number(device === 'phone');
    assert.ok(entries <= 8, `${entries} entries on a ${device}`);
    await picture('more', { [device]: page });
    await page.getByTestId('more-view').press('ArrowRight');
    await page.getByTestId('audio-only').waitFor();
    await picture('more-view', { [device]: page });
    await page.keyboard.press('ArrowLeft');
    await page.getByTestId('devices').waitFor();
    await page.keyboard.press('Escape');
  }
}

const screenOf = (page) => page.locator('[data-testid=tile][data-source=screen]');

/** Waits until elements with this selector are visible, and none of them overlaps the shared screen. */
const isUncovered = (page, selector) =>
  eventually(`${selector} is beside the screen`, page, (selector) => {
    const screen = document.querySelector('[data-testid=tile][data-source=screen]').getBoundingClientRect();
    const boxes = [...document.querySelectorAll(selector)].map((one) => one.getBoundingClientRect()).filter(({ width, height }) => width * height > 0);
    const isApart = ({ left, right, top, bottom }) => right <= screen.left + 1 || left >= screen.right - 1 || bottom <= screen.top + 1 || top >= screen.bottom - 1;
    return boxes.length > 0 && boxes.every(isApart);
  }, selector);

async function sharedScreen({ ada, bob, asHost }, pages) {
  await pressShortcut(ada, CHORDS.screen);
  await Promise.all([ada, bob].map((page) => screenOf(page).waitFor()));
  await bob.getByTestId('notices').locator('.banner').waitFor({ state: 'detached' });
  const before = await screenOf(bob).boundingBox();
  await asHost('POST', 'chat', { message: 'See the second line' });
  await isUncovered(bob, '[data-testid=notices] .banner');
  assert.deepEqual(await screenOf(bob).boundingBox(), before, 'a brief notice leaves the screen where it is');

  const id = await bob.evaluate(() => window.plenary.debug().participant);
  await asHost('POST', 'participants/ask-to-unmute', { participant_ids: [id], source: 'screen' });
  await isUncovered(bob, '[data-testid=asked]');
  await isUncovered(ada, '[data-testid=sharing]');
  const toggleCaptions = () => Promise.all([ada, bob].map((page) => pressShortcut(page, 'l')));
  await toggleCaptions();
  await asHost('POST', 'captions', { captions: [{ text: 'The angles add up to 180 degrees.' }] });
  await Promise.all([ada, bob].map((page) => isUncovered(page, '[data-testid=caption-lines]')));
  await asHost('POST', 'reactions', { reaction: '👏' });
  await Promise.all([ada, bob].map((page) => isUncovered(page, '[data-testid=reactions] > *')));
  await picture('nothing-covers-the-screen', pages);
  await toggleCaptions();
  await bob.getByTestId('dismiss').tap();
  await ada.getByTestId('stop-sharing').click();
  await screenOf(bob).waitFor({ state: 'detached' });
}

/** Waits until the strokes on a page's whiteboard form this many shapes side by side, all of them clear of edges and tools. */
const seesShapes = (page, count, toolsPx = 0) =>
  eventually(`${count} whole shapes are in view`, page, ([expected, tools]) => {
    const canvas = document.querySelector('canvas.static');
    const { width, height } = canvas;
    const { data } = canvas.getContext('2d').getImageData(0, 0, width, height);
    const [columns, rows] = [new Set(), []];
    for (let at = 0; at < width * height; at++) {
      if (data[at * 4] > 230) continue;
      columns.add(at % width);
      rows.push(Math.floor(at / width));
    }
    const margin = Math.max(1, tools * devicePixelRatio);
    const isClear = !columns.has(0) && !columns.has(width - 1) && rows.every((row) => row >= margin && row < height - margin);
    return isClear && [...columns].filter((column) => !columns.has(column - 1)).length === expected;
  }, [count, toolsPx]);

async function scroll(page, down) {
  await page.getByTestId('whiteboard-editor').hover();
  await page.mouse.wheel(0, down);
}

async function whiteboard({ ada, bob, asHost }, pages) {
  await chooseFromMore(ada, 'whiteboards');
  await ada.getByTestId('new-whiteboard').click();
  await Promise.all([shows(ada, 'Ada', 0), shows(bob, 'Bob', 0)]);
  await draw(ada, [0.35, 0.3]);
  await draw(ada, [0.85, 0.8]);
  await seesShapes(bob, 2, TOOLS_PX);
  await bob.getByTestId('following').getByText('Following Ada').waitFor();
  await picture('whiteboard', pages);

  await scroll(ada, 2000);
  await seesShapes(bob, 0);
  await draw(ada, [0.5, 0.5]);
  await seesShapes(bob, 1, TOOLS_PX);

  await scroll(bob, 1000);
  await seesShapes(bob, 0);
  await scroll(ada, -2000);
  await seesShapes(ada, 2);
  await picture('looking-around', pages);
  await bob.getByTestId('follow').tap();
  await seesShapes(bob, 2, TOOLS_PX);

  // Both fit the drawing into a smaller tile.
  await Promise.all([openPanel(ada, 'chat'), bob.setViewportSize({ width: 320, height: 640 })]);
  await Promise.all([seesShapes(ada, 2), seesShapes(bob, 2, TOOLS_PX)]);
  await picture('whiteboard-smaller', pages);
  await bob.getByTestId('following').waitFor();
  await Promise.all([closePanel(ada), bob.setViewportSize(PHONE.viewport)]);

  const isShown = async () => (await asHost('GET', 'whiteboards')).whiteboards[0].shown === true;
  await bob.getByRole('button', { name: 'Close whiteboard', exact: true }).tap();
  await chooseFromMore(bob, 'whiteboards');
  assert.ok(await isShown(), 'a student closes it only for himself');
  await bob.getByRole('button', { name: 'Open Whiteboard' }).tap();
  await shows(bob, 'Bob', 3);
  await seesShapes(bob, 2, TOOLS_PX);
  await ada.getByRole('button', { name: 'Close whiteboard for everyone' }).click();
  await bob.getByTestId('whiteboard').waitFor({ state: 'detached' });
  await until('the recording loses the whiteboard', async () => !(await isShown()));
}

async function breakoutRooms({ ada, bob }, pages) {
  await chooseFromMore(ada, 'open-breakouts');
  await ada.getByTestId('create-rooms').click();
  await ada.getByTestId('open-rooms').click();
  await bob.getByTestId('ask-for-help').tap();
  await ada.getByTestId('help-request').waitFor();
  await ada.getByRole('button', { name: 'Close rooms' }).click();
  await bob.getByTestId('countdown').getByText(/Closes in (1:00|0:)/u).waitFor();
  await picture('closing-rooms', pages);
  await ada.getByRole('button', { name: 'Close now' }).click();
  await bob.getByTestId('breakout').waitFor({ state: 'detached' });
}

/** Back closes an open sheet first, and only then asks whether to leave the call. */
async function goBack({ bob }) {
  await openPanel(bob, 'chat');
  await bob.evaluate(() => history.back());
  await bob.getByTestId('panel-chat').waitFor({ state: 'detached' });
  const asked = bob.waitForEvent('dialog');
  await bob.evaluate(() => void setTimeout(() => history.back()));
  const question = await asked;
  assert.equal(question.type(), 'beforeunload');
  await question.dismiss();
  await isInCall(bob, 'Bob');
}

async function keepName({ bob, asHost }) {
  await asHost('PATCH', '', { attendee_permissions: { rename: false } });
  await leave(bob);
  await bob.getByTestId('rejoin').tap();
  await bob.getByText("The host doesn't allow changing names").waitFor();
  assert.deepEqual([await bob.getByTestId('name').inputValue(), await bob.getByTestId('name').isEditable()], ['Bob', false]);
  await picture('kept-name', { phone: bob });
  await bob.getByTestId('join').tap();
  await isInCall(bob, 'Bob');
}

test('a teacher starts a class early, presents a whiteboard and ends the rehearsal', { timeout: 240_000 }, async () => {
  const [{ origin }] = shared.cluster.nodes;
  const { token } = await post(origin, '/api/auth/guest', { name: 'Ada' });
  const planned = { meeting_name: 'Geometry', meeting_start_time: new Date(Date.now() + 86_400_000).toISOString(), guests_allowed: true };
  const { id } = await post(origin, '/api/meeting', planned, token);
  const asHost = (method, path, body) => ask(method, origin, `/api/meeting/${id}/${path}`.replace(/\/$/u, ''), { body, token });
  const bob = await visit(shared.browser, `${origin}/m/${id}`, PHONE);
  const ada = await visit(shared.browser, `${origin}/m/${id}`, { prepare: (page) => Promise.all([signedIn(token)(page), drawnScreen(page)]), scale: scaleFor(1) });
  const pages = { desktop: ada, phone: bob };
  const [video, button] = [await bob.getByTestId('preview').locator('video').boundingBox(), await boxOf(bob, 'mic')];
  assert.ok(button.y >= video.y + video.height, 'the buttons are below the face');
  await picture('preview', pages);

  await bob.getByTestId('name').fill('Bob');
  await bob.getByTestId('join').tap();
  await bob.getByTestId('waiting').waitFor();
  await ada.getByRole('button', { name: 'Start meeting' }).waitFor();
  await join(ada, 'Ada');
  await isInCall(bob, 'Bob');

  for (const part of [notices, moreMenu, sharedScreen, whiteboard, breakoutRooms, goBack, keepName]) await part({ ada, bob, asHost }, pages);
  assert.deepEqual(await inspect(ada, 'presenting'), []);

  await endMeeting(ada);
  await bob.getByRole('heading', { name: 'The meeting has ended.' }).waitFor();
  await picture('ended', { phone: bob });
  assert.equal((await asHost('GET', '')).status, 'scheduled');
  assert.deepEqual([...ada.faults, ...bob.faults], []);
});
