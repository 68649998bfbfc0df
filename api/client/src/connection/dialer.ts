// Opens the connections to nodes: signalling, and media ahead of a session.
import { Reception } from '../media/reception';
import type { IceServer, Push, StandbyNode } from '../protocol/messages';
import { SignalingClient } from '../protocol/signal';
import type { ConnectionOptions } from './interface';
import { NodeSockets } from './node-sockets';
import { PreparedPeer } from './prepared-peer';
import type { Open, Route } from './standby';

export class Dialer {
  readonly sockets: NodeSockets;
  #receptions = 0;

  constructor(
    private readonly options: ConnectionOptions,
    home: string,
  ) {
    this.sockets = new NodeSockets(home, options.openTransport);
  }

  readonly open: Open = (server, events, nodes) => new SignalingClient(this.sockets.open(server, nodes), events);

  /** If `server` is the own URL of one of `nodes` and is silent, the route leads through the site. */
  route(server: string, nodes: (StandbyNode | undefined)[] = [], closed = (): void => undefined): Route {
    const push = (push: Push): void => {
      if (push.type === 'ice_servers') route.iceServers = push.ice_servers;
    };
    const route: Route = { server, signaling: this.open(server, { push, closed }, nodes) };
    return route;
  }

  /** The reception of a new session. Undefined in a call without media. */
  reception(): Reception | undefined {
    return this.options.media ? new Reception(++this.#receptions) : undefined;
  }

  connectMedia(
    { signaling }: Route,
    servers: IceServer[],
    sends: boolean,
    lost?: () => void,
  ): PreparedPeer | undefined {
    const reception = this.reception();
    return reception && new PreparedPeer(signaling, reception, servers, sends, this.options.encryption()?.frames, lost);
  }
}
