// Connects a sender and a receiver, through Plenary's web client, through LiveKit or directly.
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { get } from 'node:http';
import { fileURLToPath } from 'node:url';

import { join, launch, newPage, visit } from '../../lib/browser.mjs';
import { launchFirefox } from '../../lib/firefox.mjs';
import { folder, runCommand, startProcess } from '../../lib/process.mjs';
import { post } from '../../lib/rest.mjs';
import { startSwitch } from '../../lib/switch.mjs';
import { clipFlags, PICTURE } from './clips.mjs';
import { HOSTS, Links } from './links.mjs';
import { joinRoom, startLiveKit } from './livekit.mjs';
import { stopDrawing, trackConnections } from './page.mjs';
import { DIRECT, isLiveKit, isPlenary } from './rows.mjs';

const SITE = fileURLToPath(new URL('site.mjs', import.meta.url));
const [NODE_PORT, SITE_PORT] = [4500, 8000];

/** Starts what all calls share: the network and two Chromiums. `cache` is a folder for the clips, and `server` LiveKit's binary. */
export async function startTestbed(cache, server) {
  const network = await startSwitch(HOSTS);
  const addresses = Object.values(network.hosts).map(({ address }) => address);
  const origins = addresses.flatMap((address) => [NODE_PORT, SITE_PORT].map((port) => `http://${address}:${port}`));
  const flags = ['--no-proxy-server', `--unsafely-treat-insecure-origin-as-secure=${origins}`];
  const start = (host, more) => launch([...flags, ...more], ['WebRtcHideLocalIpsWithMdns'], network.hosts[host].chromium);
  const [sender, receiver] = await Promise.all([start('sender', clipFlags(cache)), start('receiver', [])]);
  const startFirefox = () => launchFirefox({ 'dom.securecontext.allowlist': addresses.join(), 'network.proxy.type': 0, 'layout.frame_rate': 60 });
  return { network, sender, receiver, startFirefox, server };
}

/** Starts the call of a row, and adds to `cleanups` what ends it. `impair` returns a function that ends the impairment. */
export async function startCall(testbed, { label, seed, settings }, cleanups) {
  const { network } = testbed;
  const { sender, origin, edge } = network.hosts;
  const links = new Links(network, settings);
  await links.restore();
  const browsers = { sender: testbed.sender, receiver: settings.firefox ? await testbed.startFirefox() : testbed.receiver };
  if (settings.firefox) cleanups.push(() => browsers.receiver.close());
  const prepare = async (page) => {
    cleanups.push(() => page.context().close());
    await page.emulateMedia?.({ reducedMotion: 'reduce' });
    await page.addInitScript(trackConnections);
    if (!settings.drawn) await page.addInitScript(stopDrawing);
  };
  const servers = label === DIRECT ? [] : [origin, edge].slice(0, settings.nodes);
  // The download shares a queue with the media only if both come from the same host.
  const site = !isPlenary(label) || settings.download ? await startSite(servers.at(-1) ?? sender, cleanups) : undefined;
  const connect = async () => {
    if (isPlenary(label)) return joinMeeting(browsers, await startMeeting(servers, settings, cleanups), prepare, settings);
    const empty = await openSite(browsers, site, prepare);
    return isLiveKit(label) ? joinRoom(empty, await startLiveKit(testbed.server, origin, cleanups), settings) : callDirectly(empty, settings);
  };
  const pages = await connect();
  const impair = async () => {
    await links.impair(seed);
    const traffic = await links.watch();
    const endDownload = settings.download ? startDownload(site) : undefined;
    return async () => {
      const figures = { ...(await traffic()), ...endDownload?.() };
      if (settings.move) await network.move('receiver');
      await links.restore();
      return figures;
    };
  };
  return { ...pages, impair };
}

export async function startSite({ address, there: [command, ...words] }, cleanups) {
  const child = spawn(command, [...words, process.execPath, SITE, address, SITE_PORT], { stdio: ['ignore', 'pipe', 'inherit'] });
  cleanups.push(() => child.kill() && once(child, 'exit'));
  await once(child.stdout, 'data');
  return `http://${address}:${SITE_PORT}`;
}

/** Returns a function that ends the download, and gives its rate. */
function startDownload(site) {
  const start = Date.now();
  let bytes = 0;
  let failure;
  const request = get(`${site}/download`, (response) => response.on('data', ({ length }) => (bytes += length)));
  request.on('error', (error) => (failure = error));
  return () => {
    if (failure) throw failure;
    request.destroy();
    return { download_kbps: (8 * bytes) / (Date.now() - start) };
  };
}

/** Starts a node on each host, and returns the link to a meeting on each. */
async function startMeeting(hosts, { encrypted }, cleanups) {
  let membership = ['--init'];
  for (const host of hosts) {
    const home = await folder('node');
    await writeFile(`${home}/plenary.toml`, `data_dir = "${home}/data"
      http.listen = "${host.address}:${NODE_PORT}"
      control.listen = "${host.address}:4510"
      media_link.listen = "${host.address}:4511"
      media = { listen = "${host.address}:4520", placement = "arrival" }
      auth.guest_users = true`);
    const node = await startProcess(['node', '--config', `${home}/plenary.toml`, ...membership], home, /^ready /u, { prefix: host.there });
    cleanups.push(() => node.kill('SIGKILL'));
    if (host === hosts.at(-1)) break;
    const [token] = /plenary-join_\S+/u.exec(await runCommand('token', '--data-dir', `${home}/data`));
    membership = ['--join', `${host.address}:4510`, '--token', token];
  }
  const origins = hosts.map(({ address }) => `http://${address}:${NODE_PORT}`);
  const { token } = await post(origins[0], '/api/auth/guest', { name: 'host' });
  const { id } = await post(origins[0], '/api/meeting', { meeting_name: 'Weekly', meeting_type: 'instant', guests_allowed: true, e2ee: encrypted > 0 }, token);
  await post(origins[0], `/api/meeting/${id}/start`, {}, token);
  const key = encrypted ? `#key=${randomBytes(32).toString('base64url')}` : '';
  return origins.map((origin) => `${origin}/m/${id}${key}`);
}

async function joinMeeting(browsers, urls, prepare, settings) {
  const enter = async (browser, url, name, options) => join(await visit(browser, url, { prepare, ...options }), name);
  const listener = { devices: false, scale: 1 };
  const [sender, receiver, healthy] = await Promise.all([
    enter(browsers.sender, urls[0], 'Ada'),
    enter(browsers.receiver, urls.at(-1), 'Bob', listener),
    settings.healthy ? enter(browsers.sender, urls.at(-1), 'Cy', listener) : undefined,
  ]);
  return { sender, receiver, healthy };
}

async function openSite(browsers, site, prepare) {
  const open = async (browser) => {
    const page = await newPage(browser);
    await prepare(page);
    await page.goto(site);
    return page;
  };
  const [sender, receiver] = await Promise.all([open(browsers.sender), open(browsers.receiver)]);
  return { sender, receiver };
}

async function callDirectly({ sender, receiver }, { direct_kbps }) {
  for (const page of [sender, receiver]) {
    await page.evaluate(() => {
      const pc = (window.pc = new RTCPeerConnection({ bundlePolicy: 'max-bundle' }));
      pc.ontrack = ({ streams }) => (document.querySelector('video').srcObject = streams[0]);
      window.describe = async () => {
        await Promise.all([new Promise((resolve) => (pc.onicecandidate = resolve)), pc.setLocalDescription()]);
        return pc.localDescription.toJSON();
      };
    });
  }
  const offer = await sender.evaluate(async ({ width, height, kbps }) => {
    const stream = await navigator.mediaDevices.getUserMedia({ audio: true, video: { width, height } });
    for (const track of stream.getTracks()) {
      const encoding = track.kind === 'video' && kbps > 0 ? { maxBitrate: kbps * 1000 } : {};
      window.pc.addTransceiver(track, { direction: 'sendonly', streams: [stream], sendEncodings: [encoding] });
    }
    return window.describe();
  }, { ...PICTURE, kbps: direct_kbps });
  const answer = await receiver.evaluate((remote) => window.pc.setRemoteDescription(remote).then(window.describe), offer);
  await sender.evaluate((remote) => window.pc.setRemoteDescription(remote), answer);
  return { sender, receiver };
}
