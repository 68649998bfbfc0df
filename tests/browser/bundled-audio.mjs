// Listeners of a lecture get two audio frames per packet, until they get the floor. Encrypted lectures are unchanged.
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { basename, dirname } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

import { until } from './lib/browser.mjs';
import { isSeen, joinWithLibrary } from './lib/encrypted-call.mjs';
import { launchFirefox } from './lib/firefox.mjs';
import { addInterface } from './lib/network.mjs';
import { sum } from './lib/numbers.mjs';
import { post } from './lib/rest.mjs';
import { useCluster } from './lib/stage.mjs';
import { assertIfIdle } from './lib/times.mjs';

const TIMEOUT = { timeout: 300_000 };
const SAMPLES_PER_MS = 48;
/** Plenary 0.5.0, whose library decrypts only VP8 and single frames of Opus. */
const RELEASE = '6396a8e9';

addInterface();
const shared = useCluster(2);

/** A lecture whose teacher talks. Returns the link on another node. */
async function startLecture(t, e2ee) {
  const [{ origin }, other] = shared.cluster.nodes;
  const { token } = await post(origin, '/api/auth/guest', { name: 'Teacher' });
  const settings = { meeting_name: 'Optics', meeting_type: 'instant', guests_allowed: true, e2ee, attendee_permissions: { unmute: false } };
  const { id } = await post(origin, '/api/meeting', settings, token);
  await post(origin, `/api/meeting/${id}/start`, {}, token);
  const path = `/m/${id}${e2ee ? `#key=${randomBytes(32).toString('base64url')}` : ''}`;
  const teacher = await joinWithLibrary(shared.browser, origin + path, 'Teacher', { width: 160, token });
  t.after(() => teacher.context().close());
  await teacher.evaluate(() => void (window.voice.enabled = true));
  const giveFloor = (student) => post(origin, `/api/meeting/${id}/participants/ask-to-unmute`, { participant_ids: [student.id] }, token);
  return { teacher, link: other.origin + path, giveFloor };
}

/** What a page receives of the next 100 audio packets. */
async function listen(page) {
  const read = async () => {
    const entries = await page.evaluate(async () => [...(await window.meeting.pc.getStats()).values()].filter(({ type, kind }) => type === 'inbound-rtp' && kind === 'audio'));
    return (field) => (field === 'timestamp' ? entries[0]?.timestamp : sum(entries, (entry) => entry[field] ?? 0));
  };
  const before = await until(`${page.name} gets audio`, async () => [await read()].find((of) => of('packetsReceived') > 0));
  const after = await until(`${page.name} gets more audio`, async () => [await read()].find((of) => of('packetsReceived') >= before('packetsReceived') + 100));
  const growth = (field) => after(field) - before(field);
  return {
    packetMs: growth('timestamp') / growth('packetsReceived'),
    isAudible: growth('totalAudioEnergy') > 0.001,
    concealedMs: growth('concealedSamples') / SAMPLES_PER_MS,
    bufferMs: (1000 * growth('jitterBufferDelay')) / growth('jitterBufferEmittedCount'),
  };
}

/** Waits until a page hears the teacher in packets of this duration. */
const hearsPacketsOf = (page, ms) => until(`${page.name} hears packets of ${ms} ms`, async () => [await listen(page)].find(({ packetMs, isAudible }) => isAudible && Math.abs(packetMs - ms) < 4));

for (const name of ['Chromium', 'Firefox']) {
  test(`a student in ${name} gets bundles until the teacher gives them the floor`, TIMEOUT, async (t) => {
    const browser = name === 'Firefox' ? await launchFirefox() : shared.browser;
    const { link, giveFloor } = await startLecture(t, false);
    const student = await joinWithLibrary(browser, link, 'Student');
    t.after(() => (name === 'Firefox' ? browser : student.context()).close());
    await hearsPacketsOf(student, 40);
    const bundled = await listen(student);
    await giveFloor(student);
    const single = await hearsPacketsOf(student, 20);
    t.diagnostic(JSON.stringify({ bundled, single, later: await listen(student) }));
    assertIfIdle(bundled.concealedMs + single.concealedMs <= 40, 'nothing is concealed');
  });
}

/**
 * Drops every 20th RTP packet from a port until the test ends. It goes by sequence number, so that retransmissions are lost
 * too: without a network delay, they would come so soon that the client reports no loss.
 */
function loseEvery20th(t, port) {
  const lowBytes = Array.from({ length: 13 }, (_, index) => 20 * index);
  const rule = `udp sport ${port} @th,64,2 2 @th,88,8 { ${lowBytes.join(', ')} } drop`;
  execFileSync('nft', [`add table inet loss; add chain inet loss input { type filter hook input priority 0; }; add rule inet loss input ${rule}`]);
  t.after(() => execFileSync('nft', ['delete table inet loss']));
}

test('a student who loses packets gets single frames', TIMEOUT, async (t) => {
  const student = await joinWithLibrary(shared.browser, (await startLecture(t, false)).link, 'Student');
  t.after(() => student.context().close());
  await hearsPacketsOf(student, 40);
  const port = await student.evaluate(async () => [...(await window.meeting.pc.getStats()).values()].find(({ type, protocol }) => type === 'remote-candidate' && protocol === 'udp').port);
  loseEvery20th(t, port);
  await hearsPacketsOf(student, 20);
});

test("the released library hears and sees an encrypted lecture, like today's", TIMEOUT, async (t) => {
  const path = execFileSync(fileURLToPath(new URL('../released/library', import.meta.url)), [RELEASE], { encoding: 'utf8' }).trim();
  const { teacher, link } = await startLecture(t, true);
  await teacher.evaluate(() => window.meeting.publish('screen', Object.assign(window.picture(320), { contentHint: 'detail' })).then(() => undefined));
  const fileOf = (url) => (url.endsWith('/plenary.js') ? path : `${dirname(path)}/${basename(url)}`);
  const released = (page) => page.context().route('**/client/*.js', (route) => route.fulfill({ path: fileOf(route.request().url()), contentType: 'text/javascript' }));
  for (const prepare of [released, undefined]) {
    const student = await joinWithLibrary(shared.browser, link, 'Student', { prepare });
    await student.evaluate((participant) => window.meeting.subscribe({ video: { mode: 'tracks', tracks: [{ participant, source: 'screen' }] } }), teacher.id);
    await isSeen(teacher, [student], { source: 'screen' });
    await hearsPacketsOf(student, 20);
    await student.context().close();
  }
});
