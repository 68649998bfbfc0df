// Real-time text (EN 301 549 §6.2): whoever may speak can type instead, and the room reads the text as it is typed.
import { Emitter } from '../../events';
import type { Meeting } from '../../meeting';
import type { RealTimeTextInfo } from '../../protocol/messages';
import { decryptLine } from './line-cipher';
import { LineSender } from './line-sender';

/** A line of real-time text. */
export interface TypedLine {
  /** Identifies the line among those of its typist. */
  line: number;
  participant: string;
  name: string;
  /** The typist is a guest. */
  unverified: boolean;
  isOwn: boolean;
  text: string;
  /** A line whose typist was muted or has left stays unfinished. */
  isFinished: boolean;
}

export interface RealTimeTextEvents {
  /** `lines`, `typists` or `draft` has changed. */
  changed: RealTimeText;
  /** Another participant has finished this line. */
  finished: TypedLine;
}

const MAX_LINES = 500;
/** How long someone counts as typing after their last change. */
const ACTIVE_MS = 3000;

/** Keeps the real-time text of our room. It can be created at any time, and gets what is typed from then on. */
export class RealTimeText extends Emitter<RealTimeTextEvents> {
  /** The maximum length of a line, in characters. */
  static readonly MAX_LENGTH = 500;

  /** Everyone's lines, in the order in which they were begun. */
  lines: readonly TypedLine[];
  readonly #typists = new Map<string, ReturnType<typeof setTimeout>>();
  readonly #sender: LineSender;
  readonly #subscriptions: (() => void)[];
  #draft: TypedLine | undefined;
  /** Decrypting is asynchronous. This keeps the lines in the order of their arrival. */
  #reading: Promise<unknown> = Promise.resolve();

  /** `earlier` are the `lines` from before a reload. Pass its `draft` to `type` to continue that line. */
  constructor(
    private readonly meeting: Meeting,
    earlier: readonly TypedLine[] = [],
  ) {
    super();
    this.lines = earlier;
    this.#sender = new LineSender(meeting);
    const follow = (): void => this.#interruptIf(!this.canType);
    const clear = (): void => {
      this.#stop();
      this.lines = [];
      this.emit('changed', this);
    };
    let wasBackstage = meeting.settings.backstage === true;
    const leaveBackstage = ({ backstage = false }): void => {
      // The audience must not get the repetitions of a rehearsal's lines.
      if (wasBackstage && !backstage) clear();
      wasBackstage = backstage;
    };
    this.#subscriptions = [
      meeting.on('real_time_text', (push) => this.#read(push)),
      meeting.on('mute', ({ source, muted }) => this.#interruptIf(source === 'microphone' && muted)),
      meeting.on('mute_all', ({ source }) => this.#interruptIf(source === 'microphone')),
      meeting.on('settings', follow),
      meeting.on('settings', leaveBackstage),
      meeting.on('participants', follow),
      meeting.on('arrived', () => this.#sender.forgetFinished()),
      meeting.on('room', clear),
      meeting.on('phase', (phase) => (phase === 'idle' || phase === 'ended') && clear()),
    ];
  }

  /** Whether we may speak, and therefore type. */
  get canType(): boolean {
    return this.meeting.me !== undefined && this.meeting.may('unmute');
  }

  /** The ids of those who are typing now, which can include us. Show them like active speakers. */
  get typists(): string[] {
    return [...this.#typists.keys()];
  }

  /** Our unfinished line. A host's mute, a move to another room or the end of a backstage ends it. */
  get draft(): TypedLine | undefined {
    return this.#draft;
  }

  /**
   * Shows the room our line so far. Call it after each change; it does nothing unless we `canType`. `line` continues a
   * line from before a reload.
   */
  type(text: string, line = this.#draft?.line ?? Math.floor(Math.random() * 2 ** 31)): void {
    const { me } = this.meeting;
    if (me === undefined || !this.canType) return;
    const typist = { participant: me.id, name: me.name, unverified: me.unverified === true, isOwn: true };
    this.#draft = { ...typist, line, text: [...text].slice(0, RealTimeText.MAX_LENGTH).join(''), isFinished: false };
    this.#sender.show(this.#draft);
    this.#put(this.#draft);
  }

  /** Finishes our line, and waits while the call moves to another node. Throws a `PlenaryError` if it is refused. */
  async finish(): Promise<void> {
    const line = this.#draft;
    if (line === undefined || line.text.trim() === '') return;
    this.#draft = undefined;
    const sent = this.#sender.finish(line);
    this.emit('changed', this);
    await sent;
    // After a move to another room, the line is gone.
    if (this.lines.some((one) => isSame(one, line))) this.#put({ ...line, isFinished: true });
  }

  dispose(): void {
    this.#stop();
    for (const unsubscribe of this.#subscriptions) unsubscribe();
  }

  #stop(): void {
    this.#draft = undefined;
    this.#sender.stop();
    this.#typists.forEach((timer) => clearTimeout(timer));
    this.#typists.clear();
  }

  #interruptIf(isMuted: boolean): void {
    if (!isMuted || this.#draft === undefined) return;
    this.#draft = undefined;
    this.#sender.stop();
    this.emit('changed', this);
  }

  #read(push: RealTimeTextInfo): void {
    const { participant, name, line, unverified = false, finished = false } = push;
    const receive = (text: string | undefined): void => {
      if (text === undefined) return;
      const now = { participant, name, line, unverified, text, isOwn: false, isFinished: finished };
      const before = this.lines.find((one) => isSame(one, now));
      // Senders repeat their lines.
      if (before?.isFinished === true || (!finished && text === (before?.text ?? ''))) return;
      this.#put(now);
      if (finished && text !== '') this.emit('finished', now);
    };
    const { encryption } = this.meeting;
    if (encryption === undefined) receive(push.text);
    else this.#reading = this.#reading.then(() => decryptLine(encryption, push)).then(receive, () => undefined);
  }

  #put(line: TypedLine): void {
    const isKnown = this.lines.some((one) => isSame(one, line));
    const lines = isKnown ? this.lines.map((one) => (isSame(one, line) ? line : one)) : [...this.lines, line];
    this.lines = lines.filter(({ text }) => text !== '').slice(-MAX_LINES);
    const rest = (): void => {
      this.#typists.delete(line.participant);
      this.emit('changed', this);
    };
    clearTimeout(this.#typists.get(line.participant));
    this.#typists.set(line.participant, setTimeout(rest, ACTIVE_MS));
    this.emit('changed', this);
  }
}

function isSame(one: TypedLine, other: TypedLine): boolean {
  return one.line === other.line && one.participant === other.participant;
}
