// Holds back the encoded frames of a slot's next participant until the page is ready to show them. Pure apart from the
// clock; it runs in a worker (`gate.worker.ts`).
//
// A slot shows one participant after another. The browser renders a frame first and notifies the page afterwards, so
// the page might change the name on the tile too late. The gate therefore intercepts frames before the decoder: a new
// participant's frames wait until the page has covered the previous video. The packets' CSRC identifies the
// participant. All of a participant's sources share one CSRC, so only the server's slot announcements distinguish a
// camera from a screen.
//
// Frames are forwarded in arrival order, regardless of their timestamps, because browsers silently drop frames, even
// keyframes, that are written in a different order than they were read (WebRTC Encoded Transform, `writeEncodedData`).
// A retransmitted frame arrives late but is still forwarded, since the decoder waits for it. It is dropped only if
// another participant's frames have arrived in the meantime.
import { CLOCK_RATE, Timeline } from './timeline';

/** Passed to the worker with each transform. */
export interface GateOptions {
  slot: number;
}

/** From the worker: frames of another participant are waiting. */
export interface SourceChange {
  type: 'source-change';
  slot: number;
  csrc: number;
  /** Timestamp of the first frame. */
  rtpTimestamp: number;
}

/** From the worker: reports that the worker has started, or that it can't process frames. */
export interface WorkerStatus {
  type: 'ready' | 'failed';
}

/** To the worker: the page is ready to show the participant. */
export interface Admission {
  slot: number;
  csrc: number;
}

/** The maximum duration of the queued frames, in RTP clock units. */
export const MAX_QUEUE = 2 * CLOCK_RATE;
/** The maximum delay of a late frame, in RTP clock units. Browsers discard packets that are delayed this long. */
const MAX_DELAY = 10 * CLOCK_RATE;

export interface EncodedFrame<F> {
  /** Undefined when the browser doesn't expose it. */
  csrc: number | undefined;
  rtpTimestamp: number;
  /** A key frame can be decoded without the frames before it. */
  key: boolean;
  frame: F;
}

export interface GateEvents<F> {
  forward(frame: F): void;
  /** A new participant's frames, starting at `rtpTimestamp`, are waiting for a call to `admit`. */
  sourceChange(csrc: number, rtpTimestamp: number): void;
  /** The queue was full and all its frames were dropped: decoding continues with the next key frame. */
  overflow(): void;
}

export class FrameGate<F> {
  readonly #timeline = new Timeline();
  /** The participant whose frames are forwarded as they arrive. */
  #admitted: number | undefined;
  /** `time` is the extended RTP timestamp, like `#newest` and `#previousEnd`. */
  #queue: (EncodedFrame<F> & { csrc: number; time: number })[] = [];
  /** The participant who was announced to the page, but is not admitted yet. */
  #announced: number | undefined;
  /** The most recent participant, admitted or waiting, and the newest RTP timestamp of their frames. */
  #latest: number | undefined;
  #newest = 0;
  /** The newest RTP timestamp of the participant before `#latest`. */
  #previousEnd: number | undefined;

  constructor(private readonly events: GateEvents<F>) {}

  receive(received: EncodedFrame<F>): void {
    const csrc = received.csrc ?? this.#latest;
    if (csrc === undefined) {
      this.events.forward(received.frame);
      return;
    }
    const time = this.#timeline.extend(received.rtpTimestamp);
    if (this.#isOutdated(csrc, time)) return;
    this.#track(csrc, time);
    if (this.#queue.length === 0 && csrc === this.#admitted) {
      this.events.forward(received.frame);
      return;
    }
    const first = this.#queue[0];
    if (first !== undefined && time >= first.time + MAX_QUEUE) {
      this.#dropQueue();
      // A key frame needs none of the dropped frames, and on a narrow link the next one is seconds away.
      if (!received.key) return this.events.overflow();
    }
    this.#queue.push({ ...received, csrc, time });
    this.#announceNext();
  }

  /** Releases this participant's frames. Does nothing if a different participant is next in the queue. */
  admit(csrc: number): void {
    if (this.#announced !== csrc) return;
    this.#announced = undefined;
    this.#admitted = csrc;
    for (const { frame } of this.#queue.splice(0, this.#firstRun())) this.events.forward(frame);
    this.#announceNext();
  }

  /** Whether this frame is late, and a newer frame of another participant has already arrived. */
  #isOutdated(csrc: number, time: number): boolean {
    const end = csrc === this.#latest ? this.#previousEnd : this.#newest;
    return this.#latest !== undefined && end !== undefined && isBefore(time, end);
  }

  #track(csrc: number, time: number): void {
    if (csrc !== this.#latest) {
      this.#previousEnd = this.#latest === undefined ? undefined : this.#newest;
      this.#latest = csrc;
      this.#newest = time;
    } else if (!isBefore(time, this.#newest)) {
      this.#newest = time;
    }
  }

  /** How many frames at the head of the queue belong to the same participant. */
  #firstRun(): number {
    const csrc = this.#queue[0]?.csrc;
    const next = this.#queue.findIndex((one) => one.csrc !== csrc);
    return next === -1 ? this.#queue.length : next;
  }

  /**
   * Announces the participant at the head of the queue once their keyframe has arrived. Frames that overtook the
   * keyframe wait for it. If another participant's frames arrive before the keyframe, the waiting frames are dropped.
   */
  #announceNext(): void {
    while (this.#announced === undefined && this.#queue.length > 0) {
      const run = this.#firstRun();
      const keyFrame = this.#queue.slice(0, run).find(({ key }) => key);
      if (keyFrame !== undefined) {
        this.#announced = keyFrame.csrc;
        this.events.sourceChange(keyFrame.csrc, keyFrame.rtpTimestamp);
      } else if (run < this.#queue.length) {
        this.#queue.splice(0, run);
      } else {
        return;
      }
    }
  }

  /** The next participant is announced even if they were already admitted before. */
  #dropQueue(): void {
    this.#queue = [];
    this.#admitted = undefined;
    this.#announced = undefined;
  }
}

/** Whether `time` is at most `MAX_DELAY` before `other`. A greater distance means that the timestamps were reset. */
function isBefore(time: number, other: number): boolean {
  return time < other && other - time < MAX_DELAY;
}
