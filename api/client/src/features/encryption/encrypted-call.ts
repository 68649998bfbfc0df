// Runs the key exchange of one call, from its join to its end. This module and its imports are loaded on demand.
import type { Meeting } from '../../meeting';
import { randomBytes } from './bytes';
import { EncryptedFrames } from './encrypted-frames';
import { Envelopes } from './envelopes';
import { KeyExchange, type KeyEvents, type Outgoing, type PeerEncryption } from './key-exchange';
import type { MeetingKeys } from './meeting-keys';
import { verificationCode } from './verification-code';

export { decryptText, encryptText } from './chat-cipher';
export { deriveMeetingKeys } from './meeting-keys';

export interface CallEvents {
  changed(code: string, peers: ReadonlyMap<string, PeerEncryption>): void;
  failed(): void;
}

/** The most messages in one request. A node accepts 200. */
const BATCH = 100;
/** A client without media exchanges keys too, so that it is part of the verification code. */
const NO_MEDIA: KeyEvents = {
  prepareKey: () => undefined,
  switchKey: () => undefined,
  addKey: () => undefined,
  forgetKeys: () => undefined,
};

export class EncryptedCall {
  readonly frames: EncryptedFrames | undefined;
  /** Replaced if we get another participant id after a long interruption. */
  #session: { me: string; exchange: KeyExchange } | undefined;
  /** WebCrypto is asynchronous. These queues keep the order of the messages and of the reports. */
  readonly #queues = { sent: Promise.resolve(), received: Promise.resolve(), reported: Promise.resolve() };
  #reported = '';
  #timer: ReturnType<typeof setTimeout> | undefined;
  readonly #removeHandlers: (() => void)[];

  private constructor(
    private readonly meeting: Meeting,
    private readonly envelopes: Envelopes,
    hasMedia: boolean,
    private readonly events: CallEvents,
  ) {
    this.frames = hasMedia ? new EncryptedFrames(() => this.events.failed()) : undefined;
    this.#removeHandlers = [
      meeting.on('joined', ({ participant }) => this.#orFail(() => this.#joined(participant))),
      meeting.on('participants', () => this.#orFail(() => this.#updateMembers())),
      meeting.on('e2ee', ({ from, data }) => this.#enqueue('received', () => this.#receive(from, data))),
    ];
  }

  /** Resolves when frames can be encrypted. */
  static async start(meeting: Meeting, keys: MeetingKeys, media: boolean, events: CallEvents): Promise<EncryptedCall> {
    const call = new EncryptedCall(meeting, await Envelopes.create(keys), media, events);
    await call.frames?.ready.catch((error: unknown) => {
      call.close();
      throw error;
    });
    return call;
  }

  close(): void {
    this.#session = undefined;
    clearTimeout(this.#timer);
    for (const remove of this.#removeHandlers) remove();
    this.frames?.close();
  }

  /** The event `participants` follows, and sends the messages. */
  #joined(me: string): void {
    if (this.#session?.me === me) return this.#session.exchange.handleReconnect();
    this.#session?.exchange.setMembers(new Set(), performance.now());
    const keyEvents = this.frames?.keyEvents(me) ?? NO_MEDIA;
    this.#session = { me, exchange: new KeyExchange(this.envelopes.publicKey, randomBytes, keyEvents) };
  }

  /** This doesn't wait for any queue, because the deadline for the old key starts here. */
  #updateMembers(): void {
    if (this.#session === undefined) return;
    const others = new Set(this.meeting.participants.keys());
    others.delete(this.#session.me);
    this.#session.exchange.setMembers(others, performance.now());
    this.#poll();
  }

  async #receive(from: string, data: string): Promise<void> {
    const session = this.#session;
    if (session === undefined) return;
    const message = await this.envelopes.open(from, session.me, data);
    if (session !== this.#session || message === 'unusable') return;
    session.exchange.handleMessage(from, message === 'foreign' ? undefined : message, performance.now());
    this.#poll();
  }

  #poll(): void {
    if (this.#session === undefined) return;
    const { me, exchange } = this.#session;
    const outgoing = exchange.pollMessages(performance.now());
    while (outgoing.length > 0) {
      const batch = outgoing.splice(0, BATCH);
      this.#enqueue('sent', () => this.#send(me, batch));
    }
    clearTimeout(this.#timer);
    const at = exchange.pollTimeout();
    if (at !== Infinity) this.#timer = setTimeout(() => this.#poll(), Math.max(0, Math.ceil(at - performance.now())));
    this.#enqueue('reported', () => this.#report());
  }

  async #send(me: string, batch: Outgoing[]): Promise<void> {
    const messages = await Promise.all(
      batch.map(async ({ to, message }) => ({ to, data: await this.envelopes.seal(me, to, message) })),
    );
    // The exchange repeats what is lost.
    if (this.#session?.me === me) this.meeting.request({ type: 'e2ee', messages }).catch(() => undefined);
  }

  async #report(): Promise<void> {
    const session = this.#session;
    if (session === undefined) return;
    const { peers, recipients } = session.exchange;
    const state = JSON.stringify([session.me, [...peers], recipients]);
    if (state === this.#reported) return;
    this.#reported = state;
    const code = await verificationCode(this.meeting.id, [[session.me, this.envelopes.publicKey], ...recipients]);
    if (session === this.#session) this.events.changed(code, peers);
  }

  /** After an exception, a key that had to be replaced may still be in use, so the call must end. */
  #orFail(task: () => void): void {
    try {
      task();
    } catch {
      // The meeting is in the middle of an update, which would overwrite the end of the call.
      queueMicrotask(() => this.events.failed());
    }
  }

  #enqueue(queue: 'sent' | 'received' | 'reported', task: () => Promise<void>): void {
    this.#queues[queue] = this.#queues[queue].then(task).catch(() => this.events.failed());
  }
}
