// A call in three pages whose node fails: what people notice of it.
import assert from 'node:assert/strict';

import { eventually, join, receivesMedia, receivesVideos, visit } from './browser.mjs';

const NAMES = ['Ada', 'Bob', 'Cleo'];

/**
 * Before the page loads: a continuous tone in place of the microphone, and `window.watched` for what happens to the call. With
 * `isWarm`, the page keeps an idle media connection to another node.
 */
export const prepare = (isWarm) => (page) =>
  page.addInitScript((warm) => {
    // Scripts of the page run after this event.
    document.addEventListener('readystatechange', () => document.getElementById('app')?.toggleAttribute('data-warm-standby', warm), { once: true });
    const connections = [];
    window.RTCPeerConnection = class extends window.RTCPeerConnection {
      constructor(...args) {
        super(...args);
        connections.push(this);
      }
    };
    const open = navigator.mediaDevices.getUserMedia.bind(navigator.mediaDevices);
    window.watched = { prompts: 0, requests: [], gaps: { audio: 0, video: 0 }, fewest: Infinity };
    window.connected = () => connections.filter(({ connectionState }) => connectionState === 'connected').length;
    navigator.mediaDevices.getUserMedia = async (wanted) => {
      window.watched.prompts += 1;
      const stream = await open(wanted);
      for (const track of stream.getAudioTracks()) {
        track.stop();
        stream.removeTrack(track);
        const context = new AudioContext();
        const destination = context.createMediaStreamDestination();
        // The pitch varies, since Opus sends a steady tone as rarely as silence.
        const [oscillator, vibrato] = [new OscillatorNode(context, { type: 'sawtooth', frequency: 180 }), new OscillatorNode(context, { frequency: 3 })];
        vibrato.connect(new GainNode(context, { gain: 60 })).connect(oscillator.frequency);
        oscillator.connect(new GainNode(context, { gain: 0.3 })).connect(destination);
        for (const source of [oscillator, vibrato]) source.start();
        stream.addTrack(destination.stream.getAudioTracks()[0]);
      }
      return stream;
    };
    window.WebSocket = class extends window.WebSocket {
      constructor(...args) {
        super(...args);
        this.addEventListener('message', ({ data }) => {
          if (data.includes('"ticket"')) window.watched.standbys = (JSON.parse(data).resume ?? JSON.parse(data)).standbys.map(({ node }) => node);
          if (data.includes('"standing_by"')) window.watched.standby = JSON.parse(data).node;
          if (!data.includes('"joined"')) return;
          window.watched.standby = undefined;
          window.watched.isForwarded = JSON.parse(data).resume.serving !== undefined;
          window.watched.node = JSON.parse(data).node;
          window.watched.firstNode ??= window.watched.node;
        });
      }

      send(text) {
        const { type } = JSON.parse(text);
        if (type === 'join' || type === 'offer') window.watched.requests.push(type);
        super.send(text);
      }
    };
    /**
     * The smallest number of tiles, and the longest gaps: in the audio of any speaker and in all video, as they are played.
     * They are ages of the latest packet, so a busy page underestimates them. Benchmarks use `gaps.mjs`.
     */
    window.watch = () => {
      const { watched } = window;
      const latest = new Map();
      const saw = (what, time) => latest.set(what, Math.max(latest.get(what) ?? 0, time));
      const age = (kind, now, what = kind) => (watched.gaps[kind] = Math.max(watched.gaps[kind], now - (latest.get(what) ?? now)));
      setInterval(() => {
        const now = performance.timeOrigin + performance.now();
        watched.fewest = Math.min(watched.fewest, window.plenary.debug().tiles.length);
        const audible = [...document.querySelectorAll('audio')].filter(({ muted }) => !muted).flatMap(({ srcObject }) => srcObject?.getTracks() ?? []);
        for (const receiver of connections.flatMap((pc) => pc.getReceivers())) {
          if (receiver.track.kind === 'video') for (const { timestamp } of receiver.getSynchronizationSources()) saw('video', timestamp);
          else if (audible.includes(receiver.track)) for (const { source, timestamp } of receiver.getContributingSources()) saw(source, timestamp);
        }
        age('video', now);
        for (const speaker of latest.keys()) if (typeof speaker === 'number') age('audio', now, speaker);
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

/** Three people join through this URL, or each through one of a list. The pages of the first `warm` ones prepare for a failure. `devices` sets up each page and its camera. */
export async function startCall(browser, url, warm = 0, devices = undefined) {
  const pages = [];
  for (const [index, name] of NAMES.entries()) {
    const both = async (page) => {
      await devices?.(page, name);
      await prepare(index < warm)(page);
    };
    pages.push(await join(await visit(browser, Array.isArray(url) ? url[index] : url, { prepare: both, scale: devices && 0.5 }), name));
  }
  await all(pages, 'sees the others', showsAll);
  await allReceiveMedia(pages);
  for (const page of pages.slice(0, warm)) await eventually('a second connection is ready', page, () => window.connected() === 2);
  return pages;
}

/**
 * Lets the node of the first page fail, and returns for how long each page had nothing to play, in milliseconds. Nobody may leave, no page may
 * reload, and nobody may be asked for their devices again.
 */
export async function interrupt(pages, fail) {
  const before = await Promise.all(pages.map((page) => page.evaluate(() => {
    window.watch();
    return [window.plenary.debug().participant, window.watched.prompts];
  })));
  const lost = await pages[0].evaluate(() => window.watched.node);

  await fail();

  for (const page of pages) await eventually('the page has left the node', page, (node) => window.watched.node !== node, lost);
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
