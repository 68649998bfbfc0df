// The connection to a standby node, which takes over if the session's node fails.
import type { IceServer, Push, Resumption, StandbyNode } from '../protocol/messages';
import type { SignalingClient, SignalEvents } from '../protocol/signal';
import { backoffMs } from './backoff';
import type { PreparedPeer } from './prepared-peer';

/** Opens a signalling connection to a server, whose URL ends with a slash. It may be that of one of `nodes`. */
export type Open = (server: string, events: SignalEvents, nodes?: (StandbyNode | undefined)[]) => SignalingClient;

/** A request to move the call to a new session. Only a node gives a reason for a planned move. */
export type Move = Partial<Extract<Push, { type: 'move' }>>;

/** A signalling connection and its server. */
export interface Route {
  server: string;
  signaling: SignalingClient;
  /** The ICE servers that this server has sent. Those of another node may fail together with that node. */
  iceServers?: IceServer[];
  /** The media connection to that server, if it was set up in advance. */
  prepared?: PreparedPeer;
  /** Whether its session is a bridge (`bridge.ts`). */
  isBridge?: boolean;
}

/** Connects media over a standby's signalling connection. Calls `lost` on failure. */
export type Prepare = (route: Route, lost: () => void) => PreparedPeer | undefined;

/** How long we wait for the standby to respond when the serving node seems to be down. */
const ANSWER_TIMEOUT_MS = 500;
/** The connect timeout. A node's own address may be reachable only inside the cluster. */
const CONNECT_TIMEOUT_MS = 3_000;
/**
 * The range of the random delay before media is connected to the standby. The minimum lets a failed node's clients
 * finish moving, and the randomness spreads the load on the other nodes.
 */
const PREPARE_AFTER_MS = [1_000, 3_000] as const;
/**
 * The backoff after connecting media to a standby has failed. Retrying can help if the node was full or the network
 * changes. The delay starts at the first value and doubles up to the second.
 */
const PREPARE_AGAIN_MS = [30_000, 16 * 60_000] as const;
/** The number of failed attempts to find a standby, after which the search stops until the list of nodes changes. */
const MAX_ATTEMPTS = 10;
/** How often the meeting's standby is retried. It may be starting, or be forwarded by the serving node. */
const PREFERRED_RETRIES = 3;
/** The ping interval of a forwarded standby, which can't tell us that its entry node has failed. */
const PING_INTERVAL_MS = 10_000;

/** The standbys in order of preference. */
export function standbysOf({ preferred, standbys = [] }: Partial<Resumption> = {}): StandbyNode[] {
  return preferred === undefined ? standbys : [preferred, ...standbys];
}

/**
 * The servers through which a call can continue, in order of preference. `home` is the site's URL; behind a proxy, it
 * can lead to any node.
 */
export function serversOf(standbys: readonly StandbyNode[] = [], home: string): string[] {
  // Pages loaded over HTTPS can't use insecure URLs.
  const usable = standbys.flatMap(({ url }) =>
    url === undefined || (home.startsWith('https:') && !url.startsWith('https:')) ? [] : [withSlash(url)],
  );
  return [...new Set([...usable, home])];
}

/** The server of a node that we are sent to, if this page can use it. */
export function serverOf(to: StandbyNode | undefined, home: string): string | undefined {
  return to && serversOf([to], home).find((server) => server !== home);
}

/** Like `serverOf`, but also for the node whose own URL the page was loaded from. */
export function targetOf(to: StandbyNode | undefined, home: string): string | undefined {
  return withSlash(to?.url ?? '') === home ? home : serverOf(to, home);
}

/** Whether a server is reached through the site's URL, from which any node forwards the connection to it. */
export function isForwarded(server: string, home: string): boolean {
  return server.startsWith(`${home}node/`);
}

export function withSlash(url: string): string {
  return url.endsWith('/') ? url : `${url}/`;
}

export class Standby {
  #resumption: Resumption = { ticket: '', standbys: [] };
  /** The node that serves the session. */
  #serving = 0;
  /** The connection to the node that has agreed to stand by, and the id of that node. */
  #route: Route | undefined;
  #node: number | undefined;
  /** The connection that replaces `#route` once its node has agreed. */
  #candidate: Route | undefined;
  /**
   * Nodes whose media connection has failed since the last move, with the next retry time and the current backoff.
   */
  readonly #unreachable = new Map<number, { at: number; pauseMs: number }>();
  #attempt = 0;
  #searchTimer: ReturnType<typeof setTimeout> | undefined;
  #prepareTimer: ReturnType<typeof setTimeout> | undefined;
  #pingTimer: ReturnType<typeof setInterval> | undefined;

  constructor(
    private readonly home: string,
    private readonly open: Open,
    private readonly moved: (move: Move) => void,
    private readonly prepare: Prepare = () => undefined,
  ) {}

  /** Applies a new ticket, new standbys or a new serving node. */
  update(resumption: Resumption, serving = this.#serving): void {
    const preferred = resumption.preferred?.node;
    const followsMeeting = ![undefined, this.#resumption.preferred?.node, this.#node].includes(preferred);
    this.#resumption = resumption;
    if (serving !== this.#serving) this.#unreachable.clear();
    this.#serving = serving;
    this.#attempt = 0;
    if (this.#node === serving || standbysOf(resumption).length === 0) this.close();
    const route = this.#route;
    if (route !== undefined) void this.#standBy(route);
    // A node that is no longer listed may be down, although its socket is still open.
    if (route !== undefined && !this.#isListed()) void this.answers().then((answers) => answers || this.#lose(route));
    if (followsMeeting) this.#connect();
    else if (route !== undefined && preferred === this.#node) this.#endSearch();
    else if (this.#candidate !== undefined) void this.#standBy(this.#candidate);
    else if (!this.#isListed()) this.#connect();
  }

  /** Whether the standby responds, which shows that our own network works. */
  async answers(): Promise<boolean> {
    if (this.#route === undefined) return false;
    const answered = this.#route.signaling.request({ type: 'ping' }).then(
      () => true,
      () => false,
    );
    return Promise.race([answered, new Promise<false>((resolve) => setTimeout(resolve, ANSWER_TIMEOUT_MS, false))]);
  }

  /** Hands the connection over to the next session. If `node` is given, the connection must lead to that node. */
  take(node?: number): Route | undefined {
    if (this.#node === undefined || (node !== undefined && node !== this.#node)) return undefined;
    const route = this.#route;
    // Discard the route: the node would expect the session on the prepared media connection, which is down.
    if (route?.prepared?.isConnected === false) return void this.close();
    this.#route = undefined;
    this.close();
    return route;
  }

  /** Opens a new standby connection after a failed move has used up the previous one. */
  restore(): void {
    if (this.#route !== undefined || this.#candidate !== undefined) return;
    this.#attempt = 0;
    this.#endSearch();
    // Wait before connecting, because the serving node may request the same move again.
    this.#searchTimer = setTimeout(() => this.#connect(), backoffMs(Infinity, Math.random()));
  }

  close(): void {
    this.#endSearch();
    this.#closeRoute();
  }

  #isListed(): boolean {
    return this.#resumption.standbys.some(({ node }) => node === this.#node);
  }

  #endSearch(): void {
    clearTimeout(this.#searchTimer);
    const candidate = this.#candidate;
    this.#candidate = undefined;
    candidate?.signaling.close();
  }

  #closeRoute(): void {
    clearInterval(this.#pingTimer);
    clearTimeout(this.#prepareTimer);
    const route = this.#route;
    [this.#route, this.#node] = [undefined, undefined];
    route?.prepared?.close();
    route?.signaling.close();
  }

  /** Connects to the next candidate server. */
  #connect(): void {
    this.#endSearch();
    const standbys = standbysOf(this.#resumption);
    if (standbys.length === 0 || this.#attempt >= MAX_ATTEMPTS) return;
    const servers = serversOf(standbys, this.home);
    const retries = this.#resumption.preferred === undefined ? 0 : PREFERRED_RETRIES;
    if (this.#attempt > retries && this.#isListed()) return;
    const server = servers[Math.max(0, this.#attempt - retries) % servers.length] ?? this.home;
    const moved = (move: Move): void => {
      if (this.#route === route && this.#node !== undefined)
        this.moved({ to: { node: this.#node, url: server }, ...move });
    };
    const events: SignalEvents = {
      push: (push) => {
        if (push.type === 'ice_servers') route.iceServers = push.ice_servers;
        // The push can overtake our handling of the reply to `stand_by`.
        if (push.type === 'move') void answered.then(() => moved(push));
      },
      closed: () => this.#lose(route),
    };
    const route: Route = { server, signaling: this.open(server, events, standbys) };
    this.#candidate = route;
    this.#searchTimer = setTimeout(() => this.#lose(route), CONNECT_TIMEOUT_MS);
    const answered = this.#standBy(route);
  }

  async #standBy(route: Route): Promise<void> {
    const { node, entry } = await route.signaling
      .request({ type: 'stand_by', ticket: this.#resumption.ticket })
      .catch(() => ({ node: undefined, entry: undefined }));
    // A proxy can route to the same node that serves the session.
    if (node === undefined || node === this.#serving || entry === this.#serving) return this.#lose(route);
    if (this.#candidate === route) {
      this.#candidate = undefined;
      this.close();
      [this.#route, this.#node, this.#attempt] = [route, node, 0];
      if (entry !== undefined) this.#watch(route);
    }
    if (this.#route !== route || route.prepared !== undefined) return;
    clearTimeout(this.#prepareTimer);
    const pauseMs = (this.#unreachable.get(node)?.at ?? 0) - performance.now();
    const [soonest, latest] = PREPARE_AFTER_MS;
    this.#prepareTimer = setTimeout(
      () => this.#prepareMedia(route),
      Math.max(soonest + Math.random() * (latest - soonest), pauseMs),
    );
  }

  #watch(route: Route): void {
    const { signaling } = route;
    let pingedAt = -Infinity;
    this.#pingTimer = setInterval(() => {
      if (signaling.lastHeard < pingedAt) return this.#lose(route);
      pingedAt = performance.now();
      signaling.request({ type: 'ping' }).catch(() => undefined);
    }, PING_INTERVAL_MS);
  }

  #prepareMedia(route: Route): void {
    const prepared = this.prepare(route, () => this.#lose(route));
    if (prepared !== undefined) route.prepared = prepared;
  }

  #postpone(node: number): void {
    const [first, longest] = PREPARE_AGAIN_MS;
    const pauseMs = Math.min((this.#unreachable.get(node)?.pauseMs ?? first / 2) * 2, longest);
    this.#unreachable.set(node, { at: performance.now() + pauseMs, pauseMs });
  }

  /** Closes a connection that has failed, and goes on searching. */
  #lose(route: Route): void {
    if (route === this.#route) {
      if (this.#node !== undefined && route.prepared?.wasConnected === false) this.#postpone(this.#node);
      this.#closeRoute();
      if (this.#candidate !== undefined) return;
      this.#attempt = 0;
    } else if (route !== this.#candidate) return;
    this.#endSearch();
    this.#attempt += 1;
    this.#searchTimer = setTimeout(() => this.#connect(), backoffMs(this.#attempt, Math.random()));
  }
}
