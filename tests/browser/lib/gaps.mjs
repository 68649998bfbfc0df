// Measures gaps in the audio of each speaker. A worker notes when each packet arrives, so the result does not depend on the page's main
// thread, which is busiest during a move. A packet counts only if its track was being played.

/** In the worker. */
function recordPackets() {
  const packets = [];
  self.onmessage = () => self.postMessage(packets.splice(0));
  self.onrtctransform = ({ transformer: { readable, writable, options } }) => {
    const transform = (frame, output) => {
      const { contributingSources: [speaker], receiveTime = performance.now() } = frame.getMetadata();
      packets.push({ track: options.track, speaker, at: performance.timeOrigin + receiveTime });
      output.enqueue(frame);
    };
    readable.pipeThrough(new TransformStream({ transform })).pipeTo(writable).catch(() => undefined);
  };
}

/** In the page. */
function install() {
  const now = () => performance.timeOrigin + performance.now();
  const { addTransceiver } = RTCPeerConnection.prototype;
  let worker;
  RTCPeerConnection.prototype.addTransceiver = function (kind, options) {
    const transceiver = addTransceiver.call(this, kind, options);
    worker ??= new Worker('/gaps.js');
    const { receiver } = transceiver;
    if (kind === 'audio' && options.direction === 'recvonly') receiver.transform = new RTCRtpScriptTransform(worker, { track: receiver.track.id });
    return transceiver;
  };
  const played = [];
  const note = () => {
    const audible = [...document.querySelectorAll('audio')].filter(({ muted, paused, readyState }) => !muted && !paused && readyState > 0);
    const tracks = audible.flatMap(({ srcObject }) => srcObject?.getTracks() ?? []).map(({ id }) => id).join();
    if (tracks !== played.at(-1)?.tracks) played.push({ tracks, from: now() });
  };
  for (const event of ['playing', 'pause', 'emptied']) document.addEventListener(event, note, true);
  const { set } = Object.getOwnPropertyDescriptor(HTMLMediaElement.prototype, 'muted');
  Object.defineProperty(HTMLMediaElement.prototype, 'muted', {
    set(value) {
      set.call(this, value);
      note();
    },
  });
  let since = now();
  window.takeGaps = async () => {
    // Players start during the preview, outside the document, which therefore gets none of their events.
    note();
    const [from, to] = [since, (since = now())];
    worker.postMessage('take');
    const { data } = await new Promise((resolve) => (worker.onmessage = resolve));
    const heard = data.filter(({ track, at, speaker }) => speaker !== undefined && played.findLast((one) => one.from <= at)?.tracks.includes(track));
    return Object.values(Object.groupBy(heard, ({ speaker }) => speaker)).map((packets) => {
      const times = [from, to, ...packets.map(({ at }) => at)].sort((one, other) => one - other);
      return Math.max(...times.slice(1).map((at, index) => at - times[index]));
    });
  };
}

/** For `prepare` of `visit`. */
export async function recordGaps(page) {
  await page.route('**/gaps.js', (route) => route.fulfill({ contentType: 'text/javascript', body: `(${recordPackets})()` }));
  await page.addInitScript(install);
}

/** The longest time in ms, since the previous call, for which any page of a meeting had no packet of another one. Packets are 20 ms apart. */
export async function longestGap(pages) {
  const all = await Promise.all(pages.map((page) => page.evaluate(() => window.takeGaps())));
  return all.every((speakers) => speakers.length >= pages.length - 1) ? Math.round(Math.max(...all.flat())) : Infinity;
}
