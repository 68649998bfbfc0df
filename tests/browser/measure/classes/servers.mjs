// The servers that hold a class. Each has rooms, lets a browser enter, and describes itself to the replay.
import { writeFile } from 'node:fs/promises';

import { join, newPage, signedIn, visit } from '../../lib/browser.mjs';
import { dropFile, pdfFile } from '../../lib/pdf.mjs';
import { folder, startProcess } from '../../lib/process.mjs';
import { post } from '../../lib/rest.mjs';
import { click } from '../../lib/steps.mjs';
import { SDK, startLiveKit } from '../network/livekit.mjs';

/** The server's end of the veth pair. Browsers run beside the server, and the replay at the other end. */
export const ADDRESS = '10.98.0.1';
const PORT = 4500;
/** What the web client's preset denies, as far as it concerns media. */
const LECTURE = { unmute: false, join_unmuted: false, share_screen: false };
const WINDOW = { width: 1280, height: 720 };

/** In the page: `window.tiles` has the videos that the web client last asked for. */
function noteTiles() {
  const { send } = WebSocket.prototype;
  WebSocket.prototype.send = function (text) {
    if (text.includes('"type":"interest"')) window.tiles = JSON.parse(text).video.tracks;
    send.call(this, text);
  };
}

export async function startPlenary(binary, prefix, cleanups) {
  const home = await folder('node');
  await writeFile(`${home}/plenary.toml`, `data_dir = "${home}/data"
    http.listen = "0.0.0.0:${PORT}"
    media.listen = "${ADDRESS}:4520"
    auth.guest_users = true
    limits = { requests = 0, meetings = 0, joins = 0, connections = 0 }`);
  const node = await startProcess(['node', '--init', '--config', `${home}/plenary.toml`], home, /^ready /u, { prefix, binary });
  cleanups.push(() => node.kill('SIGKILL'));
  const origin = `http://127.0.0.1:${PORT}`;
  const { token: host } = await post(origin, '/api/auth/guest', { name: 'Teacher' });
  return {
    pid: node.pid,
    replay: { protocol: 'plenary', url: `ws://${ADDRESS}:${PORT}` },
    async createRoom({ isLecture }) {
      const settings = { meeting_name: 'Optics', meeting_type: 'instant', guests_allowed: true, max_participants: 1000 };
      const { id } = await post(origin, '/api/meeting', { ...settings, ...(isLecture && { attendee_permissions: LECTURE }) }, host);
      await post(origin, `/api/meeting/${id}/start`, {}, host);
      return id;
    },
    token: async (room, name, isHost) => (await post(origin, `/api/meeting/${room}/join`, { participant_name: name }, isHost ? host : undefined)).access_token,
    async enter(browser, room, { isSender, screen, slides, prepare }) {
      const prepareAll = (page) => Promise.all([prepare(page), page.addInitScript(noteTiles), isSender && signedIn(host)(page)]);
      const page = await join(await visit(browser, `${origin}/m/${room}`, { prepare: prepareAll, devices: isSender, viewport: WINDOW, scale: 1 }), 'Ada');
      if (isSender && screen) await click(page, 'screen');
      if (isSender && slides) await dropFile(page, pdfFile(3)).then(() => click(page, 'present-dropped'));
      return page;
    },
  };
}

/** In the page: LiveKit's SDK with the two options that its own meeting application turns on, and the tiles of our page. */
async function joinRoom({ url, token, tiles, isSender, screen }) {
  const room = new window.LivekitClient.Room({ adaptiveStream: true, dynacast: true });
  const free = [...tiles];
  room.on('trackSubscribed', (track, publication) => {
    if (track.kind === 'audio') return void track.attach();
    const place = free.findIndex(({ source }) => track.source.startsWith(source));
    if (place < 0) return publication.setSubscribed(false);
    const [{ width, height }] = free.splice(place, 1);
    Object.assign(document.body.appendChild(track.attach()).style, { position: 'fixed', width: `${width}px`, height: `${height}px` });
  });
  await room.connect(url, token);
  if (isSender) await room.localParticipant.enableCameraAndMicrophone();
  if (isSender && screen) await room.localParticipant.setScreenShareEnabled(true);
}

export async function startLiveKitServer(binary, prefix, cleanups) {
  const server = await startLiveKit(binary, { address: ADDRESS, there: prefix }, cleanups);
  let rooms = 0;
  return {
    pid: server.pid,
    replay: { protocol: 'livekit', url: server.url },
    createRoom: () => Promise.resolve(`room${++rooms}`),
    token: (room, name) => server.token(name, room),
    async enter(browser, room, { isSender, screen, tiles, prepare }) {
      const page = await newPage(browser, { viewport: WINDOW });
      await prepare(page);
      await page.goto(`http://127.0.0.1:${PORT}`);
      await page.addScriptTag({ path: SDK });
      await page.evaluate(joinRoom, { url: server.url, token: await server.token(isSender ? 'sender' : 'receiver', room), tiles, isSender, screen });
      return page;
    },
  };
}
