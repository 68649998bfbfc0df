// Opens a socket to a node whose own URL may be behind a firewall that drops packets. That URL races against
// `SITE/node/ID/`, from which any node forwards the connection.
import type { StandbyNode } from '../protocol/messages';
import type { Transport } from '../protocol/signal';
import { REDIRECT_TIMEOUT_MS } from './backoff';
import { isForwarded, serverOf } from './standby';

/** The head start of a node's own URL, which does not depend on a second node (as in RFC 8305 §5). */
const HEAD_START_MS = 250;

export class NodeSockets {
  /** The URL that has won the last race for each server. */
  readonly #winners = new Map<string, string>();
  /** Own URLs have no head start until one of them opens again. They are still tried, since the site can fail. */
  #isBlocked = false;

  constructor(
    private readonly home: string,
    private readonly openTransport: (server: string) => Transport,
  ) {}

  /** The URL at which a server was last reached. */
  reached(server: string): string {
    return this.#winners.get(server) ?? server;
  }

  /** There is a race only if `server` is the own URL of one of `nodes`. */
  open(server: string, nodes: readonly (StandbyNode | undefined)[] = []): Transport {
    const node = nodes.find((one) => serverOf(one, this.home) === server)?.node;
    if (node === undefined || isForwarded(server, this.home)) return this.openTransport(server);
    return this.#race(server, `${this.home}node/${String(node)}/`);
  }

  #race(own: string, forwarded: string): Transport {
    const connecting = new Set<Transport>();
    let winner: Transport | undefined;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const endRace = (): void => {
      clearTimeout(timer);
      for (const socket of connecting) socket.close();
      connecting.clear();
    };
    const close = (): void => {
      endRace();
      winner?.close();
    };
    const race: Transport = { send: (text) => winner?.send(text), close, onopen: null, onmessage: null, onclose: null };
    const enter = (server: string): void => {
      const socket = this.openTransport(server);
      connecting.add(socket);
      socket.onopen = () => {
        if (!connecting.has(socket)) return;
        this.#isBlocked = server !== own;
        if (winner !== undefined) return endRace();
        winner = socket;
        connecting.delete(socket);
        this.#winners.set(own, server);
        if (server === own) endRace();
        // Find out whether the own URL was only slow.
        else timer = setTimeout(endRace, REDIRECT_TIMEOUT_MS);
        socket.onmessage = (event) => race.onmessage?.(event);
        race.onopen?.();
      };
      socket.onclose = () => {
        connecting.delete(socket);
        if (winner === undefined ? connecting.size > 0 : winner !== socket) return;
        endRace();
        race.onclose?.();
      };
    };
    enter(own);
    if (this.#isBlocked) enter(forwarded);
    else timer = setTimeout(() => enter(forwarded), HEAD_START_MS);
    return race;
  }
}
