// Shared notes: thirty people type on three nodes while nodes fail, and two people use the editor by keyboard.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';

import { endMeeting, eventually, join, newPage, reload, signedIn, until, visit } from './lib/browser.mjs';
import { launchFirefox } from './lib/firefox.mjs';
import { inspect } from './lib/inspect.mjs';
import { ip } from './lib/network.mjs';
import { median, quantile } from './lib/numbers.mjs';
import { hasFocus, isInCall, pressShortcut } from './lib/panels.mjs';
import { runCommand } from './lib/process.mjs';
import { ask, post } from './lib/rest.mjs';
import { useCluster } from './lib/stage.mjs';
import { byId, click, says } from './lib/steps.mjs';
import { assertIfIdle, reportDuration } from './lib/times.mjs';
import { isSaved, linesIn, PageTypist, YjsTypist } from './lib/typists.mjs';

const YJS_TYPISTS = 28;
/** From a key until another page has its character, for 95 % of the keys. */
const KEYSTROKE_MS = 150;
/** For each node. */
const ENTRIES_PER_SECOND = 2;
/** Cyrillic letters, which no other text of the test has. */
const FIRST_SIGN = 0x430;
const SEMINAR = { meeting_name: 'Seminar', meeting_type: 'instant', guests_allowed: true };
const EDITOR = '[data-testid=notes-editor]';

const shared = useCluster(3, ['--faults']);

const originOf = (node) => shared.cluster.nodes[node - 1].origin;
const tokenFor = async (name) => (await post(originOf(1), '/api/auth/guest', { name })).token;

async function createMeeting() {
  const token = await tokenFor('Ada');
  const { id } = await post(originOf(1), '/api/meeting', SEMINAR, token);
  /** The main room's notes as a node has stored them. */
  const stored = async (node) => {
    const { notes } = await ask('GET', originOf(1), `/api/meeting/${id}/notes`, { token });
    const path = `/api/meeting/${id}/notes/${notes[0].id}`;
    const { lines } = await ask('GET', originOf(node), path, { token });
    const exported = await fetch(`${originOf(node)}${path}/export`, { headers: { authorization: `Bearer ${token}` } });
    return { lines: lines.map(({ spans }) => spans.map(({ text }) => text).join('')), markdown: await exported.text() };
  };
  return { token, stored, urlOn: (node) => `${originOf(node)}/m/${id}` };
}

async function openNotes(page) {
  await pressShortcut(page, 'n');
  await page.locator(EDITOR).waitFor();
  return page;
}

const withoutEmpty = (lines) => lines.filter((line) => line !== '');

/** Waits until everything is saved, and all typists and all nodes have the same lines. Returns them. */
async function settle(meeting, typists) {
  let versions;
  const agree = async () => {
    if (!(await Promise.all(typists.map((typist) => typist.isSaved()))).every(Boolean)) return false;
    const stored = await Promise.all([1, 2, 3].map(async (node) => (await meeting.stored(node)).lines));
    versions = [...stored, ...(await Promise.all(typists.map((typist) => typist.lines())))].map(withoutEmpty);
    return versions.every((lines) => isDeepStrictEqual(lines, versions[0]));
  };
  await until('all have the same saved text', agree, 120_000).catch(async (error) => {
    for (const typist of typists) assert.ok(await typist.isSaved(), `the edits of ${typist.name} are saved`);
    for (const [index, lines] of versions.entries()) assert.deepEqual(lines, versions[0], typists[index - 3]?.name);
    throw error;
  });
  return versions[0];
}

const startAll = (typists) => typists.forEach((typist, index) => typist.start(index / typists.length));
const stopAll = (typists) => Promise.all(typists.map((typist) => typist.stop()));

/** Waits until each typist has pressed so many more keys. Pages need only a few, since they are slow on a busy machine. */
function typeOn(typists, keys) {
  const goals = typists.map((typist) => typist.line.length + (typist instanceof PageTypist ? 3 : keys));
  return until('all have typed on', () => typists.every(({ line }, index) => line.length >= goals[index]));
}

const proposalsOf = async (node) => Number(/^plenary_raft_proposals_total\{.*outcome="applied".*\} (\d+)/mu.exec(await (await fetch(`${originOf(node)}/metrics`)).text())?.[1] ?? 0);

async function measureCalmTyping(t, meeting, typists) {
  const [before, started] = [await Promise.all([1, 2, 3].map(proposalsOf)), performance.now()];
  startAll(typists);
  await typeOn(typists, 50);
  const [after, seconds] = [await Promise.all([1, 2, 3].map(proposalsOf)), (performance.now() - started) / 1000];
  await stopAll(typists);
  await settle(meeting, typists);

  const rates = after.map((count, index) => (count - before[index]) / seconds);
  t.diagnostic(`Raft entries a second, by node: ${rates.map((rate) => rate.toFixed(1)).join(', ')} (limit ${ENTRIES_PER_SECOND})`);
  assertIfIdle(Math.max(...rates) <= ENTRIES_PER_SECOND, `${rates.join(', ')} Raft entries a second`);
  for (const reader of typists.filter((typist) => typist instanceof PageTypist)) {
    const delays = (await Promise.all(typists.filter((typist) => typist !== reader).map((typist) => reader.delaysFrom(typist)))).flat();
    reportDuration(t, `${delays.length} keys until ${reader.name} has them: p50 ${median(delays)} ms, p95`, quantile(delays, 0.95), KEYSTROKE_MS);
  }
}

/** Kills node 2, together with a typist on it who can't send anything again. Returns what that one saw as saved. */
async function killWithTypist(quitter) {
  for (let key = 0; key < 10; key++) await quitter.pressKey();
  await until('the quitter sees "saved"', () => quitter.isSaved());
  const saved = { line: quitter.line, signs: quitter.signs };
  quitter.start(0);
  await shared.cluster.kill(2);
  await quitter.stop();
  quitter.meeting.dispose();
  return saved;
}

const countIn = (line, sign) => line.split(sign).length - 1;

test('thirty editors end with the same text, although one node is killed and another is cut off', { timeout: 600_000 }, async (t) => {
  const { cluster, browser } = shared;
  const meeting = await createMeeting();
  // Without a default route, Firefox offers no candidates.
  ip(`route add default via ${new URL(originOf(1)).hostname}`);
  const firefox = await launchFirefox();
  const [pages, scripted] = [[], []];
  t.after(async () => {
    await stopAll([...pages, ...scripted]);
    for (const typist of scripted) typist.meeting.dispose();
    await Promise.all([firefox.close(), pages[0]?.page.context().close()]);
  });
  const enter = async (name, driver, node, prepare) => new PageTypist(name, await openNotes(await join(await visit(driver, meeting.urlOn(node), { devices: false, prepare }), name)));
  pages.push(await enter('Chromium', browser, 2, signedIn(meeting.token)), await enter('Firefox', firefox, 3));
  // The last one is the quitter, on node 2.
  for (let index = 0; index <= YJS_TYPISTS; index++) {
    const name = `Typist ${index}`;
    scripted.push(await YjsTypist.join(name, String.fromCodePoint(FIRST_SIGN + index), meeting.urlOn(1 + (index % 3)), await tokenFor(name)));
  }
  const [bots, quitter] = [scripted.slice(0, -1), scripted.at(-1)];
  const typists = [...pages, ...bots];
  bots[0].text.insert(0, ['Everyone', ...[...typists, quitter].map(({ line }) => line), ''].join('\n'), {});
  await settle(meeting, [...typists, quitter]);
  for (const typist of pages) await typist.prepare();

  await measureCalmTyping(t, meeting, typists);

  startAll(typists);
  const saved = await killWithTypist(quitter);
  await cluster.untilElected(1);
  await typeOn(typists, 15);
  await cluster.start(2);
  await cluster.untilReady(2);
  await cluster.partition('1,2/3');
  await cluster.untilElected(1);
  await typeOn(typists, 40);
  await cluster.heal();
  await typeOn(typists, 10);
  await stopAll(typists);
  await cluster.untilElected(3);

  const [common, ...lines] = await settle(meeting, typists);
  assert.deepEqual(bots.flatMap(({ refusals }) => refusals), []);
  assert.deepEqual(lines.slice(0, -1), typists.map(({ line }) => line));
  assert.deepEqual(bots.map(({ sign }) => countIn(common, sign)), bots.map(({ signs }) => signs));
  assert.ok(lines.at(-1).startsWith(saved.line) && countIn(common, quitter.sign) >= saved.signs, `"${saved.line}" was saved, but "${lines.at(-1)}" remains`);

  // Chromium makes a heading of a line whose text is Firefox's, and of the next one. That must not change who wrote them.
  const [[{ page }], [erased]] = [pages, bots.splice(1, 1)];
  for (const { name } of [pages[1], erased]) {
    await page.locator(`${EDITOR} p`, { hasText: `${name}:` }).click();
    await page.keyboard.press('Control+Alt+2');
    await page.locator(`${EDITOR} h2`, { hasText: `${name}:` }).waitFor();
  }
  await isSaved(page);
  await ask('DELETE', originOf(1), '/api/me', { token: erased.token });
  await until('the erased characters are gone', async () => !(await linesIn(page))[0].includes(erased.sign));
  const remaining = [common.replaceAll(erased.sign, ''), ...lines.map((line) => (line === erased.line ? `${erased.name}:` : line))];
  assert.deepEqual(await settle(meeting, [...pages, ...bots]), remaining);
  const { markdown } = await meeting.stored(3);
  assert.ok(!markdown.includes(erased.sign) && markdown.includes(`## ${erased.name}:\n`) && markdown.includes(`## ${pages[1].line.trim()}`), markdown);

  assert.deepEqual(page.faults, []);
});

/** Waits until a page's notes are this HTML, without the attributes other than `href`. */
async function shows(page, expected, within = EDITOR) {
  const read = () => page.evaluate((selector) => document.querySelector(selector)?.innerHTML.replace(/ (?!href)[\w-]+="[^"]*"|<br[^>]*>|<!--.*?-->/gu, ''), within);
  await until('the notes are as expected', async () => (await read()) === expected).catch(async () => assert.equal(await read(), expected));
}

/** Presses a key until an element with this test id has the focus. */
async function moveTo(page, id, key = 'Tab') {
  for (let step = 0; step < 40; step++) {
    if (await page.evaluate((id) => document.activeElement.dataset.testid === id, id)) return;
    await page.keyboard.press(key);
  }
  assert.fail(`${key} does not lead to ${id}`);
}

const WRITTEN =
  '<h1>Minutes</h1><ul><li>read <a href="https://example.org/a">https://example.org/a</a> first</li><li><strong>vote</strong></li></ul>' +
  '<ol><li><a href="https://example.org/plan">plan</a></li></ol><p></p>';

async function writeByKeyboard(page) {
  const { keyboard } = page;
  await moveTo(page, 'notes-editor');
  await keyboard.type('# Minutes\n- read https://example.org/a first\n');
  await keyboard.press('Control+b');
  await keyboard.type('vote\n\n');
  await keyboard.press('Shift+Tab');
  await moveTo(page, 'notes-ordered', 'ArrowRight');
  await keyboard.press('Space');
  await byId(page, 'notes-ordered', '[aria-pressed=true]').waitFor();
  await keyboard.press('Tab');
  await keyboard.type('plan');
  await keyboard.press('Shift+Home');
  await keyboard.press('Control+k');
  await hasFocus(page, '[data-testid=notes-link-address]');
  await keyboard.type('example.org/plan\n');
  await hasFocus(page, EDITOR);
}

/** Bob composes a Japanese word in the last line, while Ada types before it. */
async function composeBesideOthers(ada, bob) {
  const session = await bob.context().newCDPSession(bob);
  const compose = (text) => session.send('Input.imeSetComposition', { text, selectionStart: text.length, selectionEnd: text.length });
  await moveTo(bob, 'notes-editor');
  await bob.keyboard.press('Control+End');
  await compose('にほ');
  await says(ada, 'notes-editor', 'にほ');
  await ada.keyboard.press('Control+End');
  await ada.keyboard.press('Home');
  await ada.keyboard.type('to ');
  await says(bob, 'notes-editor', 'to にほ');
  await compose('にほん');
  await session.send('Input.insertText', { text: '日本' });
  const html = WRITTEN.replace('<p></p>', '<p>to 日本</p>');
  for (const page of [ada, bob]) await shows(page, html);
  return html;
}

/** Only an account can read notes in the recap. */
async function hostWithAccount() {
  const ada = await newPage(shared.browser, { reducedMotion: 'reduce' });
  await ada.addInitScript(() => (localStorage['plenary.prefs'] ??= '{"cameraOn":false,"micOn":false}'));
  async function send(method, path, data) {
    const response = await ada.request.fetch(`${originOf(1)}/api/${path}`, { method, data, headers: { origin: originOf(1) } });
    assert.ok(response.ok(), `${method} ${path}: ${await response.text()}`);
    return (await response.json()).data;
  }
  const { link } = JSON.parse(await runCommand('init', '--data-dir', shared.cluster.data(1), '--json'));
  await send('POST', 'auth/accept', { invitation: link.split(/[/#]/u).at(-1), name: 'Ada', email: 'ada@school.example', password: 'correct horse' });
  const { id } = await send('POST', 'meeting', { ...SEMINAR, features: { breakout_rooms_enabled: true } });
  const meeting = { request: (method, path, body) => send(method, `meeting/${id}${path}`, body), urlOn: (node) => `${originOf(node)}/m/${id}` };
  await ada.goto(meeting.urlOn(1));
  await click(ada, 'join');
  await isInCall(ada, 'Ada');
  return { ada, meeting };
}

test('people write, lock, show and download notes by keyboard', { timeout: 300_000 }, async () => {
  const { ada, meeting } = await hostWithAccount();
  await openNotes(ada);
  const bob = await openNotes(await join(await visit(shared.browser, meeting.urlOn(2), { devices: false }), 'Bob'));

  await writeByKeyboard(ada);
  await shows(bob, WRITTEN);
  const html = await composeBesideOthers(ada, bob);
  const problems = await inspect(ada, 'notes-panel');
  await ada.keyboard.press('Tab');
  await hasFocus(ada, `:not(${EDITOR}, ${EDITOR} *)`);

  await isSaved(bob);
  await moveTo(ada, 'notes-lock', 'Shift+Tab');
  await ada.keyboard.press('Enter');
  await byId(bob, 'notes-editor', '[aria-readonly=true]').waitFor();
  // These would be the call's shortcuts for the chat and the list of people.
  await bob.keyboard.type('cp');
  await shows(bob, html);
  await bob.keyboard.press('Tab');
  await hasFocus(bob, `${EDITOR} a[target=_blank][rel~=noopener]`);

  await moveTo(ada, 'notes-show', 'Shift+Tab');
  await ada.keyboard.press('Enter');
  await reload(bob, 'Bob');
  await shows(bob, html, `[data-testid=notes-tile] ${EDITOR}`);
  problems.push(...(await inspect(bob, 'notes-stage')));

  const { rooms } = await meeting.request('POST', '/breakout-rooms', { rooms: ['Ideas'] });
  await meeting.request('POST', '/breakout-rooms/assign', { participant_ids: [await ada.evaluate(() => window.plenary.debug().participant)], room_id: rooms[0].id });
  await meeting.request('PATCH', '/breakout-rooms', { open: true });
  await eventually('Ada is in the breakout room', ada, () => document.querySelector('[data-testid=notes-tile]') === null);
  if ((await byId(ada, 'notes-panel').count()) === 0) await openNotes(ada);
  await shows(ada, '<p></p>');
  await moveTo(ada, 'notes-editor');
  await ada.keyboard.type('An idea');
  await isSaved(ada);
  await shows(bob, html);
  await meeting.request('PATCH', '/breakout-rooms', { open: false });
  await shows(ada, html);
  await hasFocus(ada, EDITOR);

  await endMeeting(ada);
  await ada.goto(`${meeting.urlOn(1)}/recap?tab=notes`);
  for (const words of ['Minutes', 'An idea']) await says(ada, 'recap-notes', words);
  problems.push(...(await inspect(ada, 'notes-recap')));
  await moveTo(ada, 'notes-download');
  const [download] = await Promise.all([ada.waitForEvent('download'), ada.keyboard.press('Enter')]);
  const markdown = await readFile(await download.path(), 'utf8');
  for (const line of ['# Minutes', '- **vote**', '1. [plan](<https://example.org/plan>)']) assert.ok(markdown.split('\n').includes(line), markdown);

  assert.deepEqual([...problems, ...ada.faults, ...bob.faults], []);
  await Promise.all([ada, bob].map((page) => page.context().close()));
});
