// Real-time text between Chromium and Firefox on different nodes: its delay, a reload, the loss of a node, and encryption.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { eventually, moves, reload, signedIn, until, visit } from './lib/browser.mjs';
import { launchFirefox } from './lib/firefox.mjs';
import { inspect } from './lib/inspect.mjs';
import { addInterface } from './lib/network.mjs';
import { chooseFromMore, CHORDS, hasFocus, pressShortcut } from './lib/panels.mjs';
import { scaleFor, screenshot } from './lib/pictures.mjs';
import { ask, post } from './lib/rest.mjs';
import { useCluster } from './lib/stage.mjs';
import { byId, says } from './lib/steps.mjs';
import { reportDuration } from './lib/times.mjs';

/** EN 301 549 §6.2.4. */
const SHOWN_WITHIN_MS = 500;
const KEY_INTERVAL_MS = 80;
const FIELD = '[data-testid=real-time-field]';

addInterface();
const shared = useCluster(3);
let firefox;
before(async () => (firefox = await launchFirefox()));
after(async () => firefox?.close());

/** Ada, the host, uses Chromium on the first node. Bo uses Firefox on the second. */
async function meet({ settings = {}, fragment = '', prepare } = {}) {
  const [first, second] = shared.cluster.nodes;
  const { token } = await post(first.origin, '/api/auth/guest', { name: 'Ada' });
  const { id } = await post(first.origin, '/api/meeting', { meeting_name: 'Planning', meeting_type: 'instant', guests_allowed: true, ...settings }, token);
  const asAda = (page) => Promise.all([signedIn(token)(page), prepare?.(page)]);
  const enter = async (browser, { origin }, name, options) => {
    const page = await visit(browser, `${origin}/m/${id}${fragment}`, { devices: false, scale: scaleFor(1), ...options });
    await byId(page, 'name').fill(name);
    await byId(page, 'join').click();
    await eventually(`${name} is in the call`, page, () => window.plenary?.debug().state === 'live');
    return page;
  };
  const [ada, bo] = [await enter(shared.browser, first, 'Ada', { prepare: asAda }), await enter(firefox, second, 'Bo')];
  return { ada, bo, enter, request: (method, path, body) => ask(method, first.origin, `/api/meeting/${id}/${path}`, { token, body }) };
}

async function openField(page) {
  await pressShortcut(page, CHORDS.realTimeText);
  await hasFocus(page, FIELD);
}

async function say(page, line) {
  await page.keyboard.type(line);
  await page.keyboard.press('Enter');
}

/** Waits until a page has exactly these finished lines. */
const hasLines = (page, lines) =>
  eventually(`the finished lines are ${lines.join(' | ')}`, page, (expected) => {
    return [...document.querySelectorAll('[data-testid=typed-line][data-finished=true]')].map((line) => line.textContent.trim()).join('|') === expected;
  }, lines.join('|'));

/** Types a line, and returns for each character how long the reader's page took to have it. Both share one clock. */
async function delaysOf(typist, reader, line) {
  await typist.evaluate((field) => {
    window.typedAt = [];
    document.querySelector(field).addEventListener('input', () => window.typedAt.push(Date.now()));
  }, FIELD);
  await reader.evaluate(() => {
    window.seen = [];
    const note = () => window.seen.push({ at: Date.now(), text: document.querySelector('[data-testid=typed-line]:last-child > bdi')?.textContent });
    new MutationObserver(note).observe(document.querySelector('main'), { subtree: true, childList: true, characterData: true });
  });
  await typist.keyboard.type(line, { delay: KEY_INTERVAL_MS });
  await says(reader, 'typed-line', line);
  const [typedAt, seen] = await Promise.all([typist.evaluate(() => window.typedAt), reader.evaluate(() => window.seen)]);
  return typedAt.map((at, index) => seen.find(({ text }) => text?.startsWith(line.slice(0, index + 1))).at - at);
}

test('in an encrypted meeting, no node gets the text', { timeout: 300_000 }, async () => {
  const frames = [];
  const prepare = (page) => page.on('websocket', (socket) => ['framesent', 'framereceived'].forEach((event) => socket.on(event, ({ payload }) => frames.push(payload))));
  const { ada, bo } = await meet({ settings: { e2ee: true }, fragment: `#key=${'A'.repeat(43)}`, prepare });
  for (const page of [ada, bo]) await openField(page);
  await say(ada, 'The offer is 12 million');
  await says(bo, 'typed-line', 'The offer is 12 million');
  await say(bo, 'Too little');
  await hasLines(ada, ['You: The offer is 12 million', 'Bo (Guest): Too little']);
  const texts = frames.map((frame) => JSON.parse(frame)).filter(({ type }) => type === 'real_time_text').map(({ text }) => text);
  assert.ok(texts.length >= 4 && texts.every((text) => text.startsWith('e2ee:')), texts.join('\n'));
  await Promise.all([ada, bo].map((page) => page.context().close()));
});

test('people read each other as they type, also after a reload and the loss of a node', { timeout: 400_000 }, async (t) => {
  const { ada, bo, enter, request } = await meet();
  const [question, answer] = ['Can everyone read this as I type it?', 'Yes, letter by letter.'];
  await openField(ada);
  reportDuration(t, 'the slowest character from Chromium to Firefox', Math.max(...(await delaysOf(ada, bo, question))), SHOWN_WITHIN_MS);
  await hasLines(bo, []);
  await ada.keyboard.press('Enter');
  await hasLines(bo, [`Ada (Guest): ${question}`]);
  await openField(bo);
  reportDuration(t, 'the slowest character from Firefox to Chromium', Math.max(...(await delaysOf(bo, ada, answer))), SHOWN_WITHIN_MS);
  await bo.keyboard.press('Enter');
  const lines = [`Ada (Guest): ${question}`, `You: ${answer}`];
  await hasLines(bo, lines);

  const phone = await enter(shared.browser, shared.cluster.nodes[2], 'Cy', { isPhone: true, viewport: { width: 390, height: 844 } });
  await say(ada, 'Welcome, Cy. We were just talking about the plan for next week.');
  await hasLines(phone, ['Ada (Guest): Welcome, Cy. We were just talking about the plan for next week.']);
  await screenshot('reading', { phone });
  await chooseFromMore(phone, 'open-real-time-text');
  await hasFocus(phone, FIELD);
  await say(phone, 'Thanks!');
  await says(ada, 'typed-line', 'Thanks!');
  await screenshot('typing', { ada, bo, phone });
  assert.deepEqual([...(await inspect(ada, 'real-time-text')), ...(await inspect(phone, 'real-time-text-phone'))], []);
  await phone.context().close();
  lines.push('Ada (Guest): Welcome, Cy. We were just talking about the plan for next week.', 'Cy (Guest): Thanks!');

  await reload(bo, 'Bo');
  await hasLines(bo, lines);
  await request('POST', 'recordings/start', {});
  await byId(bo, 'consent-agree').click();
  await eventually('Bo has agreed', bo, () => document.querySelector('[data-testid=consent-question]') === null);
  await openField(bo);
  await say(bo, 'For the record');
  await until('the line is stored', async () => (await request('GET', 'captions')).captions.map(({ text }) => text).join() === 'For the record');
  await request('POST', 'recordings/stop', {});

  // The line is typed while Bo's page moves to another node.
  await moves(bo, 'Bo', async () => {
    await shared.cluster.kill(shared.cluster.nodes[1].number);
    await say(bo, 'Still here');
  });
  await says(ada, 'typed-line', 'Bo (Guest): Still here');
  await byId(ada, 'real-time-field').click();
  await say(ada, 'So am I');
  await hasLines(bo, [...lines, 'You: For the record', 'You: Still here', 'Ada (Guest): So am I']);
  assert.deepEqual([...ada.faults, ...bo.faults], []);
});
