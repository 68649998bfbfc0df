// Live captions on two nodes: Ada's microphone has real speech, which the cluster recognises with the smallest Whisper model.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join as joinPath } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { eventually, hasShown, join, launch, signedIn, until, visit } from './lib/browser.mjs';
import { openPanel, pressShortcut } from './lib/panels.mjs';
import { startCluster } from './lib/process.mjs';
import { ask, post } from './lib/rest.mjs';
import { reportDuration } from './lib/times.mjs';

/** `scripts/test --full` downloads it. */
const MODEL = fileURLToPath(new URL('../../.run/models/openai/whisper-tiny', import.meta.url));
/** A synthetic voice: "The search is much faster now, … Who is going to write the announcement?" */
const SPEECH = fileURLToPath(new URL('../../node/speech/tests/speech.opus', import.meta.url));
/** From a word's end until the others read it, while the sentence goes on. */
const SHOWN_WITHIN_MS = 2_000;

let folder;
let cluster;
let browser;
before(async () => {
  folder = await mkdtemp(joinPath(tmpdir(), `plenary-${process.pid}-`));
  const microphone = joinPath(folder, 'speech.wav');
  // Chromium reads it again and again, with a pause in between.
  await promisify(execFile)('ffmpeg', ['-v', 'error', '-i', SPEECH, '-af', 'apad=pad_dur=2', '-ar', '48000', '-ac', '1', microphone]);
  // By default, two cores give recognition one thread. On a slow machine, that is too little for interim captions.
  const settings = ['--set', `speech.model=${MODEL}`, '--set', 'speech.threads=2'];
  [cluster, browser] = await Promise.all([startCluster(2, settings), launch([`--use-file-for-fake-audio-capture=${microphone}`])]);
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
  await rm(folder, { recursive: true, force: true });
});

/** Collects the captions that a page receives, with the time of their arrival. */
function receivedCaptions(page) {
  const captions = [];
  page.on('websocket', (socket) =>
    socket.on('framereceived', ({ payload }) => {
      const message = JSON.parse(payload);
      if (message.type === 'captions') captions.push(...message.captions.map((caption) => ({ ...caption, at: Date.now() })));
    }),
  );
  return captions;
}

/** Waits until a page shows all these words over the video at some time. */
const reads = (page, who, words) =>
  eventually(`${who} reads "${words.join(' … ')}"`, page, (words) => {
    const lines = document.querySelector('[data-testid=caption-lines]')?.textContent.toLowerCase() ?? '';
    return words.every((word) => lines.includes(word));
  }, words);

const has = (word) => ({ text }) => text.toLowerCase().includes(word);

test('people read what is said on another node while it is said, and find it in the recording', { timeout: 400_000 }, async (t) => {
  const [here, there] = cluster.nodes;
  const [{ token }, { token: bobs }] = await Promise.all([post(here.origin, '/api/auth/guest', { name: 'Ada' }), post(there.origin, '/api/auth/guest', { name: 'Bob' })]);
  const { id } = await post(here.origin, '/api/meeting', { meeting_name: 'Release', meeting_type: 'instant', guests_allowed: true }, token);
  const request = (method, path, body) => ask(method, there.origin, `/api/meeting/${id}/${path}`, { token, body });
  const ada = await join(await visit(browser, `${here.origin}/m/${id}`, { prepare: signedIn(token) }), 'Ada');
  // Recognition has the lowest priority, and needs the CPU time that video would take.
  await pressShortcut(ada, 'Control+e');
  let received;
  const prepare = async (page) => {
    received = receivedCaptions(page);
    await signedIn(bobs)(page);
  };
  const bob = await join(await visit(browser, `${there.origin}/m/${id}`, { prepare, devices: false }), 'Bob');

  // Ada has not agreed to be recorded yet: what she says is shown, and not stored.
  await openPanel(ada, 'captions');
  await ada.getByTestId('live-captions').click();
  await hasShown(bob, 'notices', 'Captions are available.');
  await pressShortcut(bob, 'l');
  await reads(bob, 'Bob', ['search', 'faster']);
  await reads(bob, 'Bob', ['announcement']);
  assert.deepEqual((await request('GET', 'captions')).captions, []);

  // Who starts a recording agrees to it.
  await pressShortcut(ada, 'o');
  await ada.getByTestId('start-recording').click();
  await ada.locator('[data-testid=recording-indicator][data-state=active]').waitFor();
  // The transcript leaves out a sentence that began before the recording.
  const since = new Date().toISOString();
  const stored = () => received.filter(({ id, start }) => id !== undefined && start >= since);
  await until('the whole text is stored', () => ['faster', 'announcement'].every((word) => stored().some(has(word))));
  // A busy node shows sentences only when they are complete.
  const isDraftOf = (complete) => (one) => one.interim && one.at < complete.at && one.start >= complete.start && one.end <= complete.end;
  const drafts = () => stored().flatMap((complete) => received.filter(isDraftOf(complete)));
  await until('a sentence is shown before it is complete', () => drafts().length > 0);
  const delays = drafts().map(({ at, end }) => at - Date.parse(end)).sort((one, other) => one - other);
  reportDuration(t, 'from a word until others read it', delays[Math.floor(delays.length / 2)], SHOWN_WITHIN_MS);

  // A host turns speech recognition off, and lets Bob write instead. Ada goes on speaking.
  await request('PUT', 'captions/live', { enabled: false });
  const off = new Date().toISOString();
  await eventually('Ada sees that it is off', ada, () => !document.querySelector('[data-testid=live-captions]').checked);
  const [adas, me] = await Promise.all([ada, bob].map((page) => page.evaluate(() => window.plenary.debug().participant)));
  await request('PUT', `participants/${me}/captions`);
  // The recording ends with Ada's last packet. If she is silent now, a line without a start would lie after that.
  const line = { text: 'Somebody laughs.', participant_id: adas, start: stored().at(-1).start };
  await post(there.origin, `/api/meeting/${id}/captions`, { captions: [line] }, bobs);
  await ada.getByTestId('line').getByText('Somebody laughs.').waitFor();
  await openPanel(bob, 'captions');
  await bob.getByTestId('search-transcript').fill('ANNOUNCE');
  await bob.getByTestId('line').locator('mark').first().waitFor();
  assert.ok((await bob.getByTestId('line').allTextContents()).every((line) => /announce/iu.test(line)));

  await request('POST', 'recordings/stop');
  const recording = await until('the recording can be played', async () => {
    const { recordings } = await request('GET', 'recordings');
    return recordings.find(({ status }) => status === 'ready');
  });
  const { files } = await request('GET', `recordings/${recording.id}`);
  const { url } = files.find(({ name }) => name === 'transcript.vtt');
  const transcript = await (await fetch(new URL(url, there.origin))).text();
  assert.match(transcript, /^WEBVTT/u);
  for (const words of [/faster/iu, /announcement/iu, /Somebody laughs/u]) assert.match(transcript, words);
  const { lines } = await request('GET', `recordings/${recording.id}/transcript?q=announcement`);
  assert.ok(lines.length > 0 && lines.every(has('announcement')), JSON.stringify(lines));
  const { captions } = await request('GET', 'captions');
  assert.deepEqual(captions.filter(({ source, end }) => source === 'speech' && end > off), [], 'nothing is recognised any more');
  assert.deepEqual([ada, bob].flatMap(({ faults }) => faults), []);
});
