// These functions run in the pages of a class.

/** Records the encoded frames of all senders. `window.capture()` starts, and returns a function that gives the result by source. */
export function recordFrames() {
  const streams = new Map();
  let isRecording = false;
  /** RFC 2198 §3. */
  const primaryOf = (bytes) => {
    let [header, redundant] = [0, 0];
    for (; bytes[header] & 0x80; header += 4) redundant += ((bytes[header + 2] & 3) << 8) | bytes[header + 3];
    return bytes.subarray(header + 1 + redundant);
  };
  const keep = (sender, frame) => {
    const { synchronizationSource, mimeType, width, height, rtpTimestamp } = frame.getMetadata();
    if (!streams.has(synchronizationSource)) streams.set(synchronizationSource, { sender, frames: [] });
    const stream = streams.get(synchronizationSource);
    const data = () => (mimeType === 'audio/red' ? primaryOf : (all) => all)(new Uint8Array(frame.data)).toBase64();
    if (frame.type === 'key') Object.assign(stream, { keyframe: data(), mimeType, width, height });
    else if (isRecording) stream.frames.push({ ticks: rtpTimestamp, data: data() });
  };
  const { addTransceiver } = RTCPeerConnection.prototype;
  RTCPeerConnection.prototype.addTransceiver = function (...args) {
    const transceiver = addTransceiver.apply(this, args);
    const { sender, direction } = transceiver;
    if (direction !== 'sendonly') return transceiver;
    const { readable, writable } = sender.createEncodedStreams();
    const transform = (frame, output) => {
      keep(sender, frame);
      output.enqueue(frame);
    };
    readable.pipeThrough(new TransformStream({ transform })).pipeTo(writable).catch(() => undefined);
    return transceiver;
  };
  window.capture = () => {
    isRecording = true;
    return (milliseconds) => {
      const captures = {};
      for (const { sender: { track }, mimeType = 'audio/opus', frames, ...layer } of streams.values()) {
        if (frames.length === 0) continue;
        const [source, ticksPerMs] = track.kind === 'audio' ? ['microphone', 48] : [track === window.screens.track ? 'screen' : 'camera', 90];
        const timed = frames.map(({ ticks, data }) => ({ milliseconds: ((ticks - frames[0].ticks) >>> 0) / ticksPerMs, data }));
        (captures[source] ??= { mimeType, milliseconds, layers: [] }).layers.push({ ...layer, frames: timed.filter((frame) => frame.milliseconds < milliseconds) });
        captures[source].layers.sort((one, other) => one.width - other.width);
      }
      return JSON.stringify(captures);
    };
  };
}

/** For Firefox, whose fake camera shows no file: plays a clip in its place. */
export function playAsCamera({ base64, width, height }) {
  const open = navigator.mediaDevices.getUserMedia.bind(navigator.mediaDevices);
  navigator.mediaDevices.getUserMedia = async ({ audio, video }) => {
    const tracks = audio ? (await open({ audio: { noiseSuppression: false } })).getTracks() : [];
    if (!video) return new MediaStream(tracks);
    const player = (window.player = Object.assign(document.createElement('video'), { muted: true, loop: true }));
    player.src = URL.createObjectURL(new Blob([Uint8Array.fromBase64(base64)], { type: 'video/webm' }));
    await player.play();
    // A track of the player itself would end with the first loop.
    const sheet = Object.assign(document.createElement('canvas'), { width, height }).getContext('2d');
    setInterval(() => sheet.drawImage(player, 0, 0), 1000 / 30);
    const [camera] = sheet.canvas.captureStream().getVideoTracks();
    return new MediaStream([...tracks, Object.assign(camera, { getSettings: () => ({ width, height }) })]);
  };
}

/** The playing video that is shown largest, or the next one: a screen, and then a camera. */
export function addVideoFinder() {
  window.largestVideo = (rank) => [...document.querySelectorAll('video')].filter(({ videoWidth }) => videoWidth > 0).sort((one, other) => other.clientWidth - one.clientWidth)[rank];
}

/** The luma of a video in base64, scaled to this size. */
export function readLuma({ rank, width, height }) {
  const sheet = new OffscreenCanvas(width, height).getContext('2d', { willReadFrequently: true });
  sheet.drawImage(window.largestVideo(rank), 0, 0, width, height);
  const { data } = sheet.getImageData(0, 0, width, height);
  return Uint8Array.from({ length: width * height }, (_, at) => Math.round(0.299 * data[4 * at] + 0.587 * data[4 * at + 1] + 0.114 * data[4 * at + 2])).toBase64();
}
