// The received streams, and the source of each slot.
//
// While a call moves to another node, it has two sessions. The previous session stays visible and audible until the
// new session has taken over.
import type { VideoSource } from '../protocol/messages';
import { participantWithCsrc } from './csrc';
import type { Reception } from './reception';
import type { SlotStream, SlotView } from './slots';

export interface ReceivedStream extends SlotStream {
  /** Identifies the slot uniquely, even while there are two sessions. */
  key: string;
  /** Whether to play this audio stream. Only one session is audible at a time. */
  audible: boolean;
}

export interface ReceivedSlot extends SlotView {
  /** The same as the key of this slot's stream. */
  key: string;
}

export class ReceivedMedia {
  streams: readonly ReceivedStream[] = [];
  slots: readonly ReceivedSlot[] = [];
  /** Resolves when a slot's old video is no longer visible. Set by the code that displays the slots. */
  whenHidden: (key: string) => Promise<void> = () => Promise.resolve();
  /** Oldest session first. */
  #receptions: Reception[] = [];
  /** Connections that have no session yet. */
  #prepared: Reception[] = [];
  #heard: Reception | undefined;

  constructor(private readonly changed: () => void) {}

  /**
   * Adds the audio of a connection that may take over, so that its players only have to be unmuted then. Before the
   * first session, it also adds the video.
   */
  prepare(reception: Reception): void {
    if (!this.#prepared.includes(reception)) this.#prepared.push(reception);
    this.update();
  }

  /** Adds a new session's slots alongside those of the previous session. */
  begin(reception: Reception): void {
    this.#receptions.push(reception);
    this.update();
  }

  /** Plays only this session's audio. */
  hear(reception: Reception): void {
    this.#heard = reception;
    this.update();
  }

  /** Removes the slots of a session that has ended. */
  end(reception: Reception): void {
    this.#receptions = this.#receptions.filter((one) => one !== reception);
    this.update();
  }

  clear(): void {
    this.#receptions = [];
    this.#prepared = [];
    this.#heard = undefined;
    this.update();
  }

  /** Call this when a session's slots or announcements change. */
  update(): void {
    const all = this.#receptions;
    this.#prepared = this.#prepared.filter((one) => !all.includes(one) && one.pc?.connectionState !== 'closed');
    const known = [...all, ...this.#prepared];
    if (!known.some((one) => one === this.#heard)) this.#heard = all.at(-1);
    const streams = known.flatMap((reception) =>
      reception.streams
        .filter(({ kind }) => kind === 'audio' || all.length === 0 || all.includes(reception))
        .map((slot) => this.#streamOf(reception, slot)),
    );
    // Unchanged values keep their object identity, so that pages can skip re-rendering them.
    if (streams.length !== this.streams.length || streams.some((stream, index) => stream !== this.streams[index]))
      this.streams = streams;
    this.slots = all.flatMap((reception) =>
      reception.table.view().map((slot) => ({ ...slot, key: keyOf(reception, slot.mid) })),
    );
    this.changed();
  }

  /** Called when a slot's CSRC changes at `rtpTimestamp`. The new frames are held back until `admit` is called. */
  sourceChanged(
    reception: Reception,
    change: { mid: string; csrc: number; rtpTimestamp: number; participants: Iterable<string> },
    admit: () => void,
  ): void {
    const { mid, csrc, rtpTimestamp, participants } = change;
    reception.table.csrcChanged(mid, csrc, participantWithCsrc(csrc, participants), rtpTimestamp);
    this.update();
    void this.whenHidden(keyOf(reception, mid)).then(admit);
  }

  /**
   * Reports that a slot's frame was displayed. Returns true if this frame completes a switch to another source. If the
   * browser doesn't expose the frame's timestamp, the timestamp of the last played frame is used.
   */
  frameShown(key: string, rtpTimestamp: number | undefined): boolean {
    const { reception, mid } = this.#find(key);
    const frame = rtpTimestamp === undefined ? reception?.lastPlayed(mid) : { rtpTimestamp };
    if (frame === undefined || reception?.table.frameShown(mid, frame.rtpTimestamp) !== true) return false;
    this.update();
    return true;
  }

  /** The participant in a frame of a video slot; undefined when the browser doesn't expose the frame's timestamp. */
  participantInFrame(key: string, rtpTimestamp: number | undefined): string | undefined {
    const { reception, mid } = this.#find(key);
    return rtpTimestamp === undefined ? undefined : reception?.table.participantInFrame(mid, rtpTimestamp);
  }

  /** The slot that shows this video. */
  slotOf(participant: string, source: VideoSource): string | undefined {
    for (const reception of [...this.#receptions].reverse()) {
      const mid = reception.table.videoSlotOf(participant, source);
      if (mid !== undefined) return keyOf(reception, mid);
    }
    return undefined;
  }

  /** Whether a newer session already shows everything that this session shows. */
  isReplaced(reception: Reception): boolean {
    const later = this.#receptions.slice(this.#receptions.indexOf(reception) + 1);
    const shown = reception.table
      .view()
      .flatMap((slot) => (slot.kind === 'video' && slot.shown !== null ? [slot.shown] : []));
    return shown.every(({ participant, source }) =>
      later.some(({ table }) => table.videoSlotOf(participant, source) !== undefined),
    );
  }

  #streamOf(reception: Reception, slot: SlotStream): ReceivedStream {
    const [key, audible] = [keyOf(reception, slot.mid), reception === this.#heard];
    return this.streams.find((one) => one.key === key && one.audible === audible) ?? { ...slot, key, audible };
  }

  #find(key: string): { reception: Reception | undefined; mid: string } {
    const [id, mid = ''] = key.split('/');
    return { reception: this.#receptions.find((one) => String(one.id) === id), mid };
  }
}

function keyOf({ id }: Reception, mid: string): string {
  return `${String(id)}/${mid}`;
}
