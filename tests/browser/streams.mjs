// A meeting on two of three nodes is streamed through a cache and to an RTMP server. Each person has a colour and a tone.
// Few pages are open at a time, since the encoder gets only the CPU time that they leave.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, statSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { pipeline } from 'node:stream';
import { test } from 'node:test';
import { createServer as createTlsServer } from 'node:tls';

import { eventually, join, newPage, reload, signedIn, until, visit } from './lib/browser.mjs';
import { onlyCodec } from './lib/devices.mjs';
import { launchFirefox } from './lib/firefox.mjs';
import { inspect } from './lib/inspect.mjs';
import { sum } from './lib/numbers.mjs';
import { chooseFromMore } from './lib/panels.mjs';
import { screenshot } from './lib/pictures.mjs';
import { folder } from './lib/process.mjs';
import { ask } from './lib/rest.mjs';
import { useCluster } from './lib/stage.mjs';
import { byId, click, says } from './lib/steps.mjs';
import { CACHE, createMeeting, ffmpeg, listen, plays, processes, RTMP, RTMP_PORT, startCache, startRtmp, STREAMING } from './lib/streams.mjs';
import { reportDuration } from './lib/times.mjs';

const COLOURS = { Ada: [220, 30, 30], Bob: [30, 200, 30], Cleo: [220, 30, 220], screen: [30, 30, 220] };
/** In Hz. None is a harmonic of another. */
const TONES = { Ada: 440, Bob: 700, Cleo: 1130 };
const SAMPLE_RATE = 8000;
const SECRET = 'k3y-s3cret';
const KEYS = { plain: `${SECRET}-plain`, secure: `${SECRET}-secure`, refused: `${SECRET}-refused` };
const SMALL = { width: 800, height: 600 };
const TAKEOVER_MS = 15_000;

const certificates = await folder('certificates');
function certify(name, ...options) {
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', `${name}.key`];
  execFileSync('openssl', ['req', '-x509', ...key, '-subj', `/CN=${name}`, '-out', `${name}.pem`, ...options], { cwd: certificates, stdio: 'pipe' });
  return { key: readFileSync(`${certificates}/${name}.key`), cert: readFileSync(`${certificates}/${name}.pem`) };
}
certify('root');
Object.assign(process.env, STREAMING, { SSL_CERT_FILE: `${certificates}/root.pem` });
const shared = useCluster(3);

/** Terminates TLS for the RTMP server, with a trusted certificate for this name. Returns the URL. */
async function startRtmps(t, name) {
  const identity = certify('server', '-CA', 'root.pem', '-CAkey', 'root.key', '-addext', `subjectAltName=${name}`, '-addext', 'basicConstraints=CA:FALSE');
  const server = createTlsServer(identity, (socket) => pipeline(socket, connect(RTMP_PORT, '127.0.0.1'), socket, () => socket.destroy()));
  return `rtmps://${await listen(t, server)}/live`;
}

/** In the page: devices of one colour and one tone, which sounds while `window.speaks` is set. */
function fakeDevices({ colour, screen, frequency }) {
  const video = (rgb, width, height) => {
    const canvas = Object.assign(document.createElement('canvas'), { width, height });
    const sheet = Object.assign(canvas.getContext('2d'), { fillStyle: `rgb(${rgb})` });
    setInterval(() => sheet.fillRect(0, 0, width, height), 200);
    return canvas.captureStream().getTracks();
  };
  const audio = () => {
    const context = new AudioContext();
    const [tone, volume, output] = [new OscillatorNode(context, { frequency }), new GainNode(context, { gain: 0 }), context.createMediaStreamDestination()];
    tone.connect(volume).connect(output);
    tone.start();
    // A steady tone would count as background noise.
    let beat = 0;
    setInterval(() => volume.gain.setTargetAtTime(window.speaks && ++beat % 4 > 0 ? 0.4 : 0, context.currentTime, 0.01), 120);
    return output.stream.getTracks();
  };
  navigator.mediaDevices.getUserMedia = async (wanted) => new MediaStream([...(wanted.video ? video(colour, 320, 180) : []), ...(wanted.audio ? audio() : [])]);
  navigator.mediaDevices.getDisplayMedia = async () => new MediaStream(video(screen, 640, 360));
}

/** In the page: adds `window.sample()`. It decodes the player's last audio segment, since Firefox plays no sound without a device. */
function samplePlayer(rate) {
  let [header, segments] = [undefined, []];
  const { addSourceBuffer } = MediaSource.prototype;
  MediaSource.prototype.addSourceBuffer = function (type) {
    const buffer = addSourceBuffer.call(this, type);
    if (!type.startsWith('audio')) return buffer;
    buffer.appendBuffer = (data) => {
      if (String.fromCharCode(...data.subarray(4, 8)) === 'ftyp') header = data.slice();
      else segments = [header, data.slice()];
      SourceBuffer.prototype.appendBuffer.call(buffer, data);
    };
    return buffer;
  };
  let sound = { samples: [] };
  window.sample = async () => {
    // Sampling takes CPU time from the encoder, so limit its rate.
    await new Promise((resolve) => setTimeout(resolve, 300));
    if (segments.length > 0 && sound.of !== segments) {
      const of = segments;
      const decoded = await new OfflineAudioContext(1, 1, rate).decodeAudioData(await new Blob(of).arrayBuffer());
      sound = { of, samples: Array.from(decoded.getChannelData(0).subarray(0, rate / 2), (value) => Math.round(value * 1000) / 1000) };
    }
    const sheet = Object.assign(document.createElement('canvas'), { width: 16, height: 9 }).getContext('2d');
    sheet.drawImage(document.querySelector('video'), 0, 0, 16, 9);
    // The drivers transfer one string much faster than many numbers.
    return JSON.stringify({ pixels: [...sheet.getImageData(0, 0, 16, 9).data], samples: sound.samples });
  };
}

const FRAME_BYTES = 16 * 9 * 4;
const chunks = (values, size) => Array.from({ length: Math.floor(values.length / size) }, (_, index) => values.slice(index * size, (index + 1) * size));

/** Who is in an RGBA frame of 16 by 9 pixels, such as "Ada screen". */
function seenIn(frame) {
  const has = (colour) => chunks(frame, 4).some((pixel) => colour.every((value, channel) => Math.abs(pixel[channel] - value) < 50));
  return Object.keys(COLOURS).filter((name) => has(COLOURS[name])).join(' ');
}

/** Whose tones are in any tenth of a second of the samples. */
function heardIn(samples) {
  const amplitude = (part, hertz) => {
    const along = (wave) => part.reduce((total, value, index) => total + value * wave((2 * Math.PI * hertz * index) / SAMPLE_RATE), 0);
    return (2 * Math.hypot(along(Math.sin), along(Math.cos))) / part.length;
  };
  return Object.keys(TONES).filter((name) => chunks(samples, SAMPLE_RATE / 10).some((part) => amplitude(part, TONES[name]) > 0.04)).join(' ');
}

/** Waits until a watch page has exactly these people. */
async function shows(page, seen, heard) {
  let last;
  await until(`the viewer sees "${seen}" and hears "${heard}"`, async () => {
    const { pixels, samples } = JSON.parse(await page.evaluate(() => window.sample()));
    last = [seenIn(pixels), heardIn(samples)];
    assert.doesNotMatch(last.join(), /Cleo/u);
    return last[0] === seen && last[1] === heard;
  }).catch((error) => assert.fail(`${error.message}\nlast sample: ${JSON.stringify(last)}`));
}

/** The changes of picture and sound in a recording, such as "Ada,Bob,Ada". */
async function contentOf(file) {
  const frames = await ffmpeg('-skip_loop_filter', 'all', '-i', file, '-an', '-vf', 'scale=16:9:flags=neighbor', '-pix_fmt', 'rgba', '-f', 'rawvideo', '-');
  const sound = await ffmpeg('-i', file, '-vn', '-ac', '1', '-ar', String(SAMPLE_RATE), '-f', 'f32le', '-');
  const changes = (names) => names.filter(Boolean).filter((name, index, all) => name !== all[index - 1]).join();
  return { seen: changes(chunks(frames, FRAME_BYTES).map(seenIn)), heard: changes(chunks(new Float32Array(new Uint8Array(sound).buffer), SAMPLE_RATE / 2).map(heardIn)) };
}

const speaks = (page, isOn) => page.evaluate((value) => void (window.speaks = value), isOn);
const hasState = (page, state) => byId(page, 'watch', `[data-state=${state}]`).waitFor();

async function close(page) {
  assert.deepEqual(page.faults, []);
  await page.context().close();
}

async function enterTarget(page, url, key) {
  await click(page, 'add-target');
  await page.getByTestId('target-url').last().fill(url);
  await page.getByTestId('target-key').last().fill(key);
}

test('a stream has everyone who agrees and nobody else, whatever happens to its node', { timeout: 600_000 }, async (t) => {
  const { cluster, browser } = shared;
  const { nodes } = cluster;
  const [cache, rtmp, { id, token }] = await Promise.all([startCache(nodes), startRtmp(), createMeeting(cluster)]);
  t.after(cache.stop);
  t.after(rtmp.stop);
  const [problems, responses] = [[], []];
  const began = performance.now();
  const done = (step) => console.log(`${Math.round((performance.now() - began) / 1000)} s: ${step}`);
  const request = (method, path, body) => ask(method, nodes[0].origin, `/api/meeting/${id}/${path}`, { token, body });
  const check = async (page, name) => {
    problems.push(...(await inspect(page, name)));
    await page.setViewportSize(SMALL);
  };
  const enter = async (name, node, setUp) => {
    const prepare = async (page) => {
      await page.addInitScript(fakeDevices, { colour: COLOURS[name], screen: COLOURS.screen, frequency: TONES[name] });
      page.on('websocket', (socket) => socket.on('framereceived', ({ payload }) => responses.push(payload)));
      page.on('response', (response) => response.url().includes(`${id}/stream`) && responses.push(response.text().catch(String)));
      await setUp?.(page);
    };
    return join(await visit(browser, `${node.origin}/m/${id}`, { prepare, viewport: SMALL }), name);
  };
  const watch = async (inBrowser, url) => {
    const page = await newPage(inBrowser, { viewport: SMALL, deviceScaleFactor: 0.5 });
    await page.addInitScript(samplePlayer, SAMPLE_RATE);
    await page.goto(url);
    return page;
  };

  const logo = btoa('<svg xmlns="http://www.w3.org/2000/svg" width="32" height="32"><circle cx="16" cy="16" r="16" fill="teal"/></svg>');
  await ask('PATCH', nodes[0].origin, '/api/branding', { token, body: { name: 'North School', logo } });

  // The link exists before the stream.
  const ada = await enter('Ada', nodes[0], signedIn(token));
  const bob = await enter('Bob', nodes[1], onlyCodec('VP9'));
  await chooseFromMore(ada, 'stream');
  await click(ada, 'create-link');
  const link = await byId(ada, 'watch-link').getAttribute('href');
  assert.ok(link.startsWith(`${CACHE}/live/`), link);
  let viewer = await watch(browser, link);
  await hasState(viewer, 'waiting');
  await eventually('the logo is shown', viewer, () => document.querySelector('header img')?.naturalWidth > 0);
  await check(viewer, 'watch-waiting');
  assert.ok(!cache.requests().some(({ path }) => path.includes('/assets/hls')), 'the player is loaded only for a live stream');
  await enterTarget(ada, RTMP, KEYS.plain);
  await enterTarget(ada, await startRtmps(t, 'DNS:other.test'), KEYS.refused);
  await check(ada, 'stream-setup');
  await click(ada, 'start-stream');

  const failed = byId(ada, 'stream-target', '[data-state=failed]');
  await failed.getByText(/certificate/iu).waitFor();
  const warning = ada.getByText('The connection failed.', { exact: true });
  await warning.waitFor();
  await enterTarget(ada, await startRtmps(t, 'IP:127.0.0.1'), KEYS.secure);
  await click(ada, 'connect-target');
  await ada.locator('[data-testid=stream-target][data-state=live]').nth(1).waitFor();
  await check(ada, 'stream-live');
  responses.push(JSON.stringify(await request('GET', 'stream')));
  await failed.getByRole('button').click();
  await Promise.all([failed, warning].map((one) => one.waitFor({ state: 'detached' })));
  done('the targets are connected');

  assert.equal(await ada.getByTestId('stream-question').count(), 0, 'the host has agreed by starting');
  await byId(bob, 'stream-question').waitFor();
  await check(bob, 'stream-question');
  await click(bob, 'stream-agree');
  await says(ada, 'stream-people', 'Bob');
  await reload(bob, 'Bob');
  assert.equal((await byId(bob, 'live-indicator').innerText()).trim(), 'LIVE', 'consent survives a reload');
  const latecomer = await visit(browser, `${nodes[1].origin}/m/${id}`, { devices: false, viewport: SMALL });
  await byId(latecomer, 'stream-choice').waitFor();
  await check(latecomer, 'stream-choice');
  await latecomer.context().close();
  // Cleo speaks all the time, before and after she declines.
  const cleo = await enter('Cleo', nodes[1]);
  await speaks(cleo, true);
  await says(cleo, 'live-indicator', 'without you');
  assert.doesNotMatch(await byId(ada, 'stream-people').innerText(), /Cleo/u);
  await click(ada, 'close-stream');

  // Each turn also changes the codec or the size.
  const takeTurns = async (page, name) => {
    await speaks(ada, true);
    await plays(page);
    await shows(page, 'Ada', 'Ada');
    await Promise.all([speaks(ada, false), speaks(bob, true)]);
    await shows(page, 'Bob', 'Bob');
    await click(ada, 'screen');
    await shows(page, 'Bob screen', 'Bob');
    await screenshot('screen', { [name]: page });
    await Promise.all([click(ada, 'screen'), speaks(bob, false)]);
    done(`${name} has played each turn`);
  };
  await takeTurns(viewer, 'chromium');
  await close(viewer);
  await click(cleo, 'stream-decline');
  const firefox = await launchFirefox();
  await takeTurns(await watch(firefox, link), 'firefox');
  await firefox.close();
  await close(cleo);

  await speaks(bob, true);
  viewer = await watch(browser, link);
  await click(viewer, 'unmute');
  await eventually('the sound is on', viewer, () => !document.querySelector('video').muted);
  const speaker = await bob.evaluate(() => window.plenary.debug().participant);
  await request('POST', 'captions', { captions: [{ text: 'Congratulations!', participant_id: speaker }] });
  await eventually('the caption is shown', viewer, () => document.querySelector('video').textTracks[0]?.activeCues?.[0]?.text.includes('Congratulations!'));
  await check(viewer, 'watch-live');
  await shows(viewer, 'Bob', 'Bob');
  await click(bob, 'live-indicator');
  await click(bob, 'stream-me');
  await speaks(ada, true);
  await shows(viewer, 'Ada', 'Ada');
  await close(bob);
  done('Bob has withdrawn his consent');

  await request('POST', 'pause');
  await shows(viewer, '', '');
  await request('POST', 'resume');
  await shows(viewer, 'Ada', 'Ada');

  const commands = processes().children.map(({ command }) => command).join('\n');
  assert.match(commands, /ffmpeg/u);
  assert.equal(rtmp.recordings(KEYS.plain).length, 1, 'nothing has interrupted the stream');
  const ids = await Promise.all(nodes.map(({ number }) => cluster.id(number)));
  const documentAge = () => viewer.evaluate(() => performance.timeOrigin);
  const survives = async (fault) => {
    const { number } = nodes[ids.indexOf((await request('GET', 'stream')).stream.node)];
    const [source, opened, count] = [await plays(viewer), await documentAge(), rtmp.recordings(KEYS.plain).length];
    const from = performance.now();
    await cluster[fault](number);
    await plays(viewer, source);
    reportDuration(t, `the page plays again after a ${fault}`, performance.now() - from, TAKEOVER_MS);
    await until('the RTMP server is fed again', () => sum(rtmp.recordings(KEYS.plain).slice(count), (file) => statSync(file).size) > 20_000);
    await shows(viewer, 'Ada', 'Ada');
    assert.equal(await documentAge(), opened, 'the page has not reloaded');
    done(`the stream has survived a ${fault}`);
    return number;
  };
  const killed = await survives('kill');
  const killedLog = await cluster.log(killed);
  await cluster.start(killed);
  await cluster.untilReady(killed);
  await survives('drain');
  await close(viewer);

  // Another site embeds the player.
  await click(ada, 'live-indicator');
  await ada.evaluate(() => void (navigator.clipboard.writeText = async (text) => void (window.copied = text)));
  await click(ada, 'copy-embed');
  const code = await ada.evaluate(() => window.copied);
  const site = await listen(t, createServer((_, response) => response.setHeader('content-type', 'text/html').end(code)));
  viewer = await watch(browser, `http://${site}`);
  const [, frame] = viewer.frames();
  await plays(frame);
  assert.deepEqual(await frame.locator('video').evaluate((video) => [video.clientWidth, video.clientHeight]), [640, 360]);

  await click(ada, 'revoke-link');
  await click(ada, 'confirm-revoke-link');
  await hasState(frame, 'invalid');
  await until('the playlist is gone', async () => (await fetch(`${link}/720p.m3u8`)).status === 404);
  await click(ada, 'create-link');
  await viewer.goto(await byId(ada, 'watch-link').getAttribute('href'));
  await plays(viewer);
  await click(ada, 'stop-stream');
  await click(ada, 'confirm-stop-stream');
  await byId(ada, 'live-indicator').waitFor({ state: 'detached' });
  await hasState(viewer, 'ended');
  await check(viewer, 'watch-ended');
  await until('the encoder has ended', () => processes().children.length === 0);
  const texts = await Promise.all([commands, killedLog, ...responses, ...nodes.map(({ number }) => cluster.log(number))]);
  await Promise.all([ada, viewer].map(close));
  done('the stream has ended');

  const [first, ...later] = await Promise.all([...rtmp.recordings(KEYS.plain), rtmp.recordings(KEYS.secure).at(-1)].map(contentOf));
  assert.match(first.seen, /Ada,Bob,.*Bob screen,.*Ada,Bob,.*Bob screen,.*Ada$/u);
  assert.match(first.heard, /Ada,.*Bob,.*Ada,.*Bob,Ada$/u);
  assert.doesNotMatch(first.seen + first.heard, /Cleo/u);
  for (const content of later) assert.deepEqual(content, { seen: 'Ada', heard: 'Ada' });
  assert.deepEqual(rtmp.recordings(KEYS.refused), []);
  assert.deepEqual(texts.join('\n').split('\n').filter((line) => line.includes(SECRET)), []);
  // 499 is nginx's status for a request that the client has abandoned.
  const hasCacheHeader = ({ status, caching }) => status === '499' || (/max-age=[1-9]/u.test(caching) && !/private|no-/u.test(caching));
  assert.deepEqual(cache.requests().filter((one) => !/^\/(?:live|assets)\/[^?]+$/u.test(one.path) || one.cookies !== '' || !hasCacheHeader(one)), []);
  assert.deepEqual(problems, []);
});
