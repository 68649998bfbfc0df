// A workshop: five people on three nodes share files, draw on whiteboards and on a screen, and work in breakout rooms. Ada is the host;
// Eve has a phone.
//
//     SCREENSHOTS=FOLDER tests/browser/run workshop.mjs      also stores a screenshot of each step, to be looked at
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';

import { eventually, hasShown, join, signedIn, visit } from './lib/browser.mjs';
import { drawnScreen } from './lib/devices.mjs';
import { CHORDS, closePanel, openPanel, panelAction, pressShortcut, say } from './lib/panels.mjs';
import { scaleFor, screenshot } from './lib/pictures.mjs';
import { post } from './lib/rest.mjs';
import { useCluster } from './lib/stage.mjs';
import { areEqual, drag, draw, shows } from './lib/whiteboards.mjs';

const DESKTOP = { viewport: { width: 1280, height: 800 }, scale: scaleFor(1), devices: false };
const PHONE = { viewport: { width: 390, height: 844 }, scale: scaleFor(2), devices: false, isPhone: true };

const shared = useCluster(3);

/** Remembers each text that a page paints on a canvas: what people write there, and the names beside their pointers. */
const recordsTexts = (page) =>
  page.addInitScript(() => {
    const { fillText } = CanvasRenderingContext2D.prototype;
    window.painted = new Set();
    CanvasRenderingContext2D.prototype.fillText = function (text, ...place) {
      window.painted.add(text);
      return fillText.call(this, text, ...place);
    };
  });

/** Waits until a page has painted all of these texts. */
const hasPainted = (page, who, texts) => eventually(`${who} sees ${texts.join(' and ')} on a canvas`, page, (expected) => expected.every((text) => window.painted.has(text)), texts);

/** Five people join: Ada on the first node, Bob and Dan on the second one, Cleo and Eve on the third. */
async function begin() {
  const { browser, cluster } = shared;
  const [{ origin }] = cluster.nodes;
  const { token } = await post(origin, '/api/auth/guest', { name: 'Ada' });
  const { id } = await post(origin, '/api/meeting', { meeting_name: 'Workshop', meeting_type: 'instant', guests_allowed: true }, token);
  const open = async (node, name, options, more = () => undefined) => {
    const prepare = async (page) => {
      await recordsTexts(page);
      await more(page);
    };
    return join(await visit(browser, `${cluster.nodes[node].origin}/m/${id}`, { ...options, prepare }), name);
  };
  const ada = await open(0, 'Ada', DESKTOP, signedIn(token));
  const [bob, cleo, dan, eve] = await Promise.all([open(1, 'Bob', DESKTOP), open(2, 'Cleo', DESKTOP, drawnScreen), open(1, 'Dan', DESKTOP), open(2, 'Eve', PHONE)]);
  return { ada, bob, cleo, dan, eve };
}

/** A picture with a title, as PNG. */
async function paint(page, title) {
  const url = await page.evaluate((text) => {
    const canvas = Object.assign(document.createElement('canvas'), { width: 640, height: 360 });
    const sheet = canvas.getContext('2d');
    sheet.fillStyle = '#2f9e44';
    sheet.fillRect(0, 0, 640, 360);
    sheet.fillStyle = '#fff';
    sheet.font = '60px sans-serif';
    sheet.fillText(text, 60, 200);
    return canvas.toDataURL('image/png');
  }, title);
  return Buffer.from(url.split(',')[1], 'base64');
}

/** Does something that saves a file, and returns its name and content. */
async function download(page, press) {
  const [file] = await Promise.all([page.waitForEvent('download'), press()]);
  return { name: file.suggestedFilename(), content: await readFile(await file.path()) };
}

async function files({ ada, bob, cleo, eve }) {
  const messageIn = (page, text) => page.getByTestId('message').filter({ hasText: text });
  const [agenda, notes] = ['10:00 Ideas\n10:30 Groups\n', 'We liked the second idea.'];
  await Promise.all([ada, bob, cleo, eve].map((page) => openPanel(page, 'chat')));
  await ada.getByTestId('choose-files').setInputFiles([
    { name: 'plan.png', mimeType: 'image/png', buffer: await paint(ada, 'The plan') },
    { name: 'agenda.txt', mimeType: 'text/plain', buffer: Buffer.from(agenda) },
    { name: 'old agenda.txt', mimeType: 'text/plain', buffer: Buffer.from('9:00 Coffee') },
  ]);
  await eventually('the files are uploaded', ada, () => document.querySelectorAll('[data-testid=uploaded]').length === 3);
  await screenshot('files-attached', { ada });
  await say(ada, 'This is what we do today');

  for (const [who, page] of Object.entries({ Bob: bob, Eve: eve })) {
    await eventually(`${who} sees the picture`, page, () => document.querySelector('[data-testid=picture] img')?.naturalWidth === 640);
  }
  await screenshot('files', { bob, eve });
  await bob.getByTestId('picture').click();
  await bob.getByTestId('picture-dialog').getByRole('img', { name: 'plan.png' }).waitFor();
  await screenshot('picture', { bob });
  await bob.getByTestId('close-picture').click();
  const saved = await download(eve, () => eve.getByRole('button', { name: 'Save agenda.txt' }).click());
  assert.deepEqual([saved.name, saved.content.toString()], ['agenda.txt', agenda]);

  await cleo.getByTestId('choose-files').setInputFiles({ name: 'notes.txt', mimeType: 'text/plain', buffer: Buffer.from(notes) });
  await cleo.getByTestId('uploaded').waitFor();
  await cleo.getByTestId('send').click();
  const answer = await download(ada, () => ada.getByRole('button', { name: 'Save notes.txt' }).click());
  assert.equal(answer.content.toString(), notes);

  await messageIn(ada, 'old agenda.txt').getByRole('button', { name: 'Delete old agenda.txt' }).click();
  await ada.getByTestId('confirm-delete-file').click();
  for (const page of [ada, bob, eve]) await page.getByText('old agenda.txt').waitFor({ state: 'detached' });
  await messageIn(bob, 'agenda.txt').waitFor();
  await screenshot('file-deleted', { bob });
  for (const page of [ada, bob, cleo, eve]) await closePanel(page);
}

/** The whiteboard that somebody sees has this name. */
const seesBoard = (page, name) => page.getByTestId('whiteboard').getByRole('heading', { name, exact: true }).waitFor();

async function newWhiteboard(page) {
  await pressShortcut(page, 'd');
  await page.getByTestId('new-whiteboard').click();
}

async function whiteboards(people) {
  const { ada, bob, cleo, dan, eve } = people;
  await newWhiteboard(ada);
  for (const [who, page] of Object.entries(people)) {
    await seesBoard(page, 'Whiteboard');
    await shows(page, who, 0);
  }
  // All at once, each in another place.
  await Promise.all([draw(bob, [0.35, 0.3]), draw(cleo, [0.35, 0.5]), draw(dan, [0.35, 0.7]), draw(eve, [0.4, 0.4])]);
  await areEqual(people, 4);
  await hasPainted(ada, 'Ada', ['Bob', 'Cleo', 'Dan', 'Eve'].map((name) => `${name} (Guest)`));
  const editor = ada.getByTestId('whiteboard-editor');
  const { x, y, width, height } = await editor.boundingBox();
  await ada.mouse.click(x + width * 0.5, y + height * 0.3);
  await ada.keyboard.press('t');
  await ada.mouse.click(x + width * 0.5, y + height * 0.3);
  await ada.keyboard.type('Ideas');
  await ada.keyboard.press('Escape');
  await areEqual(people, 5);
  await hasPainted(bob, 'Bob', ['Ideas']);
  await screenshot('whiteboard', people);
}

/** Somebody draws on a shared screen, while a whiteboard is open. */
async function screen(people) {
  const { ada, bob, cleo, eve } = people;
  const isEnlarged = () => ada.locator('.reset-zoom-button').getByText('110%').waitFor();
  await ada.locator('.zoom-in-button').click();
  await isEnlarged();
  await pressShortcut(cleo, CHORDS.screen);
  await cleo.getByTestId('sharing').waitFor();
  await bob.getByTestId('draw-on-screen').click();
  await bob.getByTestId('drawing-tools').waitFor();
  await bob.getByTestId('tool-rectangle').click();
  await eventually('the editor is ready', bob, () => document.querySelector('[data-testid=annotation] canvas') !== null);
  await drag(bob, bob.getByTestId('annotation'), [0.3, 0.3]);
  const isRed = () => {
    const canvas = document.querySelector('[data-testid=annotation] canvas.static');
    if (!canvas?.width) return false;
    const { data } = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height);
    return data.some((value, at) => at % 4 === 0 && value > 200 && data[at + 1] < 90 && data[at + 3] > 200);
  };
  for (const [who, page] of Object.entries({ Ada: ada, Bob: bob, Cleo: cleo })) await eventually(`${who} sees a red line on the screen`, page, isRed);
  // Both share the screen of a phone.
  await eventually('the tools of the whiteboard fit into its tile, and nothing covers them', eve, () => {
    const board = document.querySelector('[data-testid=whiteboard]');
    const { left, right } = board.getBoundingClientRect();
    const tools = [...board.querySelectorAll('.App-toolbar--mobile label')].map((tool) => tool.getBoundingClientRect()).filter(({ width }) => width > 0);
    const isVisible = (tool) => tool.left >= left && tool.right <= right && document.elementFromPoint(tool.left + tool.width / 2, tool.top + tool.height / 2)?.closest('.App-toolbar--mobile');
    return tools.length > 0 && tools.every(isVisible);
  });
  await screenshot('drawing-on-screen', people);
  await bob.getByTestId('undo-drawing').click();
  await eventually('the line is gone', bob, `!(${isRed})()`);
  await bob.getByTestId('stop-drawing').click();
  await bob.getByTestId('drawing-tools').waitFor({ state: 'detached' });
  await cleo.getByTestId('stop-sharing').click();
  await ada.getByTestId('annotation').waitFor({ state: 'detached' });
  // Beside the screen, there was no room for this button.
  await isEnlarged();
}

/** Opens the menu of the whiteboard that somebody sees, and chooses an entry. */
async function chooseForBoard(page, action) {
  await page.getByTestId('whiteboard').getByTestId('whiteboard-menu').click();
  await page.getByTestId(`action-${action}`).click();
}

async function exports({ ada }) {
  const save = (format) => download(ada, () => chooseForBoard(ada, `save-${format}`));
  const png = await save('png');
  assert.deepEqual([png.name, png.content.subarray(1, 4).toString()], ['Whiteboard.png', 'PNG']);
  assert.ok(png.content.readUInt32BE(16) > 200, 'as wide as what is on it');
  assert.match((await save('svg')).content.toString(), /^<svg[^]*Ideas/u);
  const { type, elements } = JSON.parse((await save('file')).content);
  assert.deepEqual([type, elements.filter(({ isDeleted }) => !isDeleted).length], ['excalidraw', 5]);
}

async function secondWhiteboard({ ada, bob, dan, eve }) {
  await newWhiteboard(dan);
  for (const page of [ada, bob, dan, eve]) await seesBoard(page, 'Whiteboard 2');
  await pressShortcut(bob, 'd');
  await screenshot('whiteboards', { bob });
  await bob.getByRole('button', { name: 'Open Whiteboard', exact: true }).click();
  await seesBoard(bob, 'Whiteboard');
  await shows(bob, 'Bob', 5);
  await bob.getByText('Shown only to you').waitFor();
}

/** Ada decides whether attendees can draw. */
async function permitDrawing(ada, permitted) {
  await openPanel(ada, 'host');
  await ada.getByTestId('permit-draw').setChecked(permitted);
  await closePanel(ada);
}

async function permissions({ ada, bob, dan }) {
  const tool = (page) => page.getByTestId('toolbar-rectangle');
  await permitDrawing(ada, false);
  for (const page of [bob, dan]) {
    await page.getByTestId('whiteboard').getByText('View only').waitFor();
    await tool(page).waitFor({ state: 'detached' });
  }
  await draw(ada, [0.5, 0.5]);
  await shows(dan, 'Dan', 1);
  await screenshot('view-only', { dan });
  await permitDrawing(ada, true);
  await tool(dan).waitFor({ state: 'attached' });
  await draw(dan, [0.5, 0.7]);
  await shows(ada, 'Ada', 2);
  await ada.getByTestId('close-whiteboard').click();
  await dan.getByTestId('whiteboard').waitFor({ state: 'detached' });
}

/** Waits until somebody sees these people and nobody else. */
const isWith = (page, who, names) =>
  eventually(`${who} sees only ${names.join(' and ')}`, page, (expected) => {
    const labels = [...document.querySelectorAll('[data-testid=tile][data-source=camera]')].map(({ dataset }) => dataset.participant);
    const { tiles } = window.plenary.debug();
    // Beside a whiteboard, a phone shows five people on two pages.
    const isPaged = document.querySelector('[data-testid=page-next]') !== null;
    const seen = tiles.filter(({ source, participant }) => source === 'camera' && (isPaged || labels.includes(participant))).map(({ name }) => name);
    return JSON.stringify(seen.sort()) === JSON.stringify(expected);
  }, [...names].sort());

async function breakouts(people) {
  const { ada, bob, dan, eve } = people;
  const pages = { Ada: ada, Bob: bob, Cleo: people.cleo, Dan: dan, Eve: eve };
  const board = ada.getByTestId('room-board');
  const room = (name) => board.getByRole('region', { name, exact: true });
  const move = async (person, to) => {
    await board.getByRole('button', { name: `${person} Guest`, exact: true }).click();
    await ada.getByRole('menuitemradio', { name: to }).click();
    await room(to).getByText(person).waitFor();
  };
  const areIn = async (rooms) => {
    for (const names of Object.values(rooms)) for (const name of names) await isWith(pages[name], name, names);
  };

  // At random, and then as Ada wants it.
  await pressShortcut(ada, 'r');
  await ada.getByTestId('room-count').fill('2');
  await ada.getByTestId('create-rooms').click();
  for (const name of ['Room 1', 'Room 2']) await room(name).getByText('2 people').waitFor();
  await screenshot('rooms-at-random', { ada });
  for (const [person, to] of [['Bob', 'Room 1'], ['Cleo', 'Room 1'], ['Dan', 'Room 2'], ['Eve', 'Room 2']]) {
    if ((await room(to).getByText(person).count()) === 0) await move(person, to);
  }
  await ada.getByTestId('room-time').selectOption('5');
  await ada.getByTestId('open-rooms').click();
  await areIn({ main: ['Ada'], one: ['Bob', 'Cleo'], two: ['Dan', 'Eve'] });
  await bob.getByTestId('breakout').getByText("You're in Room 1.").waitFor();
  await bob.getByTestId('countdown').getByText(/Closes in [45]:\d\d/u).waitFor();
  await screenshot('rooms-open', people);
  await panelAction(ada, 'add-time');
  await bob.getByTestId('countdown').getByText(/Closes in (9|10):\d\d/u).waitFor();

  await ada.getByTestId('broadcast').fill('Ten more minutes');
  await ada.getByTestId('send-broadcast').click();
  for (const page of [bob, dan, eve]) await hasShown(page, 'notices', 'Ten more minutes');
  await screenshot('message-to-all-rooms', { ada, bob });

  // From now on, people choose.
  await ada.getByTestId('room-settings').locator('summary').click();
  await ada.getByTestId('participants_choose').check();
  await dan.getByTestId('show-breakouts').click();
  await screenshot('choose-a-room', { dan });
  await dan.getByRole('button', { name: 'Join Room 1' }).click();
  await areIn({ one: ['Bob', 'Cleo', 'Dan'], two: ['Eve'] });
  await closePanel(dan);
  await ada.getByTestId('close-panel').click();

  await eve.getByTestId('ask-for-help').click();
  await ada.getByTestId('help-request').getByText('Eve (Guest) is asking for help in Room 2.').waitFor();
  await screenshot('help', { ada, eve });
  await ada.getByTestId('help').click();
  await areIn({ two: ['Ada', 'Eve'] });
  await eve.getByTestId('ask-for-help').getByText('Ask for help').waitFor();
  await screenshot('visit', { ada, eve });
  await ada.getByTestId('return').click();
  await areIn({ main: ['Ada'], two: ['Eve'] });

  await pressShortcut(ada, 'r');
  await ada.getByTestId('close-rooms').click();
  await bob.getByTestId('countdown').getByText(/Closes in (1:00|0:)/u).waitFor();
  await panelAction(ada, 'close-now');
  await ada.getByTestId('close-panel').click();
  await areIn({ main: Object.keys(pages) });
  await screenshot('together-again', { ada, eve });
}

test('five people share files, draw together and work in groups', { timeout: 300_000 }, async (t) => {
  let began = performance.now();
  const took = (part) => {
    t.diagnostic(`${part}: ${((performance.now() - began) / 1000).toFixed(1)} s`);
    began = performance.now();
  };
  const people = await begin();
  took('joining');
  for (const part of [files, whiteboards, screen, exports, secondWhiteboard, permissions, breakouts]) {
    await part(people);
    took(part.name);
  }
  const pages = Object.values(people);
  assert.deepEqual(pages.flatMap(({ faults }) => faults), []);
  await Promise.all(pages.map((page) => page.context().close()));
});
