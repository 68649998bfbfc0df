// The options for opening and joining a meeting.
import type { MeetingSecret } from './features/encryption/secret';
import type { ClientInfo } from './protocol/messages';
import type { SocketClass } from './protocol/socket';
import type { Api, Fetch } from './rest/api';

export interface MeetingOptions {
  /** A user token or an API key. If omitted, the user joins as a guest. */
  token?: string;
  /** False for bots without audio and video. Defaults to false where WebRTC is unavailable. */
  media?: boolean;
  /** Encrypts the call end to end. It takes precedence over a key in the link. */
  secret?: MeetingSecret | undefined;
  /** Keep an idle media connection to another node, so that audio and video resume sooner after a failover. */
  warmStandby?: boolean;
  /** Follow only this many participants of a large meeting: see `Meeting.limitRoster`. */
  rosterLimit?: number;
  /**
   * Set this if the page joins again after a reload. Unloading it then counts as a lost connection, and we keep our place
   * for 30 seconds. `leave` and `dispose` still leave immediately.
   */
  rejoins?: boolean;
  /** The name and version of the application, for troubleshooting. */
  client?: ClientInfo;
  /** The `WebSocket` class of the package `ws`, for Node.js 20. */
  WebSocket?: SocketClass;
  fetch?: Fetch;
  /** A REST API client to use instead of `token` and `fetch`. */
  api?: Api;
}

export interface PrepareOptions extends Pick<JoinOptions, 'audience'> {
  /** Adds the slots' streams, which are still empty, to `received.streams`, so that their players can start early. */
  streams?: boolean;
}

export interface JoinOptions {
  name: string;
  /** The password of the meeting. */
  password?: string | undefined;
  /** Encrypts the call end to end. It replaces the secret that the `Meeting` had before. */
  secret?: MeetingSecret | undefined;
  /** Join as a viewer, whom nobody sees or hears. */
  audience?: boolean;
  /**
   * Join in addition to the user's connected client, which would otherwise be replaced. A second device can't vote or
   * moderate. Mute one of the two, or they echo: `otherDeviceOf` finds the other one.
   */
  secondDevice?: boolean | undefined;
  /** The `rejoinToken` of an earlier join, to continue as the same participant. An expired token is ignored. */
  rejoinToken?: string | undefined;
  /**
   * How long to retry without progress while the server is full, before `NODE_FULL` is thrown. The default is five
   * minutes, and 0 throws at the first refusal. A wait in a node's queue is not limited.
   */
  busyTimeoutMs?: number | undefined;
}
