// The signalling client: sends requests, matches replies to them, and passes on pushes.
import { connectionLost, SignalError } from '../errors';
import { VERSION, type Push, type Reply, type Request, type ServerFrame } from './messages';

/** The part of a WebSocket that the client needs; tests provide their own. */
export interface Transport {
  send(text: string): void;
  close(): void;
  onopen: (() => void) | null;
  onmessage: ((event: { data: unknown }) => void) | null;
  onclose: (() => void) | null;
}

export interface SignalEvents {
  push(push: Push): void;
  /** The connection was closed. Called once. */
  closed(): void;
}

/** The reply type of each request whose reply is not `ok`. */
const REPLIES = { join: 'joined', prepare: 'prepared', stand_by: 'standing_by', offer: 'answer' } as const;
type Replies = typeof REPLIES;

/** The reply to a request of this type. */
export type ReplyTo<Type extends Request['type']> = Extract<
  Reply,
  { type: Type extends keyof Replies ? Replies[Type] : 'ok' }
>;

interface PendingRequest {
  resolve(reply: Reply): void;
  reject(error: Error): void;
}

/** The maximum number of requests waiting for the connection or for a reply. */
const MAX_PENDING = 256;

export class SignalingClient {
  /** When the last frame arrived, on the clock of `performance.now()`. */
  lastHeard = performance.now();
  #nextId = 1;
  #open = false;
  #closed = false;
  #unsent: string[] = [];
  readonly #pending = new Map<number, PendingRequest>();

  constructor(
    private readonly transport: Transport,
    private events: SignalEvents,
  ) {
    transport.onopen = () => this.#opened();
    transport.onmessage = (event) => this.#received(event.data);
    transport.onclose = () => this.#disconnected();
  }

  get isClosed(): boolean {
    return this.#closed;
  }

  /** Replaces the event handlers. */
  handOver(events: SignalEvents): void {
    this.events = events;
    if (this.#closed) events.closed();
  }

  /** Sends a request and returns the reply. Throws a `SignalError` if the reply is an error. */
  async request<R extends Request>(request: R): Promise<ReplyTo<R['type']>> {
    const reply = await this.#send(request);
    const expected = (REPLIES as Partial<Record<string, string>>)[request.type] ?? 'ok';
    if (reply.type !== expected) throw new Error(`the server answered ${request.type} with ${reply.type}`);
    return reply as ReplyTo<R['type']>;
  }

  close(): void {
    this.transport.close();
    this.#disconnected();
  }

  #send(request: Request): Promise<Reply> {
    if (this.#closed) return Promise.reject(connectionLost());
    if (this.#pending.size >= MAX_PENDING) return Promise.reject(new Error('too many pending requests'));
    const id = this.#nextId++;
    const text = JSON.stringify({ v: VERSION, id, ...request });
    if (this.#open) this.transport.send(text);
    else this.#unsent.push(text);
    return new Promise((resolve, reject) => this.#pending.set(id, { resolve, reject }));
  }

  #opened(): void {
    this.#open = true;
    const unsent = this.#unsent;
    this.#unsent = [];
    for (const text of unsent) this.transport.send(text);
  }

  #received(data: unknown): void {
    this.lastHeard = performance.now();
    const frame = parse(data);
    if (frame === undefined) return;
    if ('re' in frame) this.#reply(frame.re, frame);
    else if ('seq' in frame) this.events.push(frame);
  }

  #reply(id: number, reply: Reply): void {
    const request = this.#pending.get(id);
    if (request === undefined) return;
    this.#pending.delete(id);
    if (reply.type === 'error') request.reject(new SignalError(reply));
    else request.resolve(reply);
  }

  #disconnected(): void {
    if (this.#closed) return;
    this.#closed = true;
    for (const request of this.#pending.values()) request.reject(connectionLost());
    this.#pending.clear();
    this.events.closed();
  }
}

function parse(data: unknown): ServerFrame | undefined {
  if (typeof data !== 'string') return undefined;
  try {
    const frame: unknown = JSON.parse(data);
    return typeof frame === 'object' && frame !== null ? (frame as ServerFrame) : undefined;
  } catch {
    return undefined;
  }
}
