// Decides who gets our media keys and when they are replaced, and which keys of others we accept. Pure: messages are
// authenticated and sealed in `envelopes.ts`. The protocol is described in `api/adr/0012-key-exchange.md`.
//
// A node can lose, repeat and reorder messages. So a hello counts only if it answers our current challenge, a key counts
// only if its epoch is higher than the last one, and both are repeated until they have had their effect.
import { toBase64Url, type Bytes } from './bytes';
import { BASE_KEY_BYTES } from './sframe';

/**
 * `secure`: this participant has our secret and gets our keys, so they can see and hear us. The others get no keys.
 * `other-secret`: their messages don't match our secret.
 */
export type PeerEncryption = 'connecting' | 'secure' | 'other-secret';

/** One end of a link between two participants. */
export interface Endpoint {
  /** The public key of a page load. */
  publicKey: string;
  /** A random id that is new each time this end sees the other one enter its room. */
  visit: string;
}

export interface Hello {
  type: 'hello';
  sender: Endpoint;
  /** Asks for a hello that repeats this value as its `response`. */
  challenge?: string | undefined;
  response?: string | undefined;
}

interface OnLink {
  sender: Endpoint;
  receiver: Endpoint;
  epoch: number;
}

export type KeyMessage = Hello | (OnLink & { type: 'key'; baseKey: Bytes }) | (OnLink & { type: 'ack' });

export interface Outgoing {
  to: string;
  message: KeyMessage;
}

export interface KeyEvents {
  /** Our next key, which must be in use after `withinMs`. It replaces a prepared key that is not in use yet. */
  prepareKey(epoch: number, baseKey: Bytes, withinMs: number): void;
  /** The prepared key must be used from now on. */
  switchKey(): void;
  addKey(participant: string, epoch: number, baseKey: Bytes): void;
  forgetKeys(participant: string): void;
}

/** The longest time for which a key stays in use after a join or a leave, if acknowledgements are missing. */
export const SWITCH_MS = 750;
/** The minimum time between the distribution of two keys, so that a burst of leaves costs few messages. */
const DISTRIBUTION_INTERVAL_MS = 250;
/** The minimum time between two batches of messages. */
const BATCH_INTERVAL_MS = 40;
/** The delay before a message is repeated starts at the first value and doubles up to the second. */
const RETRY_MS = [500, 8_000] as const;
const NONCE_BYTES = 16;

class Retry {
  at = -Infinity;
  #delayMs: number = RETRY_MS[0];

  /** Whether the message is due. If so, its next repetition is scheduled. */
  take(now: number): boolean {
    if (now < this.at) return false;
    this.at = now + this.#delayMs;
    this.#delayMs = Math.min(2 * this.#delayMs, RETRY_MS[1]);
    return true;
  }
}

/** The other end, once it has answered a challenge. Keys go only over links. */
interface Link extends Endpoint {
  /** The epochs of our newest key that was sent, of our newest acknowledged key, and of their newest key. */
  sent?: number;
  acknowledged?: number;
  received?: number;
  keyRetry: Retry;
}

interface Member {
  own: Endpoint;
  /** Replaced whenever a response is accepted, so that no earlier hello can be accepted afterwards. */
  challenge: string;
  link?: Link;
  /** Whether the last message was not authentic. */
  hasOtherSecret: boolean;
  helloRetry: Retry;
}

export class KeyExchange {
  readonly #members = new Map<string, Member>();
  #epoch = 0;
  #baseKey: Bytes;
  /** From this time on, the newest key may have protected frames. */
  #usedFrom = -Infinity;
  #distributeAt = -Infinity;
  #batchAt = -Infinity;
  /** The epoch of the newest key that was sent to anyone. */
  #distributed: number | undefined;
  #replies: Outgoing[] = [];

  constructor(
    private readonly publicKey: string,
    private readonly random: (length: number) => Bytes,
    private readonly events: KeyEvents,
  ) {
    this.#baseKey = random(BASE_KEY_BYTES);
    events.prepareKey(this.#epoch, this.#baseKey, 0);
  }

  get peers(): Map<string, PeerEncryption> {
    const stateOf = ({ hasOtherSecret, link }: Member): PeerEncryption => {
      // Only the link counts, because a listener can withhold their own key or send a bad message on purpose.
      if (link !== undefined) return 'secure';
      return hasOtherSecret ? 'other-secret' : 'connecting';
    };
    return new Map([...this.#members].map(([id, member]) => [id, stateOf(member)]));
  }

  /** The participant id and the public key of everyone who gets our keys. */
  get recipients(): [string, string][] {
    return [...this.#members].flatMap(([id, { link }]): [string, string][] => (link ? [[id, link.publicKey]] : []));
  }

  /** Sets the other participants in our room. */
  setMembers(ids: ReadonlySet<string>, now: number): void {
    for (const [id, member] of this.#members) {
      if (ids.has(id)) continue;
      this.#members.delete(id);
      this.#unlink(id, member, now);
    }
    for (const id of ids) {
      if (this.#members.has(id)) continue;
      const own = { publicKey: this.publicKey, visit: this.#nonce() };
      this.#members.set(id, { own, challenge: this.#nonce(), hasOtherSecret: false, helloRetry: new Retry() });
    }
    this.#switchIfAcknowledged(now);
  }

  /** Greets everyone after a reconnect. Both sides then repeat what was lost, without waiting for their backoff. */
  handleReconnect(): void {
    for (const [to, member] of this.#members) {
      this.#replies.push({ to, message: helloTo(member) });
      if (member.link !== undefined) member.link.keyRetry = new Retry();
    }
  }

  /** Handles a message; undefined stands for one that was not authentic. */
  handleMessage(from: string, message: KeyMessage | undefined, now: number): void {
    const member = this.#members.get(from);
    if (member === undefined) return;
    member.hasOtherSecret = message === undefined;
    if (message === undefined) return;
    if (message.type === 'hello') return this.#handleHello(from, member, message, now);
    const { own, link } = member;
    if (link === undefined || !isSame(message.sender, link) || !isSame(message.receiver, own)) return;
    if (message.type === 'ack') {
      if (message.epoch === this.#epoch) link.acknowledged = message.epoch;
      return this.#switchIfAcknowledged(now);
    }
    if (message.epoch > (link.received ?? -1)) {
      link.received = message.epoch;
      this.events.addKey(from, message.epoch, message.baseKey);
    }
    const ack = { type: 'ack', sender: own, receiver: endpointOf(link), epoch: message.epoch } as const;
    this.#replies.push({ to: from, message: ack });
  }

  /** The messages to send now. */
  pollMessages(now: number): Outgoing[] {
    if (now < this.#batchAt) return [];
    const messages = this.#replies.splice(0);
    for (const [to, member] of this.#members) {
      if (needsHello(member) && member.helloRetry.take(now)) messages.push({ to, message: helloTo(member) });
      const { own, link } = member;
      if (link === undefined || now < this.#keyDueAt(link)) continue;
      link.keyRetry.take(now);
      link.sent = this.#epoch;
      if (this.#distributed !== this.#epoch) this.#distributeAt = now + DISTRIBUTION_INTERVAL_MS;
      this.#distributed = this.#epoch;
      const receiver = endpointOf(link);
      messages.push({
        to,
        message: { type: 'key', sender: own, receiver, epoch: this.#epoch, baseKey: this.#baseKey },
      });
    }
    if (messages.length > 0) this.#batchAt = now + BATCH_INTERVAL_MS;
    return messages;
  }

  /** When to call `pollMessages` next; infinite if nothing is outstanding. */
  pollTimeout(): number {
    let at = this.#replies.length > 0 ? -Infinity : Infinity;
    for (const member of this.#members.values()) {
      if (needsHello(member)) at = Math.min(at, member.helloRetry.at);
      if (member.link !== undefined) at = Math.min(at, this.#keyDueAt(member.link));
    }
    return Math.max(at, this.#batchAt);
  }

  #keyDueAt(link: Link): number {
    if (link.acknowledged === this.#epoch) return Infinity;
    return this.#distributed === this.#epoch ? link.keyRetry.at : this.#distributeAt;
  }

  #handleHello(from: string, member: Member, hello: Hello, now: number): void {
    let isLinked = member.link !== undefined && isSame(hello.sender, member.link);
    if (!isLinked && hello.response === member.challenge) {
      member.challenge = this.#nonce();
      this.#unlink(from, member, now);
      member.link = { ...endpointOf(hello.sender), keyRetry: new Retry() };
      this.#replaceKey(now, false);
      isLinked = true;
    } else if (isLinked && hello.challenge !== undefined && member.link !== undefined) {
      member.link.keyRetry = new Retry();
    }
    if (isLinked && hello.challenge === undefined) return;
    const challenge = isLinked ? undefined : member.challenge;
    this.#replies.push({ to: from, message: { ...helloTo(member), challenge, response: hello.challenge } });
  }

  #unlink(id: string, { link }: Member, now: number): void {
    if (link === undefined) return;
    this.#replaceKey(now, link.sent === this.#epoch);
    this.events.forgetKeys(id);
  }

  /**
   * Makes sure that the newest key is unused, and unknown to whoever has left. `isExposed` says that it was sent to such
   * a participant. Further changes never postpone a switch that is already due.
   */
  #replaceKey(now: number, isExposed: boolean): void {
    if (now >= this.#usedFrom) {
      // The encryptor's deadline is slightly later than ours, so it may still have the key before this one.
      this.events.switchKey();
      this.#usedFrom = now + SWITCH_MS;
    } else if (!isExposed) return;
    this.#epoch += 1;
    this.#baseKey = this.random(BASE_KEY_BYTES);
    this.events.prepareKey(this.#epoch, this.#baseKey, this.#usedFrom - now);
    for (const { link } of this.#members.values()) if (link !== undefined) link.keyRetry = new Retry();
  }

  #switchIfAcknowledged(now: number): void {
    const isReady = ({ link, hasOtherSecret }: Member): boolean => hasOtherSecret || link?.acknowledged === this.#epoch;
    if (now >= this.#usedFrom || ![...this.#members.values()].every(isReady)) return;
    this.#usedFrom = now;
    this.events.switchKey();
  }

  #nonce(): string {
    return toBase64Url(this.random(NONCE_BYTES));
  }
}

function helloTo({ own, challenge }: Member): Hello {
  return { type: 'hello', sender: own, challenge };
}

/** A key from the other end shows that both ends have the same link. Until then, we keep greeting. */
function needsHello({ link, hasOtherSecret }: Member): boolean {
  return hasOtherSecret || link?.received === undefined;
}

function endpointOf({ publicKey, visit }: Endpoint): Endpoint {
  return { publicKey, visit };
}

function isSame(one: Endpoint, other: Endpoint): boolean {
  return one.publicKey === other.publicKey && one.visit === other.visit;
}
