// An open whiteboard. All copies converge despite lost or late messages, because the newest version of each element
// wins. After a move to another node, client and server compare versions and exchange the missing elements.
import { PlenaryError, SignalError } from '../../errors';
import { Emitter } from '../../events';
import type { Meeting } from '../../meeting';
import type { DataMessage, Drawing } from '../../protocol/messages';
import { ElementSet, hashOf, isNewer, type WhiteboardElement } from './elements';

/** The position of somebody's pointer. */
export interface WhiteboardPointer {
  /** The participant id. */
  participant: string;
  /** The position, in whiteboard coordinates. */
  x: number;
  y: number;
  /** The active tool, such as `pointer` or `laser`. */
  tool?: string;
  button?: 'down' | 'up';
  /** The ids of the selected elements. */
  selected?: string[];
}

export interface OpenWhiteboardEvents {
  /** Elements that others have drawn, changed or deleted. A deleted element has little more than its `id`. */
  elements: readonly WhiteboardElement[];
  /** The whiteboard is fully loaded. */
  loaded: undefined;
  /** The server has rejected these versions of our elements. `server` holds the server's versions, if any. */
  refused: { error: PlenaryError; elements: readonly WhiteboardElement[]; server: readonly WhiteboardElement[] };
  pointer: WhiteboardPointer;
}

/** The topic of messages about pointers. */
const POINTER = 'whiteboard-pointer';

/** The base interval for sending changes. Large changes wait longer, since a line being drawn is resent in full. */
const INTERVAL_MS = 60;
const BYTES_PER_MS = 100;

/** The maximum number of element hashes in a request. */
const KNOWN_MAX = 20_000;

/** The maximum length of a request with elements, in characters. A single element may exceed it. */
const REQUEST_LENGTH = 60_000;

/**
 * The maximum size of an element, in bytes of JSON. A much longer request would make the server close the connection.
 */
const ELEMENT_BYTES = 128 * 1024;

/** The base interval for sending our pointer position. Large meetings use a longer interval. */
const POINTER_INTERVAL_MS = 100;
const POINTER_INTERVAL_PER_PERSON_MS = 5;

/** The delay after a failed request, and between reloads of a copy that differs from the server's. */
const RETRY_MS = 1_000;
const RELOAD_INTERVAL_MS = 10_000;

/**
 * The delay before we resend other participants' elements that the server lacks. By then, their authors or a faster
 * client have usually resent them. Without the delay, every client would resend the whole whiteboard after a failover.
 */
const OTHERS_AFTER_MS = 300;
const OTHERS_WITHIN_MS = 1_500;

/** Permanent error codes, which are not retried. All other failures are temporary. */
const REFUSALS = [
  'ACCESS_DENIED',
  'INVALID_FIELD',
  'MALFORMED_MESSAGE',
  'MEMORY_LOW',
  'QUOTA_REACHED',
  'WHITEBOARD_FULL',
  'WHITEBOARD_NOT_FOUND',
];
const INTERRUPTIONS = ['CONNECTION_LOST', 'NOT_JOINED'];

export class OpenWhiteboard extends Emitter<OpenWhiteboardEvents> {
  isLoaded = false;
  /** The newest version of each element, including our own. */
  readonly #elements = new ElementSet();
  /** The versions that the server has. */
  readonly #server = new ElementSet();
  /** The server is sending the elements that we lack. */
  #isLoading = false;
  /** The elements that we had when we last opened the whiteboard, keyed by the hashes that we sent. */
  #known = new Map<number, WhiteboardElement>();
  /** The server has sent everything on this connection, and accepts our changes. */
  #isReady = false;
  /** The ids of elements whose newest version is ours. */
  readonly #own = new Set<string>();
  /** The ids of elements that the server does not have yet. */
  readonly #unsent = new Set<string>();
  #othersTimer: ReturnType<typeof setTimeout> | undefined;
  #requests = 0;
  #isClosed = false;
  /** How many more times we try to send unsent elements after `close` is called. */
  #lastRetries = 30;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #openTimer: ReturnType<typeof setTimeout> | undefined;
  #sentAt = -Infinity;
  #pause = 0;
  /**
   * Whether we are sending the elements that the server missed during an interruption. These are sent only once each,
   * so the usual pause between requests is skipped.
   */
  #isCatchingUp = false;
  #reloadedAt = -Infinity;
  #pointer: Omit<WhiteboardPointer, 'participant'> | undefined;
  #pointerTimer: ReturnType<typeof setTimeout> | undefined;
  #pointerSentAt = -Infinity;
  readonly #unsubscribe: (() => void)[];

  constructor(
    readonly id: string,
    private readonly meeting: Pick<Meeting, 'on' | 'request' | 'participants'> & { participantCount?: number },
  ) {
    super();
    this.#unsubscribe = [
      meeting.on('phase', (phase) => {
        if (phase !== 'live') this.#isReady = false;
      }),
      meeting.on('joined', () => {
        this.#isReady = false;
        this.#open();
      }),
      meeting.on('drawing', (drawing) => {
        if (drawing.whiteboard === id) this.#received(drawing);
      }),
      meeting.on('data', (message) => this.#dataReceived(message)),
    ];
    this.#open();
  }

  /** All elements, including deleted ones. */
  get elements(): Iterable<WhiteboardElement> {
    return this.#elements.values();
  }

  /** Queues the elements that are newer than our copy. They are sent shortly, or after reconnecting. */
  draw(elements: readonly WhiteboardElement[]): void {
    for (const element of elements) {
      if (!this.#elements.merge(element)) continue;
      this.#own.add(element.id);
      this.#unsent.add(element.id);
    }
    this.#schedule();
  }

  /** Shows the others where our pointer is. */
  point(pointer: Omit<WhiteboardPointer, 'participant'>): void {
    this.#pointer = pointer;
    if (this.#pointerTimer !== undefined) return;
    const people = this.meeting.participantCount ?? this.meeting.participants.size;
    const interval = Math.max(POINTER_INTERVAL_MS, POINTER_INTERVAL_PER_PERSON_MS * people);
    this.#pointerTimer = setTimeout(
      () => this.#sendPointer(),
      Math.max(0, this.#pointerSentAt + interval - performance.now()),
    );
  }

  /** Sends the unsent elements, and stops emitting events. */
  close(): void {
    this.#isClosed = true;
    for (const unsubscribe of this.#unsubscribe) unsubscribe();
    clearTimeout(this.#pointerTimer);
    clearTimeout(this.#timer);
    clearTimeout(this.#openTimer);
    clearTimeout(this.#othersTimer);
    while (this.#unsent.size > 0) this.#send();
    this.#timer = undefined;
    this.meeting.request({ type: 'close_whiteboard', whiteboard: this.id }).catch(ignore);
  }

  /** Unless `anew` is set, the server sends only the elements that we lack. */
  #open(anew = false): void {
    clearTimeout(this.#openTimer);
    const elements = anew ? [] : [...this.#elements.values()];
    this.#known = new Map(elements.length > KNOWN_MAX ? [] : elements.map((element) => [hashOf(element), element]));
    const known = [...this.#known.keys()];
    // Hashes can collide, so allow an immediate full reload if our copy then differs from the server's.
    this.#reloadedAt = known.length > 0 ? -Infinity : performance.now();
    this.meeting
      .request({ type: 'open_whiteboard', whiteboard: this.id, ...(known.length > 0 && { known }) })
      .catch((error: unknown) => {
        const code = error instanceof PlenaryError ? error.code : '';
        // After an interruption, the `joined` handler reopens the whiteboard.
        if (this.#isClosed || INTERRUPTIONS.includes(code)) return;
        // Send our changes anyway: the server rejects them too, and that tells the application the reason.
        if (REFUSALS.includes(code)) return this.#begin();
        this.#openTimer = setTimeout(() => this.#open(), RETRY_MS);
      });
  }

  #received({ reset, unknown, elements, more, checksum }: Drawing): void {
    if (reset === true || unknown !== undefined) {
      this.#server.clear();
      this.#isLoading = true;
      const missing = new Set(unknown ?? this.#known.keys());
      for (const [hash, element] of this.#known) if (!missing.has(hash)) this.#server.merge(element);
      this.#known.clear();
    }
    const changed: WhiteboardElement[] = [];
    for (const element of elements as WhiteboardElement[]) {
      this.#server.merge(element);
      if (!this.#elements.merge(element)) continue;
      this.#own.delete(element.id);
      changed.push(element);
    }
    if (changed.length > 0) this.emit('elements', changed);
    if (more === true) return;
    if (this.#isLoading) this.#sendMissing();
    this.#isLoading = false;
    // Ignore a mismatch while requests are in flight, since the checksum may or may not include their changes.
    const isEqual = checksum === undefined || checksum === this.#server.checksum || this.#requests > 0;
    if (!isEqual && performance.now() > this.#reloadedAt + RELOAD_INTERVAL_MS) this.#open(true);
    if (this.isLoaded) return;
    this.isLoaded = true;
    this.emit('loaded', undefined);
  }

  /**
   * Sends the elements that the server lacks after a disconnect or failover: ours first, and later any remaining ones
   * of other participants.
   */
  #sendMissing(): void {
    const others: string[] = [];
    for (const element of this.#elements.values()) {
      const known = this.#server.get(element.id);
      if (!isNewer(element, known) || (known === undefined && element.isDeleted === true)) continue;
      if (this.#own.has(element.id)) this.#unsent.add(element.id);
      else others.push(element.id);
    }
    this.#begin();
    clearTimeout(this.#othersTimer);
    if (others.length === 0) return;
    this.#othersTimer = setTimeout(
      () => {
        // Start at a random offset, so that clients catching up simultaneously send different elements.
        const first = Math.floor(Math.random() * others.length);
        for (const id of [...others.slice(first), ...others.slice(0, first)]) this.#unsent.add(id);
        this.#isCatchingUp = true;
        this.#schedule();
      },
      OTHERS_AFTER_MS + Math.random() * (OTHERS_WITHIN_MS - OTHERS_AFTER_MS),
    );
  }

  /** Starts sending our changes, which the server now accepts. */
  #begin(): void {
    this.#isReady = true;
    this.#isCatchingUp = this.#unsent.size > 0;
    // Skip the backoff from an earlier failure.
    this.#pause = 0;
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#schedule();
  }

  #schedule(): void {
    if (this.#timer !== undefined || this.#unsent.size === 0 || !(this.#isReady || this.#isClosed)) return;
    this.#timer = setTimeout(
      () => {
        this.#timer = undefined;
        if (this.#isReady || this.#isClosed) this.#send();
        this.#schedule();
      },
      Math.max(0, this.#sentAt + this.#pause - performance.now()),
    );
  }

  #send(): void {
    const elements: WhiteboardElement[] = [];
    let length = 0;
    for (const id of this.#unsent) {
      const element = this.#elements.get(id);
      // The server may have received the element in the meantime.
      const isMissing = element !== undefined && isNewer(element, this.#server.get(id));
      const text = isMissing ? JSON.stringify(element) : '';
      if (length > 0 && length + text.length > REQUEST_LENGTH) break;
      this.#unsent.delete(id);
      if (!isMissing) continue;
      if (text.length > REQUEST_LENGTH && new TextEncoder().encode(text).length > ELEMENT_BYTES) {
        const message = `an element can have at most ${String(ELEMENT_BYTES)} bytes: divide it into several ones`;
        this.#refused(
          new SignalError({
            code: 'INVALID_FIELD',
            message,
            errors: [{ path: 'elements.0', code: 'too_large', message }],
          }),
          [element],
        );
        continue;
      }
      length += text.length;
      elements.push(element);
    }
    this.#sentAt = performance.now();
    this.#pause = this.#isCatchingUp ? 0 : Math.max(INTERVAL_MS, length / BYTES_PER_MS);
    this.#isCatchingUp &&= this.#unsent.size > 0;
    if (elements.length > 0) void this.#request(elements);
  }

  async #request(elements: WhiteboardElement[]): Promise<void> {
    this.#requests += 1;
    try {
      await this.meeting.request({ type: 'draw', whiteboard: this.id, elements });
      for (const element of elements) this.#server.merge(element);
    } catch (error) {
      if (error instanceof PlenaryError && REFUSALS.includes(error.code)) this.#requestRefused(error, elements);
      else this.#retry(elements);
    } finally {
      this.#requests -= 1;
    }
  }

  /** The server accepts or rejects a request as a whole. If one element is invalid, the others are resent. */
  #requestRefused(error: PlenaryError, elements: readonly WhiteboardElement[]): void {
    const wrong = elements[wrongElement(error)];
    this.#refused(error, wrong === undefined ? elements : [wrong]);
    if (wrong !== undefined) this.#sendAgain(elements.filter((element) => element !== wrong));
  }

  #retry(elements: readonly WhiteboardElement[]): void {
    if (this.#isClosed && this.#lastRetries-- === 0) return;
    this.#pause = RETRY_MS;
    this.#sendAgain(elements);
  }

  #sendAgain(elements: readonly WhiteboardElement[]): void {
    for (const { id } of elements) this.#unsent.add(id);
    this.#schedule();
  }

  #refused(error: PlenaryError, refused: readonly WhiteboardElement[]): void {
    // Skip elements that have changed since; the server will reject their new versions separately.
    const elements = refused.filter((element) => this.#elements.get(element.id) === element);
    this.#elements.forget(elements);
    for (const { id } of elements) this.#own.delete(id);
    const server = elements.flatMap(({ id }) => this.#server.get(id) ?? []);
    for (const element of server) this.#elements.merge(element);
    this.emit('refused', { error, elements, server });
  }

  #sendPointer(): void {
    this.#pointerTimer = undefined;
    this.#pointerSentAt = performance.now();
    const payload = { whiteboard: this.id, ...this.#pointer };
    this.meeting.request({ type: 'data', topic: POINTER, payload }).catch(ignore);
  }

  #dataReceived({ participant, topic, payload }: DataMessage): void {
    const { whiteboard, ...pointer } = (topic === POINTER ? payload : {}) as {
      whiteboard?: string;
      x?: unknown;
      y?: unknown;
    };
    if (whiteboard !== this.id || typeof pointer.x !== 'number' || typeof pointer.y !== 'number') return;
    this.emit('pointer', { ...pointer, participant } as WhiteboardPointer);
  }
}

/** The index of the one rejected element in a request; -1 if the error concerns the whole request. */
function wrongElement(error: PlenaryError): number {
  const [fault] = error instanceof SignalError ? (error.body.errors ?? []) : [];
  return Number(/^elements\.(\d+)/u.exec(fault?.path ?? '')?.[1] ?? -1);
}

/** Ignores the failure of a request that is repeated after rejoining, or is obsolete by then. */
function ignore(error: unknown): void {
  if (!(error instanceof Error)) throw error;
}
