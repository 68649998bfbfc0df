// Connects media to the new node before a planned move. ICE and DTLS must finish first, because the cluster expects our
// media at the new node as soon as we join there.
import type { IceServer } from '../protocol/messages';
import type { PreparedPeer } from './prepared-peer';
import { hasTurnServer } from './session';
import type { Route } from './standby';

/**
 * Returns the route with its media connection, or closes it and returns undefined if the node refuses or the network
 * blocks it. A connection that is still in progress at `timeout` is used anyway.
 */
export async function connectAhead(
  route: Route,
  { ticket, iceServers, timeout }: { ticket: string; iceServers: IceServer[]; timeout: Promise<void> },
  connectMedia: () => PreparedPeer | undefined,
): Promise<Route | undefined> {
  // Ignore errors: if the node rejects `stand_by`, it also rejects the offer that follows.
  const standsBy = route.signaling.request({ type: 'stand_by', ticket }).catch(() => undefined);
  // The node sends its ICE servers before the reply.
  if (route.iceServers === undefined && hasTurnServer(iceServers)) await Promise.race([standsBy, timeout]);
  const prepared = connectMedia();
  if (prepared === undefined) return route;
  if (await Promise.race([prepared.settled, timeout.then(() => true)])) return { ...route, prepared };
  prepared.close();
  route.signaling.close();
  return undefined;
}
