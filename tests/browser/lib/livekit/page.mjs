// A participant with `livekit-client`; see ../livekit.mjs.
import * as livekit from 'livekit-client';

import { counters } from './colours.mjs';

const { Room, RoomEvent, Track } = livekit;

function camera(colour, width) {
  const canvas = Object.assign(document.createElement('canvas'), { width, height: (width * 9) / 16 });
  const sheet = canvas.getContext('2d');
  setInterval(() => {
    sheet.fillStyle = `rgb(${colour})`;
    sheet.fillRect(0, 0, canvas.width, canvas.height);
    sheet.fillStyle = 'black';
    sheet.fillRect(Math.random() * width, 0, 20, 20);
  }, 250);
  return canvas.captureStream().getVideoTracks()[0];
}

/** The browser's fake microphone plays a tone, which noise suppression would remove. */
async function microphone() {
  const audio = { noiseSuppression: false, echoCancellation: false };
  return (await navigator.mediaDevices.getUserMedia({ audio })).getAudioTracks()[0];
}

window.livekit = livekit;
window.start = async ({ url, token, colours, options: { width = 160, connect, passphrase, ...options } }) => {
  const { heard, from, countFrame, countPacket } = counters(colours);
  const keyProvider = new livekit.ExternalE2EEKeyProvider();
  const encryption = passphrase && { keyProvider, worker: new Worker('/worker.js', { type: 'module' }) };
  const room = (window.room = new Room({ ...options, encryption }));
  if (encryption) await keyProvider.setKey(passphrase).then(() => room.setE2EEEnabled(true));
  const probe = Object.assign(document.createElement('canvas'), { width: 1, height: 1 }).getContext('2d', { willReadFrequently: true });
  window.packets = [];
  room.on(RoomEvent.DataReceived, (payload, sender, _, topic) => (topic ? window.packets.push(topic) : countPacket(payload, sender)));
  window.reconnected = new Promise((resolve) => room.once(RoomEvent.Reconnected, resolve));
  room.on(RoomEvent.Disconnected, (reason) => (window.reason = livekit.DisconnectReason[reason]));
  room.on(RoomEvent.TrackUnsubscribed, (track) => document.getElementById(track.sid)?.remove());
  room.on(RoomEvent.TrackSubscribed, (track, _, { name }) => {
    const element = document.body.appendChild(Object.assign(track.attach(), { id: track.sid }));
    if (track.kind !== Track.Kind.Video) return;
    Object.assign(element.style, { width: '160px', height: '90px' });
    element.requestVideoFrameCallback(function look() {
      // An ended video draws nothing, which would leave another participant's colour.
      probe.clearRect(0, 0, 1, 1);
      probe.drawImage(element, 4, element.videoHeight / 2, 8, 8, 0, 0, 1, 1);
      countFrame(name, probe.getImageData(0, 0, 1, 1).data);
      element.requestVideoFrameCallback(look);
    });
  });
  const energies = new WeakMap();
  window.heard = async () => {
    for (const { name, audioTrackPublications } of room.remoteParticipants.values()) {
      for (const { track } of audioTrackPublications.values()) {
        const energy = (await track?.getReceiverStats().catch(() => undefined))?.totalAudioEnergy ?? 0;
        if (energy < (energies.get(track) ?? 0) + 1e-4) continue;
        energies.set(track, energy);
        from(name).loud += 1;
      }
    }
    return heard;
  };

  await room.connect(url, token, connect);
  const me = room.localParticipant;
  const video = camera(colours[me.name], width);
  const publish = () => me.publishTrack(video, { source: Track.Source.Camera });
  await Promise.all([publish(), me.publishTrack(await microphone(), { source: Track.Source.Microphone })]);
  window.republish = async () => {
    await me.unpublishTrack(video, false);
    await publish();
  };
  const greet = () => me.publishData(new TextEncoder().encode(me.name), { reliable: true }).catch(() => undefined);
  setInterval(() => room.state === 'connected' && greet(), 500);
};
