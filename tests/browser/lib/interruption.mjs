// A call in three pages whose node fails: what people notice of it.
import assert from 'node:assert/strict';

import { eventually, join, receivesMedia, receivesVideos, visit } from './browser.mjs';

const NAMES = ['Ada', 'Bob', 'Cleo'];

/**
 * Before the page loads: a continuous tone in place of the microphone, and `window.watched` for what happens to the call. With
 * `isWarm`, the page keeps an idle media connection to another node.
 */
const prepare = (isWarm) => (page) =>
  page.addInitScript((warm) => {
    // Scripts of the page run after this event.
    document.addEventListener('readystatechange', () => warm && document.getElementById('app')?.setAttribute('data-warm-standby', ''), { once: true });
    const connections = [];
    window.RTCPeerConnection = class extends window.RTCPeerConnection {
      constructor(...args) {
        super(...args);
        connections.push(this);
      }
    };
    const open = navigator.mediaDevices.getUserMedia.bind(navigator.mediaDevices);
    window.watched = { prompts: 0, gaps: { audio: 0, video: 0 }, fewest: Infinity };
    window.connected = () => connections.filter(({ connectionState }) => connectionState === 'connected').length;
    navigator.mediaDevices.getUserMedia = async (wanted) => {
      window.watched.prompts += 1;
      const stream = await open(wanted);
      for (const track of stream.getAudioTracks()) {
        track.stop();
        stream.removeTrack(track);
        const context = new AudioContext();
        const destination = context.createMediaStreamDestination();
        const oscillator = context.createOscillator();
        oscillator.connect(destination);
        oscillator.start();
        stream.addTrack(destination.stream.getAudioTracks()[0]);
      }
      return stream;
    };
    /** The longest time between two frames that were received and played, and the smallest number of tiles. */
    window.watch = () => {
      const last = {};
      setInterval(() => {
        const { watched } = window;
        watched.fewest = Math.min(watched.fewest, window.plenary.debug().tiles.length);
        for (const kind of ['audio', 'video']) {
          const receivers = connections.flatMap((pc) => pc.getReceivers()).filter(({ track }) => track.kind === kind);
          const played = Math.max(0, ...receivers.flatMap((receiver) => receiver.getSynchronizationSources().map(({ timestamp }) => timestamp)));
          if (last[kind] !== undefined) watched.gaps[kind] = Math.max(watched.gaps[kind], played - last[kind]);
          last[kind] = Math.max(last[kind] ?? 0, played);
        }
      }, 20);
    };
  }, isWarm);

/** Whether the page shows all others, on a single connection. Runs in the page. */
const showsAll = (others) => {
  const { state, tiles, slots } = window.plenary.debug();
  const connections = new Set(slots.map(({ key }) => key.split('/')[0]));
  return state === 'live' && connections.size === 1 && others.every((name) => tiles.some((tile) => tile.name === name && tile.slotMid !== null));
};

async function all(pages, what, condition) {
  for (const [index, page] of pages.entries()) await eventually(`${NAMES[index]} ${what}`, page, condition, NAMES.filter((name) => name !== NAMES[index]));
}

const allReceiveMedia = (pages) => Promise.all(pages.map((page, index) => receivesMedia(page, NAMES[index])));

/** Three people join through this URL. The pages of the first `warm` ones prepare for a failure. */
export async function startCall(browser, url, warm = 0) {
  const pages = [];
  for (const [index, name] of NAMES.entries()) pages.push(await join(await visit(browser, url, { prepare: prepare(index < warm) }), name));
  await all(pages, 'sees the others', showsAll);
  await allReceiveMedia(pages);
  for (const page of pages.slice(0, warm)) await eventually('a second connection is ready', page, () => window.connected() === 2);
  return pages;
}

/**
 * Lets their node fail, and returns for how long each page had nothing to play, in milliseconds. Nobody may leave, no page may
 * reload, and nobody may be asked for their devices again.
 */
export async function interrupt(pages, fail) {
  const before = await Promise.all(pages.map((page) => page.evaluate(() => {
    window.before = window.plenary.pc;
    window.watch();
    return [window.plenary.debug().participant, window.watched.prompts];
  })));

  await fail();

  await all(pages, 'has another connection', () => window.plenary.pc !== window.before);
  await all(pages, 'sees the others again', showsAll);
  await allReceiveMedia(pages);
  const gaps = [];
  for (const [index, page] of pages.entries()) {
    await receivesVideos(page, NAMES[index], 2);
    const { watched, participant } = await page.evaluate(() => ({ watched: window.watched, participant: window.plenary.debug().participant }));
    assert.deepEqual([participant, watched.prompts], before[index]);
    assert.equal(watched.fewest, NAMES.length, 'nobody may leave');
    assert.deepEqual(page.faults, []);
    gaps.push(watched.gaps);
  }
  return gaps;
}
