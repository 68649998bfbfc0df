// These functions run in the pages. Times are those of `Date.now()`, the only clock that the browsers share.

/** Keeps all connections of a page and its frames, since a reconnect replaces the first one. */
export function trackConnections() {
  const connections = (window.top.connections ??= []);
  window.openConnections = () => connections.filter(({ signalingState }) => signalingState !== 'closed');
  window.recorded = window.top.recorded ?? { events: [], frames: [], levels: [] };
  window.RTCPeerConnection = class extends RTCPeerConnection {
    constructor(...options) {
      super(...options);
      this.number = connections.push(this);
      const note = (what) => window.recorded.events.push([Date.now(), `${this.number}: ${what}`]);
      this.addEventListener('connectionstatechange', () => note(this.connectionState));
      this.addEventListener('signalingstatechange', () => note(this.signalingState));
      this.addEventListener('icecandidate', ({ candidate }) => candidate?.protocol === 'udp' && note(candidate.address));
    }
  };
}

/** Videos keep their size and their schedule, but drawing them without a GPU would take more CPU time than the call. */
export function stopDrawing() {
  document.addEventListener('DOMContentLoaded', () => (document.documentElement.style.opacity = 0));
}

/** The statistics of these types as JSON, which the driver passes on much faster than objects. */
export async function readStats(types) {
  const statsOf = async (pc) => {
    // The promise may never settle if the connection closes meanwhile.
    const report = await Promise.race([pc.getStats().catch(() => []), new Promise((resolve) => setTimeout(resolve, 1000, []))]);
    return [...report.values()].filter(({ type }) => types.includes(type)).map((entry) => ({ ...entry, id: `${pc.number}/${entry.id}` }));
  };
  return JSON.stringify((await Promise.all(window.openConnections().map(statsOf))).flat());
}

/**
 * Records when content passes through the page: `frames` gets the numbers that frames show, and `levels` the volume of each
 * 10 ms of audio. The sender calls `recordCapture()`. The receiver calls `recordPlayout(audioTrackId, videoTrackId)` whenever
 * its tracks change.
 */
export function installRecorders({ width, bits, square }) {
  /** Reading every frame that is shown would take too much CPU time. */
  const PAUSE_MS = 150;
  const { frames, levels } = window.recorded;
  const number = (brightness) => Array.from({ length: bits }, (_, bit) => (brightness(bit) > 127) << bit).reduce((all, bit) => all | bit);

  /** Returns a function that stops reading. Only Chromium can read tracks. */
  const read = (track, record) => {
    if (!track || !window.MediaStreamTrackProcessor) return undefined;
    const stop = new AbortController();
    const write = async (chunk) => {
      await record(chunk, Date.now());
      chunk.close();
    };
    new window.MediaStreamTrackProcessor({ track }).readable.pipeTo(new WritableStream({ write }), { signal: stop.signal }).catch(() => undefined);
    return () => stop.abort();
  };
  const recordLevel = (audio, at) => {
    const samples = new Float32Array(audio.numberOfFrames);
    audio.copyTo(samples, { planeIndex: 0, format: 'f32-planar' });
    levels.push([at, Math.sqrt(samples.reduce((energy, sample) => energy + sample * sample, 0) / samples.length)]);
  };
  const recordCaptured = async (frame, at) => {
    const options = { rect: { x: 0, y: square / 2, width: bits * square, height: 2 } };
    const planes = new Uint8Array(frame.allocationSize(options));
    await frame.copyTo(planes, options);
    frames.push([at, number((bit) => planes[(bit + 0.5) * square])]);
  };
  window.recordCapture = () => {
    const tracks = window.openConnections().flatMap((pc) => pc.getSenders()).map(({ track }) => track);
    read(tracks.find((track) => track?.kind === 'audio'), recordLevel);
    read(tracks.find((track) => track?.kind === 'video'), recordCaptured);
  };

  const sheet = new OffscreenCanvas(bits, 1).getContext('2d', { willReadFrequently: true });
  sheet.imageSmoothingEnabled = false;
  const recordShown = (id) => {
    const video = [...document.querySelectorAll('video')].find(({ srcObject }) => srcObject?.getTrackById(id));
    if (!video || video.isAwaited) return;
    video.isAwaited = true;
    video.requestVideoFrameCallback((_, { expectedDisplayTime }) => {
      video.isAwaited = false;
      const side = (square * video.videoWidth) / width;
      sheet.drawImage(video, 0, 0, bits * side, side, 0, 0, bits, 1);
      const { data } = sheet.getImageData(0, 0, bits, 1);
      frames.push([Date.now() + expectedDisplayTime - performance.now(), number((bit) => data[4 * bit + 1])]);
    });
  };
  let stopListening, timer;
  window.recordPlayout = (audioId, videoId) => {
    stopListening?.();
    clearInterval(timer);
    const receivers = window.openConnections().flatMap((pc) => pc.getReceivers());
    stopListening = read(receivers.find(({ track }) => track.id === audioId)?.track, recordLevel);
    timer = setInterval(recordShown, PAUSE_MS, videoId);
  };
}
