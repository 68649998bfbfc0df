// Standard clients that don't know Plenary's signalling: one publishes on a node (WHIP), one subscribes on another
// (WHEP).
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { eventually, join, newPage, receivesMedia, until, visit } from './lib/browser.mjs';
import { useCluster } from './lib/stage.mjs';

const shared = useCluster(2);

/** Connects a page without Plenary's client: sends an offer by HTTP POST and applies the answer. */
async function connectStandardClient(url, endpoint, directions) {
  const page = await newPage(shared.browser);
  await page.goto(`${new URL(url).origin}/livez`);
  const location = await page.evaluate(async ({ path, directions }) => {
    const pc = (window.pc = new RTCPeerConnection());
    // Browsers don't decode media that is not played.
    pc.ontrack = ({ track }) => void Object.assign(document.body.appendChild(document.createElement('video')), { srcObject: new MediaStream([track]), autoplay: true });
    const { sender } = directions;
    const media = sender ? await navigator.mediaDevices.getUserMedia({ audio: true, video: true }) : undefined;
    for (const kind of ['audio', 'video']) {
      const track = media?.getTracks().find((one) => one.kind === kind);
      pc.addTransceiver(track ?? kind, { direction: sender ? 'sendonly' : 'recvonly' });
    }
    await pc.setLocalDescription();
    const response = await fetch(path, { method: 'POST', headers: { 'content-type': 'application/sdp' }, body: pc.localDescription.sdp });
    const body = await response.text();
    if (response.status !== 201) throw new Error(`${response.status} ${body}`);
    await pc.setRemoteDescription({ type: 'answer', sdp: body });
    return response.headers.get('location');
  }, { path: `/${endpoint}/${url.split('/').at(-1)}?name=${endpoint}`, directions });
  return { page, location };
}

/** What the page has decoded so far. */
const received = (page) =>
  page.evaluate(async () => {
    const streams = [...(await window.pc.getStats()).values()].filter(({ type }) => type === 'inbound-rtp');
    const of = (wanted) => streams.find(({ kind }) => kind === wanted);
    return { frames: of('video')?.framesDecoded ?? 0, energy: of('audio')?.totalAudioEnergy ?? 0 };
  });

test('a WHEP client receives a WHIP publisher on another node', { timeout: 180_000 }, async () => {
  const [first, second] = shared.cluster.nodes;
  const guest = await join(await visit(shared.browser, second.url, { devices: false }), 'Guest');
  const publisher = await connectStandardClient(first.url, 'whip', { sender: true });
  await receivesMedia(guest, 'the guest');
  const viewer = await connectStandardClient(second.url, 'whep', { sender: false });
  await until('the WHEP client receives video', async () => (await received(viewer.page)).frames > 30);
  await until('the WHEP client receives audio', async () => (await received(viewer.page)).energy > 1e-4);
  const status = await publisher.page.evaluate(async (path) => (await fetch(path, { method: 'DELETE' })).status, publisher.location);
  assert.equal(status, 200);
  await eventually('the publisher has no tile any more', guest, () => window.plenary.debug().tiles.every(({ name }) => name !== 'whip'));
  assert.deepEqual(guest.faults, []);
});
