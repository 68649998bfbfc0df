// Devices of pages, also such that need little CPU time. For `prepare` of `visit`.

/** A camera with this size and frame rate, whichever the page asks for. */
export const camera = (video) => (page) =>
  page.addInitScript((video) => {
    const devices = navigator.mediaDevices;
    const open = devices.getUserMedia.bind(devices);
    devices.getUserMedia = (wanted) => open(wanted.video ? { ...wanted, video: { ...wanted.video, ...video } } : wanted);
  }, video);

/** A camera of the usual size with few frames. */
export const slowCamera = camera({ frameRate: 15 });

/** The smallest camera that has two layers, with few frames. */
export const smallCamera = camera({ width: 480, height: 270, frameRate: 15 });

/** A canvas in place of a shared screen. */
export const drawnScreen = (page) =>
  page.addInitScript(() => {
    navigator.mediaDevices.getDisplayMedia = () => {
      const canvas = Object.assign(document.createElement('canvas'), { width: 1280, height: 720 });
      const sheet = canvas.getContext('2d');
      setInterval(() => sheet.fillRect(Math.random() * 1280, 0, 9, 720), 100);
      return Promise.resolve(canvas.captureStream(10));
    };
  });

/** Makes the camera use only this codec and, with a mode, a single SVC stream. */
export const onlyCodec = (codec, scalabilityMode) => (page) =>
  page.addInitScript(([codec, scalabilityMode]) => {
    const { prototype } = RTCPeerConnection;
    const add = prototype.addTransceiver;
    prototype.addTransceiver = function (track, init) {
      if (scalabilityMode && init?.sendEncodings?.length > 1) {
        init = { ...init, sendEncodings: [{ scalabilityMode, maxBitrate: 2_000_000 }] };
      }
      const transceiver = add.call(this, track, init);
      if (init?.direction === 'sendonly' && transceiver.receiver.track.kind === 'video') {
        const { codecs } = RTCRtpSender.getCapabilities('video');
        transceiver.setCodecPreferences(codecs.filter(({ mimeType }) => [`video/${codec}`, 'video/rtx'].includes(mimeType)));
      }
      return transceiver;
    };
  }, [codec, scalabilityMode]);

/** Adds `window.muteBySystem(muted)`, which mutes or unmutes the open devices as a telephone call does. `window.opened` has their tracks. */
export const mutableDevices = (page) =>
  page.addInitScript(() => {
    const devices = navigator.mediaDevices;
    const open = devices.getUserMedia.bind(devices);
    window.opened = [];
    devices.getUserMedia = async (wanted) => {
      const stream = await open(wanted);
      window.opened.push(...stream.getTracks());
      return stream;
    };
    window.muteBySystem = (muted) => {
      for (const track of window.opened.filter(({ readyState }) => readyState === 'live')) {
        Object.defineProperty(track, 'muted', { value: muted, configurable: true });
        track.dispatchEvent(new Event(muted ? 'mute' : 'unmute'));
      }
    };
  });
