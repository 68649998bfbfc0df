// A participant with `@livekit/rtc-node`; see ../livekit.mjs.
import { once } from 'node:events';
import { createInterface } from 'node:readline';

import * as rtc from '@livekit/rtc-node';

import { counters } from './colours.mjs';

const [WIDTH, HEIGHT, RATE] = [160, 90, 16_000];
const [url, token] = process.argv.slice(2);
const colours = JSON.parse(process.argv[4]);
const { heard, from, countFrame, countPacket } = counters(colours);

const room = new rtc.Room();
const reconnected = once(room, rtc.RoomEvent.Reconnected);
room.on(rtc.RoomEvent.DataReceived, countPacket);
room.on(rtc.RoomEvent.TrackSubscribed, async (track, _, { name }) => {
  if (track.kind === rtc.TrackKind.KIND_AUDIO) {
    for await (const { data } of new rtc.AudioStream(track, { sampleRate: RATE, frameSizeMs: 250 })) from(name).loud += Number(data.some((sample) => sample > 500));
  } else {
    for await (const { frame } of new rtc.VideoStream(track)) {
      countFrame(name, frame.convert(rtc.VideoBufferType.RGBA).data.subarray(((frame.height >> 1) * frame.width + 8) * 4));
    }
  }
});
await room.connect(url, token, { autoSubscribe: true, dynacast: false });

const me = room.localParticipant;
const [camera, microphone] = [new rtc.VideoSource(WIDTH, HEIGHT), new rtc.AudioSource(RATE, 1)];
const publish = (track, source) => me.publishTrack(track, new rtc.TrackPublishOptions({ source }));
const publishCamera = () => publish(rtc.LocalVideoTrack.createVideoTrack('camera', camera), rtc.TrackSource.SOURCE_CAMERA);
let published = await publishCamera();
await publish(rtc.LocalAudioTrack.createAudioTrack('microphone', microphone), rtc.TrackSource.SOURCE_MICROPHONE);

const picture = Uint8Array.from({ length: WIDTH * HEIGHT * 4 }, (_, at) => [...colours[me.name], 255][at % 4]);
const tone = Int16Array.from({ length: RATE / 4 }, (_, at) => 8000 * Math.sin((at * 2 * Math.PI * 440) / RATE));
setInterval(() => {
  camera.captureFrame(new rtc.VideoFrame(picture, WIDTH, HEIGHT, rtc.VideoBufferType.RGBA));
  microphone.captureFrame(new rtc.AudioFrame(tone, RATE, 1, tone.length)).catch(() => undefined);
}, 250);
setInterval(() => me.publishData(new TextEncoder().encode(me.name), { reliable: true }).catch(() => undefined), 500);

for await (const line of createInterface({ input: process.stdin })) {
  if (line === 'reconnected') await reconnected;
  if (line === 'republish') {
    await me.unpublishTrack(published.sid);
    published = await publishCamera();
  }
  process.stdout.write(`${JSON.stringify(heard)}\n`);
}
await room.disconnect();
process.exit(0);
