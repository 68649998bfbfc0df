// A meeting of two pages in Chromium, one in each zone, with speech and small cameras.
import { join, launch, visit } from '../../lib/browser.mjs';
import { smallCamera } from '../../lib/devices.mjs';
import { sum } from '../../lib/numbers.mjs';
import { post } from '../../lib/rest.mjs';
import { clipFlags } from '../network/clips.mjs';
import { figures, hasFrames } from '../network/figures.mjs';
import { Sampler } from '../network/observe.mjs';
import { stopDrawing, trackConnections } from '../network/page.mjs';
import { ZONES } from './zones.mjs';

const TICK_MS = 1000;

/** `cache` is a folder for the clips. `pages` has for each page a function that watches it for some seconds. */
export async function startBrowsers({ origins, hosts }, cache) {
  const flags = ['--no-proxy-server', `--unsafely-treat-insecure-origin-as-secure=${origins}`, ...clipFlags(cache)];
  const browser = await launch(flags, ['WebRtcHideLocalIpsWithMdns'], hosts.clients.chromium);
  const { token } = await post(origins[0], '/api/auth/guest', { name: 'host' });
  const { id } = await post(origins[0], '/api/meeting', { meeting_name: 'Weekly', meeting_type: 'instant', guests_allowed: true }, token);
  await post(origins[0], `/api/meeting/${id}/start`, {}, token);
  const prepare = async (page) => {
    await page.emulateMedia({ reducedMotion: 'reduce' });
    await smallCamera(page);
    for (const script of [trackConnections, stopDrawing]) await page.addInitScript(script);
  };
  const pages = await Promise.all(ZONES.map(async (zone, index) => {
    const page = await join(await visit(browser, `${origins[index]}/m/${id}`, { prepare }), zone);
    return (seconds) => watch(page, zone, seconds);
  }));
  return { pages, stop: () => browser.close() };
}

async function watch(page, zone, seconds) {
  const connection = () => page.evaluate(() => window.plenary.pc?.number);
  const sampler = new Sampler(page);
  const [before] = await Promise.all([connection(), sampler.tick()]);
  const ticks = await sampler.sample(seconds, TICK_MS);
  const { concealed_pct, missing_pct, audio_buffer_ms, frozen_pct, fps, height } = figures(ticks);
  const decoded = sum(ticks, (tick) => tick.audio.bytesReceived + (hasFrames(tick) ? tick.video.bytesReceived - tick.video.retransmittedBytesReceived : 0));
  const decodable_kbps = (8 * decoded) / sum(ticks, ({ ms }) => ms);
  return { zone, concealed_pct, missing_pct, audio_buffer_ms, frozen_pct, fps, height, decodable_kbps, has_moved: before !== (await connection()) };
}
