// Text on a shared screen is sent in AV1. Receivers without AV1 get VP8, and the others don't notice them.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { eventually, join, leave, moves, newPage, signedIn, until, visit } from './lib/browser.mjs';
import { launchFirefox } from './lib/firefox.mjs';
import { inBrowser, inNode, receives, useLiveKit } from './lib/livekit.mjs';
import { startNode } from './lib/process.mjs';
import { ask, post } from './lib/rest.mjs';
import { usesCodecs, videoStreams, withoutAv1, withScreen } from './lib/screens.mjs';
import { click } from './lib/steps.mjs';
import { plays } from './lib/streams.mjs';
import { reportDuration } from './lib/times.mjs';
import { connectStandardClient, received } from './lib/whip.mjs';

const [FIRST_PICTURE_MS, FREEZE_MS] = [2000, 500];
/** VP8 reaches about 35 dB with this text. */
const MIN_PSNR = 36;
const TIMEOUT = { timeout: 600_000 };

process.env.PLENARY__STREAMING__SPARE_CPU_PERCENT = '0';
const shared = useLiveKit(3);

const sends = (page, ...codecs) => usesCodecs(page, 'outbound-rtp', ...codecs);
const decodes = (page, codec) => usesCodecs(page, 'inbound-rtp', codec);
const psnr = (page) => page.evaluate(() => window.screens.psnr([...document.querySelectorAll('video')].find(({ videoWidth }) => videoWidth > 0)));

function open(url, { browser = shared.browser, more } = {}) {
  return visit(browser, url, { devices: false, prepare: (page) => Promise.all([withScreen('text')(page), more?.(page)]) });
}

/** A teacher who shares text and a student, on these origins. `host` sends requests about their meeting. */
async function startLecture(t, [ofTeacher, ofStudent], token = shared.key.admin) {
  const { id } = await post(ofTeacher, '/api/meeting', { meeting_name: 'Optics', meeting_type: 'instant', guests_allowed: true }, token);
  const host = (method, path, body) => ask(method, ofStudent, `/api/meeting/${id}/${path}`, { token, body });
  const teacher = await join(await open(`${ofTeacher}/m/${id}`, { more: signedIn(token) }), 'Teacher');
  const student = await join(await open(`${ofStudent}/m/${id}`), 'Student');
  t.after(async () => {
    assert.deepEqual([...teacher.faults, ...student.faults], []);
    await Promise.all([teacher, student].map((page) => page.context().close()));
  });
  await click(teacher, 'screen');
  return { id, host, teacher, student };
}

/** In the page: `window.longestGap()` returns the longest time between two decoded frames since its last call. */
function timeFrames() {
  const video = [...document.querySelectorAll('video')].find(({ videoWidth }) => videoWidth > 0);
  let [last, longest] = [performance.now(), 0];
  video.requestVideoFrameCallback(function note(now) {
    [last, longest] = [now, Math.max(longest, now - last)];
    video.requestVideoFrameCallback(note);
  });
  window.longestGap = () => [longest, (longest = 0)][0];
}

async function record({ host }) {
  await host('POST', 'recordings/start', {});
  await host('POST', 'recordings/consent', { consent: true });
  const latest = async () => (await host('GET', 'recordings?compose=false')).recordings.at(-1);
  await until('four seconds are recorded', async () => (await latest()).duration_seconds >= 4);
  return async () => {
    await host('POST', 'recordings/stop', {});
    const { id } = await until('the recording is ready', async () => [await latest()].find(({ status }) => status === 'ready'));
    return { id, ...(await host('GET', `recordings/${id}/playback`)) };
  };
}

/** Each connects to an origin, and returns a wait for its first picture, and a way to leave. */
const RECEIVERS = {
  async 'a page'({ id }, origin) {
    const page = await join(await open(`${origin}/m/${id}`, { more: withoutAv1 }), 'Guest');
    return { sees: () => decodes(page, 'VP8'), leave: () => leave(page).then(() => page.context().close()) };
  },
  async 'a WHEP player'({ id }, origin) {
    const { page, location } = await connectStandardClient(shared.browser, `${origin}/m/${id}`, 'whep', {}, withoutAv1);
    const sees = () => until('the player decodes', async () => (await received(page)).frames > 0);
    return { sees, leave: () => fetch(new URL(location, origin), { method: 'DELETE' }).then(() => page.context().close()) };
  },
  async "LiveKit's SDK for browsers"({ id }, origin) {
    const client = await inBrowser(shared.browser, shared.site, origin, await shared.key.token('red', id));
    return { sees: () => receives(client, 'the SDK', ['Teacher'], ['frames']), leave: () => client.page.evaluate(() => window.room.disconnect()).then(client.close) };
  },
  async "LiveKit's SDK for Node.js"({ id }, origin) {
    const client = await inNode(origin, await shared.key.token('blue', id));
    return { sees: () => receives(client, 'the SDK', ['Teacher'], ['frames']), leave: client.close };
  },
  async 'a recording'(lecture, origin) {
    const stop = await record(lecture);
    const playsInVp8 = async () => {
      const { id, clips } = await stop();
      assert.deepEqual([...new Set(clips.map(({ codec }) => codec))], ['vp8']);
      const page = await newPage(shared.browser);
      await signedIn(shared.key.admin)(page);
      await page.goto(`${origin}/m/${lecture.id}/recordings/${id}`);
      await eventually('the recording shows the screen', page, () => [...document.querySelectorAll('video')].some(({ videoWidth }) => videoWidth === 1280));
      await page.context().close();
    };
    return { leave: playsInVp8 };
  },
  async 'a stream'({ host }) {
    const page = await newPage(shared.browser);
    await page.goto((await host('POST', 'stream/start', {})).link.watch_url);
    await plays(page);
    await eventually('the stream shows the white page', page, () => {
      const sheet = new OffscreenCanvas(1, 1).getContext('2d');
      sheet.drawImage(document.querySelector('video'), 0, 0, 1, 1);
      return sheet.getImageData(0, 0, 1, 1).data[1] > 150;
    });
    return { leave: () => host('POST', 'stream/stop', {}).then(() => page.context().close()) };
  },
};

for (const [where, numbers] of [['one node', [0, 0, 0]], ['three nodes', [0, 1, 2]]]) {
  test(`receivers without AV1 come and go on ${where}`, TIMEOUT, async (t) => {
    const origins = numbers.map((number) => shared.origins[number]);
    const lecture = await startLecture(t, origins);
    const { teacher, student } = lecture;
    await sends(teacher, 'AV1');
    await until(`the text has ${MIN_PSNR} dB`, async () => (await psnr(student)) >= MIN_PSNR);
    await student.evaluate(timeFrames);
    for (const [name, start] of Object.entries(RECEIVERS)) {
      await t.test(name, async (t) => {
        await student.evaluate(() => window.longestGap());
        const receiver = await start(lecture, origins[2]);
        const joined = performance.now();
        await receiver.sees?.();
        if (receiver.sees) reportDuration(t, 'until it sees the screen', performance.now() - joined, FIRST_PICTURE_MS);
        await sends(teacher, 'AV1', 'VP8');
        assert.equal((await videoStreams(student, 'inbound-rtp')).find(({ frameWidth }) => frameWidth === 1280).codec, 'AV1');
        await receiver.leave();
        await sends(teacher, 'AV1');
        reportDuration(t, "the student's longest gap", await student.evaluate(() => window.longestGap()), FREEZE_MS);
      });
    }
  });
}

test('Firefox decodes AV1, and shares in VP8', TIMEOUT, async (t) => {
  const { id, teacher, student } = await startLecture(t, shared.origins);
  const browser = await launchFirefox();
  t.after(() => browser.close());
  const fox = await join(await open(`${shared.origins[2]}/m/${id}`, { browser }), 'Fox');
  await decodes(fox, 'AV1');
  await click(teacher, 'screen');
  await click(fox, 'screen');
  await decodes(student, 'VP8');
});

test('a screen with motion is sent in VP8', TIMEOUT, async (t) => {
  const { teacher, student } = await startLecture(t, shared.origins);
  for (const [hint, codec] of [['detail', 'AV1'], ['motion', 'VP8'], ['detail', 'AV1']]) {
    await teacher.evaluate((hint) => void (window.screens.track.contentHint = hint), hint);
    await Promise.all([sends(teacher, codec), decodes(student, codec)]);
  }
});

test('an operator can turn AV1 off, or record it', TIMEOUT, async (t) => {
  for (const [setting, codec] of [['media.av1_screens = false', 'VP8'], ['recording.av1_screens = true', 'AV1']]) {
    const node = await startNode(`media.listen = "127.0.0.1:0"\n${setting}`);
    const lecture = await startLecture(t, [node.origin, node.origin], node.token);
    await sends(lecture.teacher, codec);
    const stop = await record(lecture);
    await Promise.all([sends(lecture.teacher, codec), decodes(lecture.student, codec)]);
    assert.deepEqual([...new Set((await stop()).clips.map((clip) => clip.codec))], [codec.toLowerCase()]);
    await Promise.all([lecture.teacher, lecture.student].map((page) => page.context().close()));
    await node.stop();
  }
});

test("AV1 returns after the loss of the teacher's node", TIMEOUT, async (t) => {
  const { teacher, student } = await startLecture(t, shared.origins.toReversed());
  await sends(teacher, 'AV1');
  await moves(teacher, 'the teacher', () => shared.cluster.kill(3));
  await sends(teacher, 'AV1');
  await decodes(student, 'AV1');
});
