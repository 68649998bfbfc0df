// Tests a new socket while a session is silent.
//
// When our address changes, all sockets fall silent, as they do in an outage. After an outage, the session's packets
// return before a new socket can connect. So the session is lost only if a new socket answers and the silence goes on.
import { needsBridge } from './bridge';
import type { Dialer } from './dialer';
import type { Health } from './liveness';
import { onNetworkChange } from './network-change';
import type { Route, Standby } from './standby';

/** When an unanswered probe is replaced: its socket may have the old address, and TCP retries ever more slowly. */
const TIMEOUT_MS = 900;
/** The extra time for each further probe. A slow path needs it, and browsers throttle pages whose sockets often fail. */
const TIMEOUT_STEP_MS = 250;
/** How long the silence must outlast the probe's answer. Chromium caches its statistics for this long. */
const GRACE_MS = 50;

interface Probe {
  route: Route;
  expiresAt: number;
  /** Infinity until the node has answered. */
  answeredAt: number;
  stopListening: () => void;
}

export class PathProbe {
  #probe: Probe | undefined;
  #attempts = 0;
  #takesOver = false;

  constructor(
    private readonly dialer: Dialer,
    private readonly standby: Standby,
  ) {}

  /** Handles a check of the session at `server`. Returns true if the call has to continue on the route from `take`. */
  check({ path, at }: Health, server: string): boolean {
    const probe = this.#probe;
    if (path === 'working') this.close();
    else if (probe?.route.signaling.isClosed === false && probe.answeredAt < Infinity)
      this.#takesOver = path === 'silent' && at >= probe.answeredAt + GRACE_MS;
    else if (probe === undefined || at >= probe.expiresAt) this.#open(server);
    return this.#takesOver;
  }

  /** Ends the probing. Returns the new socket if it replaces the old ones. */
  take(): Route | undefined {
    const probe = this.#takesOver ? this.#probe : undefined;
    if (probe !== undefined) {
      probe.stopListening();
      probe.route.isBridge = needsBridge();
      this.#probe = undefined;
      // Its socket has the old address, too.
      this.standby.close();
    }
    this.close();
    return probe?.route;
  }

  close(): void {
    this.#discard();
    this.#attempts = 0;
    this.#takesOver = false;
  }

  #open(server: string): void {
    // RFC 6455 §4.1: a browser connects only one WebSocket to a host at a time.
    this.#discard();
    const probe: Probe = {
      route: this.dialer.route(server),
      expiresAt: performance.now() + TIMEOUT_MS + TIMEOUT_STEP_MS * this.#attempts++,
      answeredAt: Infinity,
      stopListening: onNetworkChange(() => {
        if (probe.answeredAt === Infinity) this.#open(server);
      }),
    };
    this.#probe = probe;
    probe.route.signaling.request({ type: 'ping' }).then(
      () => (probe.answeredAt = performance.now()),
      () => undefined,
    );
    // If an old socket works, it is the node that is silent, and the standby is better prepared to take over.
    void this.standby.answers().then((answers) => {
      if (answers && this.#probe === probe) probe.route.signaling.close();
    });
  }

  #discard(): void {
    this.#probe?.stopListening();
    this.#probe?.route.signaling.close();
    this.#probe = undefined;
  }
}
