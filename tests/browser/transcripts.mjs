// A recording gets its transcript and summary from other servers: people are told, a host corrects and releases, and a student jumps.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { join as joinPath } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { eventually, join, launch, newPage, signedIn, until, visit } from './lib/browser.mjs';
import { launchFirefox } from './lib/firefox.mjs';
import { inspect } from './lib/inspect.mjs';
import { pressShortcut } from './lib/panels.mjs';
import { folder, startNode } from './lib/process.mjs';
import { ask } from './lib/rest.mjs';
import { byId, click, says } from './lib/steps.mjs';
import { has } from './lib/stories.mjs';

const SPEECH = fileURLToPath(new URL('../../node/speech/tests/speech.opus', import.meta.url));
const NOTICE = 'Your recorded voice is sent to a server that the operator has chosen';
const [KEY_POINT, TASK] = ['Water crosses membranes.', 'Read <a href="/">chapter 4</a>'];
const PHONE = { viewport: { width: 390, height: 844 }, isPhone: true };

/** A speech server and a language model in one. It transcribes nothing while `isHeld`. */
class Models {
  isHeld = true;
  #phrases = 0;
  server = createServer(async (request, response) => {
    const body = await text(request);
    const answer = request.url === '/v1/audio/transcriptions' ? await this.#transcribe() : request.url === '/v1/chat/completions' ? this.#summarise(JSON.parse(body)) : {};
    response.setHeader('content-type', 'application/json').end(JSON.stringify(answer));
  });

  async #transcribe() {
    await until('the speech server may answer', () => !this.isHeld);
    return { text: `Phrase ${++this.#phrases} is about us moses.` };
  }

  /** The key point is the last line, and the task the first. */
  #summarise({ messages }) {
    const lines = [...messages.at(-1).content.matchAll(/^\[(\d+)\] /gmu)].map(([, line]) => Number(line));
    const points = [{ line: lines.at(-1), type: 'key_point', text: KEY_POINT }, { line: lines[0], type: 'task', text: TASK }];
    return { choices: [{ message: { role: 'assistant', content: JSON.stringify({ points }) }, finish_reason: 'stop' }] };
  }
}

const models = new Models();
let node;
let chromium;
let firefox;

before(async () => {
  const microphone = joinPath(await folder('speech'), 'speech.wav');
  await promisify(execFile)('ffmpeg', ['-v', 'error', '-i', SPEECH, '-af', 'apad=pad_dur=2', '-ar', '48000', '-ac', '1', microphone]);
  await once(models.server.listen(0, '127.0.0.1'), 'listening');
  const url = `url = "http://127.0.0.1:${models.server.address().port}/v1"`;
  const settings = ['[transcription]', 'enabled = true', url, '[summary]', url];
  [node, chromium, firefox] = await Promise.all([startNode(settings.join('\n')), launch([`--use-file-for-fake-audio-capture=${microphone}`]), launchFirefox()]);
});
after(async () => {
  await Promise.all([chromium?.close(), firefox?.close()]);
  await node?.stop();
  models.server.close();
});

const recordingsPath = () => `/api/meeting/${node.url.split('/').at(-1)}/recordings`;
const read = (below) => ask('GET', node.origin, recordingsPath() + below, { token: node.token });
const latest = async () => (await read('?compose=false')).recordings[0];

/** Each of three people agrees in another place, which tells them about the speech server. Returns the page of Sam's phone. */
async function record() {
  const viewport = { width: 640, height: 480 };
  const ada = await join(await visit(chromium, node.url, { prepare: signedIn(node.token), viewport }), 'Ada');
  const sam = await join(await visit(chromium, node.url, PHONE), 'Sam');
  await pressShortcut(ada, 'o');
  await says(ada, 'recording-dialog', NOTICE);
  await click(ada, 'start-recording');
  await says(sam, 'consent-note', NOTICE);
  assert.ok(await byId(sam, 'consent-note').isVisible(), 'a phone does not fold the notice away');
  await byId(sam, 'consent-agree').tap();

  const bob = await visit(chromium, node.url, { viewport });
  await says(bob, 'processing-notice', NOTICE);
  await click(bob, 'prejoin-agree');
  await join(bob, 'Bob');
  const { duration_seconds: before } = await latest();
  await until('all have spoken', async () => (await latest()).duration_seconds >= before + 10);
  await node.end();
  await Promise.all([ada, bob].map((page) => page.context().close()));
  await until('the recording is ready', async () => (await latest()).status === 'ready');
  return sam;
}

/** Waits until the page has been told whether there is a summary. */
const withSummary = (page, load) => Promise.all([page.waitForResponse(/\/summary$/u), load()]).then(() => byId(page, 'player').waitFor());

test('a recording gets a transcript and a summary', { timeout: 300_000 }, async (t) => {
  const sam = await record();
  const { id } = await latest();
  const url = `${node.url}/recordings/${id}`;
  const ada = await newPage(firefox);
  await signedIn(node.token)(ada);

  await t.test('the transcript appears on open pages, with everyone who agreed', async () => {
    await Promise.all([ada.goto(url), sam.goto(url)]);
    for (const page of [ada, sam]) await says(page, 'transcribing', 'The transcript is being made');
    models.isHeld = false;
    for (const page of [ada, sam]) for (const name of ['Ada', 'Sam', 'Bob']) await says(page, 'line', name);
    assert.equal(await has(sam, '[data-testid=transcribing], [data-testid=correct-line]'), false);
  });

  await t.test('the host corrects a line, and only she sees the summary', async () => {
    await says(ada, 'summary-status', 'Only hosts see this');
    await says(ada, 'summary-point', KEY_POINT);
    await click(ada, 'correct-line');
    await byId(ada, 'edited-text').fill('This is about osmosis.');
    await ada.keyboard.press('Enter');
    await says(ada, 'line', 'This is about osmosis.');
    assert.equal((await read(`/${id}/transcript`)).lines[0].text, 'This is about osmosis.');
    await eventually('the focus is back at the line', ada, () => document.activeElement.dataset.testid === 'correct-line');
    await withSummary(sam, () => sam.reload());
    await says(sam, 'line', 'This is about osmosis.');
    assert.equal(await has(sam, '[data-testid=summary]'), false);
  });

  await t.test('an edit keeps it hidden, and after its release the student jumps to a point', async () => {
    await click(ada, 'add-point');
    await byId(ada, 'edited-text').fill('The exam is in May.');
    await byId(ada, 'point-type').selectOption('decision');
    await click(ada, 'save-text');
    await says(ada, 'summary-point', 'The exam is in May.');
    await says(ada, 'summary-status', 'Only hosts see this');
    await click(ada, 'release-summary');
    await says(ada, 'release-summary', 'Withdraw');

    await sam.reload();
    await says(sam, 'summary-origin', 'Made by a language model, and edited by a host');
    assert.deepEqual(await sam.locator('[data-testid=summary] :is(h3, bdi)').allTextContents(), ['Key points', KEY_POINT, 'Decisions', 'The exam is in May.', 'Tasks', TASK]);
    const { start_ms: moment } = (await read(`/${id}/transcript`)).lines.at(-1);
    await byId(sam, 'summary-point').tap();
    const position = Number(await byId(sam, 'player').getAttribute('data-position'));
    assert.ok(moment > 2000 && position >= moment && position < moment + 2000, `the line is at ${moment} ms, and the player at ${position} ms`);
    await eventually('the player is in view', sam, () => document.querySelector('[data-testid=player]').getBoundingClientRect().top > -1);
    assert.deepEqual(await inspect(sam, 'summary-of-student'), []);
  });

  await t.test("the host's controls are accessible, and a cut withdraws the summary", async () => {
    const page = await newPage(chromium);
    await signedIn(node.token)(page);
    await page.goto(url);
    await byId(page, 'edit-point').waitFor();
    const problems = await inspect(page, 'summary-of-host');
    await click(page, 'edit-point');
    assert.deepEqual([...problems, ...(await inspect(page, 'summary-point'))], []);
    await page.keyboard.press('Escape');
    await byId(page, 'position').press('ArrowRight');
    await click(page, 'edit-recording');
    await click(page, 'cut-before');
    await eventually('the edited summary is gone', page, () => !document.body.textContent.includes('The exam is in May.'));
    await says(page, 'edit-saved', 'The summary was withdrawn');
    await withSummary(sam, () => sam.reload());
    assert.deepEqual([await has(sam, '[data-testid=summary]'), page.faults, ada.faults, sam.faults], [false, [], [], []]);
  });
});
