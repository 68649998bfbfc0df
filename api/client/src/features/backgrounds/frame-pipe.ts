// Reads the frames of a camera track, and makes a new track of other frames.
import { playStream } from '../../media/autoplay';
import { sizeOf, type Frame } from './messages';

export interface FramePipe {
  /** Shows only the frames that are written. */
  readonly track: MediaStreamTrack;
  /** Waits for a frame of the camera. Returns undefined once the camera has ended. */
  read(): Promise<Frame | undefined>;
  /** Takes over `frame`. */
  write(frame: Frame): Promise<void>;
  close(): void;
}

/** Only Chromium offers these to pages. */
interface InsertableStreams {
  MediaStreamTrackProcessor: new (options: { track: MediaStreamTrack; maxBufferSize: number }) => {
    readable: ReadableStream<VideoFrame>;
  };
  MediaStreamTrackGenerator: new (options: { kind: 'video' }) => MediaStreamTrack & { writable: WritableStream<Frame> };
}

/** The frame rate that is assumed for a camera that reports none. */
const DEFAULT_FRAME_RATE = 30;

/** `wait` must also be punctual in a hidden tab. */
export function openPipe(camera: MediaStreamTrack, wait: (ms: number) => Promise<void>): FramePipe {
  const hasStreams = 'MediaStreamTrackProcessor' in globalThis && 'MediaStreamTrackGenerator' in globalThis;
  const pipe = hasStreams ? streamPipe(camera, globalThis as unknown as InsertableStreams) : canvasPipe(camera, wait);
  // Browsers report the size of such a track late or never. The first frames would be sent in the wrong layers.
  const getSettings = pipe.track.getSettings.bind(pipe.track);
  let size = {};
  pipe.track.getSettings = () => ({ ...getSettings(), ...size });
  const write = (frame: Frame): Promise<void> => {
    size = sizeOf(frame);
    return pipe.write(frame);
  };
  return { ...pipe, write };
}

function streamPipe(camera: MediaStreamTrack, streams: InsertableStreams): FramePipe {
  // A longer queue would only add delay when the effect is slower than the camera.
  const reader = new streams.MediaStreamTrackProcessor({ track: camera, maxBufferSize: 1 }).readable.getReader();
  const track = new streams.MediaStreamTrackGenerator({ kind: 'video' });
  const writer = track.writable.getWriter();
  return {
    track,
    read: async () => (await reader.read()).value,
    write: (frame) => writer.write(frame).finally(() => frame.close()),
    close: () => void reader.cancel().catch(() => undefined),
  };
}

/** Polls a video element, because its frame callbacks stop in a hidden tab. */
function canvasPipe(camera: MediaStreamTrack, wait: (ms: number) => Promise<void>): FramePipe {
  const video = Object.assign(document.createElement('video'), { muted: true, playsInline: true });
  const canvas = document.createElement('canvas');
  const context = canvas.getContext('2d', { alpha: false });
  const [track] = canvas.captureStream().getVideoTracks();
  if (context === null || track === undefined) throw new Error('the browser cannot capture a canvas');
  let due = 0;
  return {
    track,
    async read() {
      do {
        const now = performance.now();
        due = Math.max(now, due + 1000 / (camera.getSettings().frameRate || DEFAULT_FRAME_RATE));
        await wait(due - now);
        if (camera.readyState === 'ended') return undefined;
      } while (video.readyState < HTMLMediaElement.HAVE_CURRENT_DATA || video.videoWidth === 0);
      return createImageBitmap(video);
    },
    async write(frame) {
      const { width, height } = frame as ImageBitmap;
      if (canvas.width !== width || canvas.height !== height) Object.assign(canvas, { width, height });
      context.drawImage(frame, 0, 0);
      frame.close();
    },
    close: playStream(video, new MediaStream([camera])),
  };
}
