// WHIP and WHEP clients in a page.
import { newPage } from './browser.mjs';

/** Connects a page without Plenary's client: sends an offer by HTTP POST and applies the answer. */
export async function connectStandardClient(browser, url, endpoint, directions, prepare = undefined) {
  const page = await newPage(browser);
  await prepare?.(page);
  await page.goto(`${new URL(url).origin}/livez`);
  const location = await page.evaluate(async ({ path, directions }) => {
    const pc = (window.pc = new RTCPeerConnection());
    // Browsers don't decode media that is not played.
    pc.ontrack = ({ track }) => void Object.assign(document.body.appendChild(document.createElement('video')), { srcObject: new MediaStream([track]), autoplay: true });
    const { sender, withoutRtx } = directions;
    const media = sender ? await navigator.mediaDevices.getUserMedia({ audio: true, video: true }) : undefined;
    for (const kind of ['audio', 'video']) {
      const track = media?.getTracks().find((one) => one.kind === kind);
      const transceiver = pc.addTransceiver(track ?? kind, { direction: sender ? 'sendonly' : 'recvonly' });
      if (withoutRtx) transceiver.setCodecPreferences(RTCRtpSender.getCapabilities(kind).codecs.filter(({ mimeType }) => mimeType !== 'video/rtx'));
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
export const received = (page) =>
  page.evaluate(async () => {
    const streams = [...(await window.pc.getStats()).values()].filter(({ type }) => type === 'inbound-rtp');
    const of = (wanted) => streams.find(({ kind }) => kind === wanted);
    return { frames: of('video')?.framesDecoded ?? 0, energy: of('audio')?.totalAudioEnergy ?? 0 };
  });
