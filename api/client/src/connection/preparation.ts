// Connects signalling and media while the user looks at the preview, so that the join only has to be admitted.
import { SignalError, type PlenaryError } from '../errors';
import type { Reception } from '../media/reception';
import type { StandbyNode } from '../protocol/messages';
import type { MeetingAccess } from '../rest/api';
import { ATTEMPT_TIMEOUT_MS, REDIRECT_TIMEOUT_MS } from './backoff';
import type { Dialer } from './dialer';
import { hasTurnServer } from './session';
import { serverOf, type Route } from './standby';
import { wait } from './wait';

/** How long the nodes of other zones have to show that they are nearer. */
const MEASURE_TIMEOUT_MS = 2_000;
/** The shortest of this many round trips counts, since the page is still busy loading. */
const PINGS = 3;
/** Another zone has to be this much nearer than the site's own node, which is known to work. */
const MIN_GAIN_MS = 20;

export class Preparation {
  /** The meeting's server in the nearest zone, if that is not the site's URL. An unprepared join uses it too. */
  nearest: string | undefined;
  /** The open connections. Once the nearest node is chosen, there is only one. */
  #routes: Route[] = [];
  /** The connection whose offer was answered, and whether it was made for a viewer. */
  #ready: { route: Route; audience: boolean } | undefined;
  #onClosed: (() => void) | undefined;
  /** The meeting's node in the zone of each connection that leads to another node. */
  readonly #redirects = new WeakMap<Route, StandbyNode | undefined>();

  constructor(
    private readonly meeting: string,
    private readonly home: string,
    private readonly dialer: Dialer,
  ) {}

  /** The slots of the connection that is ready for a join. */
  get reception(): Reception | undefined {
    return this.#ready?.route.prepared?.reception;
  }

  /** Resolves when the node has answered the offer, has refused, or has taken too long. */
  async start(audience: boolean, workers: Promise<void> | undefined): Promise<void> {
    if (this.#routes.length > 0) return;
    // Promises of a closed RTCPeerConnection never settle.
    const closed = new Promise<void>((resolve) => (this.#onClosed = resolve));
    const timer = setTimeout(() => this.close(), ATTEMPT_TIMEOUT_MS);
    let route: Route | undefined;
    try {
      route = this.#connect(this.home);
      const others = await this.#prepare(route);
      if (others.length > 0) route = await this.#chooseNearest(route, others);
      route = await this.#followRedirect(route);
      await Promise.race([workers, closed]);
      if (!this.#routes.includes(route)) return;
      const chosen = route;
      const prepared = this.dialer.connectMedia(route, [], !audience, () => this.#drop(chosen));
      if (prepared !== undefined) route.prepared = prepared;
      await Promise.race([prepared?.answered, closed]);
      if (this.#routes.includes(route)) this.#ready = { route, audience };
    } catch {
      // The join makes its own connection, and reports what is wrong.
      if (route !== undefined) this.#drop(route);
    } finally {
      clearTimeout(timer);
    }
  }

  /** Returns whether a connection is ready for a join, and closes everything if not. It has no transforms for encryption. */
  finish(isEncrypted: boolean): boolean {
    if (isEncrypted || this.#ready === undefined) this.close();
    return this.#ready !== undefined;
  }

  /** Hands the connection over to a join, or closes it if the join can't use it. */
  take({ waits, iceServers }: MeetingAccess, audience: boolean): Route | undefined {
    const route = this.#ready?.audience === audience && waits !== true ? this.#ready.route : undefined;
    // Only the join gets TURN credentials. A connection that is not up yet may need them. One that was up is lost.
    const isDown = route?.prepared?.isConnected === false;
    const usable = isDown && (route.prepared?.wasConnected === true || hasTurnServer(iceServers)) ? undefined : route;
    this.#routes = this.#routes.filter((one) => one !== usable);
    this.close();
    return usable;
  }

  close(): void {
    this.#ready = undefined;
    for (const route of this.#routes) this.#drop(route);
  }

  #connect(server: string, node?: StandbyNode): Route {
    const route = this.dialer.route(server, [node], () => {
      if (this.#routes.includes(route) && this.nearest === this.dialer.sockets.reached(server))
        this.nearest = undefined;
      this.#drop(route);
    });
    this.#routes.push(route);
    return route;
  }

  #drop(route: Route): void {
    if (!this.#routes.includes(route)) return;
    this.#routes = this.#routes.filter((one) => one !== route);
    if (this.#ready?.route === route) this.#ready = undefined;
    route.prepared?.close();
    route.signaling.close();
    if (this.#routes.length === 0) this.#onClosed?.();
  }

  /** Returns a node of each other zone. */
  async #prepare(route: Route): Promise<StandbyNode[]> {
    const { other_zones: others, to } = await route.signaling.request({ type: 'prepare', meeting: this.meeting });
    this.#redirects.set(route, to);
    return others;
  }

  /** Changes to the meeting's node, unless that can't be reached. */
  async #followRedirect(first: Route): Promise<Route> {
    const to = this.#redirects.get(first);
    const server = serverOf(to, this.home);
    if (server === undefined || !this.#routes.includes(first)) return first;
    const route = this.#connect(server, to);
    const reply = await Promise.race([this.#prepare(route).catch(() => undefined), wait(REDIRECT_TIMEOUT_MS)]);
    const isReached = Array.isArray(reply);
    if (isReached) this.nearest = this.dialer.sockets.reached(server);
    this.#drop(isReached ? first : route);
    return isReached ? route : first;
  }

  async #chooseNearest(home: Route, nodes: StandbyNode[]): Promise<Route> {
    const others = nodes.flatMap((node) => serverOf(node, this.home) ?? []).map((server) => this.#connect(server));
    const timeout = wait(MEASURE_TIMEOUT_MS).then(() => Infinity);
    const measure = async (route: Route): Promise<number> => {
      if (route === home) return (await roundTripMs(route)) - MIN_GAIN_MS;
      await this.#prepare(route);
      return roundTripMs(route);
    };
    const routes = [home, ...others];
    const times = await Promise.all(
      routes.map((route) => Promise.race([measure(route).catch(() => Infinity), timeout])),
    );
    const best = routes[times.indexOf(Math.min(...times))] ?? home;
    for (const route of routes) if (route !== best) this.#drop(route);
    this.nearest = best === home ? undefined : best.server;
    return best;
  }
}

/** Whether a join failed because its prepared connection was lost unnoticed, or its session was just evicted. */
export function needsNewConnection(error: unknown): boolean {
  // A cluster that is really full says when to try again.
  const body = error instanceof SignalError && error.code === 'NODE_FULL' ? error.body : undefined;
  const isEvicted = body !== undefined && body.to === undefined && body.retry_after_ms === undefined;
  return isEvicted || (error as Partial<PlenaryError>).code === 'CONNECTION_LOST';
}

async function roundTripMs({ signaling }: Route): Promise<number> {
  let shortest = Infinity;
  for (let count = 0; count < PINGS; count++) {
    const from = performance.now();
    await signaling.request({ type: 'ping' });
    shortest = Math.min(shortest, performance.now() - from);
  }
  return shortest;
}
