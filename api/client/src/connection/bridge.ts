// A bridge is a session that carries the call for the first seconds on a new network.
//
// Chromium gives a page's RTCPeerConnections the new address up to 2 s late, but reads the addresses anew for each frame.
// So a bridge takes its RTCPeerConnection from an empty iframe. The call does not stay there, because echo cancellation
// would not follow a change of loudspeaker.
import type { Scope } from './network-change';

/** When the call returns to the page's own connection. */
const BRIDGE_MS = 5_000;

/** True in Chromium, except on Android and ChromeOS, whose echo cancellation may not hear an iframe at all. */
export function needsBridge(): boolean {
  const connection = (globalThis as unknown as Scope).navigator?.connection;
  return connection !== undefined && connection.type === undefined;
}

/** Calls `leave` at intervals until the bridge is closed, since a move can fail. */
export function leaveBridge(bridge: { isClosed: boolean }, leave: () => unknown): void {
  const timer = setInterval(() => (bridge.isClosed ? clearInterval(timer) : void leave()), BRIDGE_MS);
}

export function addFrame(): HTMLIFrameElement {
  return document.head.appendChild(document.createElement('iframe'));
}
