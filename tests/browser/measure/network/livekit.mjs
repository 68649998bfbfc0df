// Connects a sender and a receiver through LiveKit's server, with its JavaScript SDK.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createRequire } from 'node:module';

import { AccessToken } from 'livekit-server-sdk';

import { until } from '../../lib/browser.mjs';
import { PICTURE } from './clips.mjs';

/** For `require`, the package has a script that defines `window.LivekitClient`. */
export const SDK = createRequire(import.meta.url).resolve('livekit-client');
const [HTTP_PORT, MEDIA_PORT, STUN_PORT] = [4500, 4520, 3478];

export function liveKitVersion(file) {
  const [, version] = /^livekit-server version (\S+)/u.exec(execFileSync(file, ['--version'], { encoding: 'utf8' })) ?? [];
  if (version === undefined) throw new Error(`--server ${file}: expected LiveKit's server`);
  return version;
}

/** Starts the server on a host. Returns its `url` and `pid`, and `token(identity, room)`, which signs an access token. */
export async function startLiveKit(file, { address, there: [command, ...words] }, cleanups) {
  const [key, secret] = ['bench', randomBytes(32).toString('hex')];
  // Without a STUN server in its configuration, it sends clients to public ones.
  const rtc = { node_ip: address, use_external_ip: false, udp_port: MEDIA_PORT, stun_servers: [`${address}:${STUN_PORT}`] };
  const configuration = JSON.stringify({ port: HTTP_PORT, keys: { [key]: secret }, rtc });
  const child = spawn(command, [...words, file, '--config-body', configuration], { stdio: ['ignore', 'pipe', 'pipe'] });
  cleanups.push(() => child.kill('SIGKILL') && once(child, 'exit'));
  let log = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => (log += data));
  await until("LiveKit's server answers", () => {
    assert.ok((child.exitCode ?? child.signalCode) === null, `LiveKit's server has ended: ${log.trim().split('\n').at(-1)}`);
    return fetch(`http://${address}:${HTTP_PORT}`).then(({ ok }) => ok, () => false);
  });
  const token = (identity, room = 'weekly') => {
    const access = new AccessToken(key, secret, { identity });
    access.addGrant({ room, roomJoin: true });
    return access.toJwt();
  };
  return { url: `ws://${address}:${HTTP_PORT}`, pid: child.pid, token };
}

/** The SDK has its defaults, except for the camera's size and the video limit of the direct call. */
export async function joinRoom(pages, { url, token }, { direct_kbps }) {
  const enter = async ([identity, page]) => {
    await page.addScriptTag({ path: SDK });
    await page.evaluate(async (given) => {
      const room = (window.room = new window.LivekitClient.Room());
      room.on('trackSubscribed', (track) => document.body.append(track.attach()));
      await room.connect(given.url, given.token);
    }, { url, token: await token(identity) });
  };
  await Promise.all(Object.entries(pages).map(enter));
  await pages.sender.evaluate(async ({ width, height, kbps }) => {
    const me = window.room.localParticipant;
    const limit = kbps > 0 ? { videoEncoding: { maxBitrate: kbps * 1000, maxFramerate: 30 } } : {};
    await Promise.all([me.setMicrophoneEnabled(true), me.setCameraEnabled(true, { resolution: { width, height } }, limit)]);
  }, { ...PICTURE, kbps: direct_kbps });
  return pages;
}
