// A microphone without speech sends almost nothing, and the call continues.
import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join as path } from 'node:path';
import { after, before, test } from 'node:test';

import { eventually, join, launch, visit } from './lib/browser.mjs';
import { startNode } from './lib/process.mjs';

const SECONDS = 5;
/** Speech has a packet every 20 ms, silence one every 400 ms (RFC 7587 §3.1.3). */
const MOST = 10 * SECONDS;

let folder;
let node;
let browser;
before(async () => {
  folder = await mkdtemp(path(tmpdir(), `plenary-${process.pid}-`));
  const file = path(folder, 'silence.wav');
  await writeFile(file, silence());
  [node, browser] = await Promise.all([startNode('[media]\nlisten = "127.0.0.1:0"\nworkers = 1'), launch([`--use-file-for-fake-audio-capture=${file}`])]);
});
after(async () => {
  await browser?.close();
  await node?.stop();
  await rm(folder, { recursive: true });
});

/** A WAV file with one second of silence, 16 bits at 48 kHz. */
function silence() {
  const [rate, bytes] = [48_000, 96_000];
  const header = Buffer.alloc(44);
  header.write('RIFF', 0);
  header.writeUInt32LE(36 + bytes, 4);
  header.write('WAVEfmt ', 8);
  header.writeUInt32LE(16, 16);
  header.writeUInt16LE(1, 20);
  header.writeUInt16LE(1, 22);
  header.writeUInt32LE(rate, 24);
  header.writeUInt32LE(rate * 2, 28);
  header.writeUInt16LE(2, 32);
  header.writeUInt16LE(16, 34);
  header.write('data', 36);
  header.writeUInt32LE(bytes, 40);
  return Buffer.concat([header, Buffer.alloc(bytes)]);
}

/** The number of audio packets that a page has sent. */
const sent = (page) =>
  page.evaluate(async () => {
    const streams = [...(await window.plenary.pc.getStats()).values()].filter(({ type, kind }) => type === 'outbound-rtp' && kind === 'audio');
    return streams.reduce((sum, { packetsSent }) => sum + packetsSent, 0);
  });

test('silence sends almost no packets', { timeout: 240_000 }, async (t) => {
  const [ada, bob] = [await visit(browser, node.url), await visit(browser, node.url)];
  await join(ada, 'Ada');
  await join(bob, 'Bob');
  await eventually('Bob receives Ada', bob, () => window.plenary.debug().slots.some(({ kind, shown }) => kind === 'video' && shown !== null));
  const during = async (seconds) => {
    const before = await sent(ada);
    await new Promise((resolve) => setTimeout(resolve, seconds * 1000));
    return (await sent(ada)) - before;
  };
  // The encoder needs some time to detect silence.
  const until = performance.now() + 60_000;
  while ((await during(1)) > MOST / SECONDS) assert.ok(performance.now() < until, 'the encoder never detected silence');
  const packets = await during(SECONDS);
  t.diagnostic(`${packets} audio packets in ${SECONDS} s; speech has ${50 * SECONDS}`);
  assert.ok(packets > 0 && packets <= MOST, `${packets} packets`);
  assert.equal(await ada.evaluate(() => window.plenary.debug().state), 'live');
});
