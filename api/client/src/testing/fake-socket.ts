// The connections to a cluster of three nodes, and to a proxy in front of it, for tests.
import type { IceServer, Push, Request, StandbyNode } from '../protocol/messages';

export type Frame = Request & { id: number };

const RETRY = { retry_after_ms: 10 };

const STANDBYS = [
  { node: 2, url: 'http://two' },
  { node: 3, url: 'http://three' },
];
const NODES: Partial<Record<string, number>> = {
  'ws://two/ws': 2,
  'ws://three/ws': 3,
  'ws://proxy/node/2/ws': 2,
  'ws://proxy/node/3/ws': 3,
};

export class FakeSocket {
  static all: FakeSocket[] = [];
  static standbys: StandbyNode[] = STANDBYS;
  static otherZones: StandbyNode[] = [];
  /** The meeting's node, which the reply to `prepare` names. */
  static roomNode: StandbyNode | undefined;
  /** Whether each node has a TURN server of its own. */
  static hasTurn = false;
  /** A node that refuses all joins, and names `to` instead. */
  static drained: number | undefined;
  /** The nodes that the proxy chooses next. */
  static proxied: number[] = [];
  /** If set, new joins are rejected with this error code. */
  static refusal: string | undefined;
  /** The fields of that error. */
  static details: object = RETRY;
  /** The redirect target of busy nodes. */
  static to: { node: number; url: string } | undefined;
  /** Nodes that delay their reply to this request type until `answer` is called. */
  static slow: Partial<Record<number, Request['type']>> = {};
  /** The ids in the roster of the next joins. */
  static members = ['me', 'ada'];
  /** The URLs that never open. */
  static silent: string[] = [];
  /** What forwarded sessions are told about their node. */
  static serving: StandbyNode | undefined;
  /** The request type that the nodes are too old for. */
  static unknown: Request['type'] | undefined;

  static reset(): void {
    Object.assign(FakeSocket, { all: [], proxied: [], refusal: undefined, to: undefined, slow: {} });
    Object.assign(FakeSocket, { standbys: STANDBYS, hasTurn: false, drained: undefined, otherZones: [] });
    Object.assign(FakeSocket, { silent: [], serving: undefined, unknown: undefined });
    FakeSocket.details = RETRY;
    FakeSocket.roomNode = undefined;
    FakeSocket.members = ['me', 'ada'];
  }

  readonly node: number;
  readonly received: Frame[] = [];
  readonly #unanswered: Frame[] = [];
  isClosed = false;
  onopen: (() => void) | null = null;
  onmessage: ((event: { data: unknown }) => void) | null = null;
  onclose: (() => void) | null = null;

  constructor(readonly url: string) {
    if (url.includes('unreachable')) throw new Error('this page can not use the URL');
    this.node = NODES[url] ?? FakeSocket.proxied.shift() ?? 1;
    FakeSocket.all.push(this);
    if (!FakeSocket.silent.includes(url)) queueMicrotask(() => this.onopen?.());
  }

  send(text: string): void {
    const frame = JSON.parse(text) as Frame;
    this.received.push(frame);
    if (FakeSocket.slow[this.node] === frame.type) this.#unanswered.push(frame);
    else queueMicrotask(() => this.#deliver({ re: frame.id, ...this.#answer(frame) }));
  }

  /** Sends the delayed replies. */
  answer(): void {
    for (const frame of this.#unanswered.splice(0)) this.#deliver({ re: frame.id, ...this.#answer(frame) });
  }

  push(push: Push): void {
    this.#deliver({ seq: 1, ...push });
  }

  close(): void {
    this.isClosed = true;
  }

  /** Simulates a connection reset. */
  reset(): void {
    this.isClosed = true;
    this.onclose?.();
  }

  #deliver(message: object): void {
    if (!this.isClosed) this.onmessage?.({ data: JSON.stringify({ v: 1, ...message }) });
  }

  #iceServers(): IceServer[] {
    return FakeSocket.hasTurn ? [{ urls: [`turns:node${String(this.node)}`] }] : [];
  }

  #answer(frame: Frame): object {
    if (frame.type === FakeSocket.unknown) return { type: 'error', code: 'UNKNOWN_TYPE', message: '' };
    if (frame.type === 'stand_by' && FakeSocket.hasTurn)
      this.push({ type: 'ice_servers', ice_servers: this.#iceServers() });
    if (frame.type === 'stand_by') return { type: 'standing_by', node: this.node };
    if (frame.type === 'prepare')
      return { type: 'prepared', other_zones: FakeSocket.otherZones, to: FakeSocket.roomNode };
    if (frame.type === 'offer') return { type: 'answer', sdp: 'v=0' };
    if (frame.type !== 'join') return { type: 'ok' };
    if (FakeSocket.refusal !== undefined)
      return { type: 'error', code: FakeSocket.refusal, message: '', ...FakeSocket.details };
    if ((frame.redirect === true || FakeSocket.drained === this.node) && FakeSocket.to !== undefined)
      return { type: 'error', code: 'NODE_FULL', message: '', to: FakeSocket.to };
    const roster = FakeSocket.members.map((id) => ({ id, name: id, role: 'attendee', tracks: [] }));
    const resume = {
      ticket: `ticket of ${String(this.node)}`,
      serving: FakeSocket.serving,
      standbys: FakeSocket.standbys.filter(({ node }) => node !== this.node),
    };
    const meeting = { id: 'meeting_1', name: 'Weekly' };
    return {
      type: 'joined',
      participant: 'me',
      session: `session_${String(this.node)}`,
      node: this.node,
      meeting,
      roster,
      revision: 1,
      ice_servers: this.#iceServers(),
      pool: { audio: 3, video: 4 },
      resume,
    };
  }
}

/** The requests that the clients have sent to a node. */
export function requestsTo(node: number): Frame[] {
  return FakeSocket.all.filter((socket) => socket.node === node).flatMap(({ received }) => received);
}

/** All requests to join, in the order in which the connections were opened. */
export function joins(): Frame[] {
  return FakeSocket.all.flatMap(({ received }) => received.filter(({ type }) => type === 'join'));
}

/** A fake REST API. */
export function fakeFetch(): Promise<Response> {
  return Promise.resolve(
    new Response(JSON.stringify({ success: true, data: { access_token: 'token', participant_id: 'me' } })),
  );
}
