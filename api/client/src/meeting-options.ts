// What an application can choose when it opens and joins a meeting.
import type { ClientInfo } from './protocol/messages';
import type { SocketClass } from './protocol/socket';
import type { Api, Fetch } from './rest/api';

export interface MeetingOptions {
  /** A user token or an API key. Without one, people join as guests. */
  token?: string;
  /** Without audio and video: for bots. This is the default where there is no WebRTC. */
  media?: boolean;
  /** Keep an idle media connection to another node, so that audio and video are back sooner when the present one fails. */
  warmStandby?: boolean;
  /** The name and version of the application, for troubleshooting. */
  client?: ClientInfo;
  /** The class of the package `ws`, for Node.js 20. */
  WebSocket?: SocketClass;
  fetch?: Fetch;
  /** Sends the requests to the REST interface in place of `token` and `fetch`. */
  api?: Api;
}

export interface JoinOptions {
  name: string;
  /** The password of the meeting. */
  password?: string | undefined;
  /** Only watch: nobody sees or hears the audience. */
  audience?: boolean;
  /** The `rejoinToken` of an earlier join, with which we are the same participant. Once it has ended, we join as a new one. */
  rejoinToken?: string | undefined;
}
