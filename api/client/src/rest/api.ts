// The part of the REST API that clients use.
import { ApiError } from '../errors';
import type { FileInfo, IceServer } from '../protocol/messages';
import type * as Rest from './generated';
import { type MeetingPreview, previewOf } from './preview';
import { lifecyclePath, type RehearsalOptions } from './rehearsal';
import { asObject, errorOf, iceServers, object, type Received, text } from './responses';
import type { MeetingData, ResponseData, Untyped } from './routes';
import { fetchWithProgress, type UploadOptions } from './upload';

/** The result of joining a meeting: credentials and permissions. */
export interface MeetingAccess {
  accessToken: string;
  participant: string;
  meetingName: string;
  iceServers: IceServer[];
  /** The meeting allows screen sharing. */
  canShareScreen: boolean;
  /** Hosts can turn on speech recognition. */
  recognizesSpeech: boolean;
  /** Host or co-host. */
  isHost: boolean;
  /** An application has created the meeting. */
  isOfApplication?: boolean | undefined;
  /** We have to wait for a host, or for the start of the meeting. */
  waits?: boolean;
  /**
   * Restores the same participant in a later join. Not issued to viewers, or to callers with an API key or a cookie.
   */
  rejoinToken?: string | undefined;
}

/** The recording information to show before joining. */
export interface RecordingNotice {
  /** The meeting is recorded at this moment. */
  isActive: boolean;
  /** We will be asked whether we may be recorded. */
  consentNeeded: boolean;
  /** Speech is being transcribed. */
  liveCaptions: boolean;
  /** What is sent to servers outside the cluster. Tell people about it when you ask for their consent. */
  externalProcessing?: Rest.ExternalProcessing;
}

/** Ignores the values of later versions, since nobody can have been told what they mean. */
export function readRecordingNotice(data: Received<Rest.RecordingNotice>): RecordingNotice {
  const { external_processing: sent } = data;
  return {
    isActive: data.is_active === true,
    consentNeeded: data.consent_needed === true,
    liveCaptions: data.live_captions === true,
    ...((sent === 'text' || sent === 'speech') && { externalProcessing: sent }),
  };
}

export interface JoinRequest {
  name: string;
  password: string | undefined;
  video: boolean;
  audio: boolean;
  /** The browser can share a screen. */
  screen: boolean;
  /** Join as a viewer, whom nobody sees or hears. */
  audience?: boolean;
  /** Join in addition to the user's connected client. */
  secondDevice?: boolean | undefined;
  browser: string;
  /** The idempotency key: a guest who repeats the join with the same key stays the same participant. */
  key?: string;
  /** The token from an earlier join. Ignored if it has expired or there is a user token. */
  rejoinToken?: string | undefined;
}

/** The timeout for a response, including its body. */
const TIMEOUT_MS = 10_000;
/** How long a download may take to start, as the server may have to generate the file. The transfer is untimed. */
const FILE_TIMEOUT_MS = 60_000;
/** The timeout for a request with a password, which may be queued behind those of a whole school. */
const PASSWORD_TIMEOUT_MS = 60_000;
/** The HTTP statuses that mean that a request needs other credentials. */
const REFUSED = [401, 403];
/** The error codes for an expired or revoked token. */
const TOKEN_ENDED = ['INVALID_TOKEN', 'TOKEN_EXPIRED'];
/** The HTTP status from a node that has no quorum, lags behind or is shutting down. */
const UNAVAILABLE = 503;

export type Fetch = (input: string, init?: RequestInit) => Promise<Response>;

export type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';

export interface RequestOptions {
  /** The cluster executes requests with the same key only once. By default, each request gets a new key. */
  idempotencyKey?: string | undefined;
  /** The response must reflect at least this revision, whichever node serves it. */
  atLeast?: number | undefined;
  /** The request fails with `PRECONDITION_FAILED` unless the resource still has this `ETag`. */
  ifMatch?: string | undefined;
  /** Receives the headers of a successful response. */
  onHeaders?: (headers: Headers) => void;
  /** Cancels a request whose body is a file. Such a request has no timeout. */
  signal?: AbortSignal | undefined;
}

export type RequestArguments<M, P> = [method: M, path: P, body?: object, options?: RequestOptions];

interface SendOptions extends RequestOptions {
  /** The token to send, if any, in place of the user token and the room token. */
  credentials?: { token: string | undefined };
  /** An invitation, for a request without a body. */
  invitation?: string | undefined;
  /** The response is a file of any size. */
  isFile?: boolean;
  /** The server has to hash a password. */
  hasPassword?: boolean;
  /** The options for uploading a file of any size. */
  upload?: { fetch: Fetch; signal: AbortSignal | undefined };
}

export interface ApiOptions {
  /** A user token or an API key. Undefined for guests who open a link. */
  userToken?: string | undefined;
  /** The invitation from an emailed link. */
  invitation?: string | undefined;
  /** The page may be signed in with an HttpOnly cookie, which the browser sends only to the page's own server. */
  usesCookie?: boolean;
  fetch?: Fetch | undefined;
}

export class Api {
  userToken: string | undefined;
  /** Another URL of the same cluster, for when `server` can't be reached. */
  alternative: string | undefined;
  /** Identifies a participant who has neither a user token nor a cookie. */
  roomToken: string | undefined;
  /** The last request to `server` failed, so `alternative` is tried first. */
  #prefersAlternative = false;
  readonly #invitation: string | undefined;
  /** False once we know that there is no cookie. */
  #usesCookie: boolean;
  readonly #mayUseCookie: boolean;
  readonly #fetch: Fetch;
  readonly #tellsProgress: boolean;

  /** `server` is a URL that ends with a slash. */
  constructor(
    private readonly server: string,
    { userToken, invitation, usesCookie = false, fetch }: ApiOptions = {},
  ) {
    // The token may come from an empty environment variable, or from a file with a trailing newline.
    const token = userToken?.trim();
    this.userToken = token === '' ? undefined : token;
    this.#invitation = invitation;
    this.#usesCookie = this.#mayUseCookie = usesCookie;
    this.#fetch = fetch ?? ((input, init) => globalThis.fetch(input, init));
    this.#tellsProgress = fetch === undefined && 'XMLHttpRequest' in globalThis;
  }

  /** @internal Whether requests carry a user token or a cookie, rather than a room token. */
  get isSignedIn(): boolean {
    return this.userToken !== undefined || this.#usesCookie;
  }

  /** Gets a user token for a guest. Fails on servers that don't allow guests. */
  async signInAsGuest(name: string): Promise<string> {
    const data = await this.#post('api/auth/guest', { name });
    const token = text(data, 'token') ?? text(data, 'access_token');
    if (token === undefined) throw new ApiError(200, 'UNREADABLE_REPLY', 'the response has no token');
    this.userToken = token;
    return token;
  }

  /** Signs in with an account. The session is kept in an HttpOnly cookie. Returns the user's name. */
  async signIn(email: string, password: string, tenant: string | null): Promise<string> {
    return text(await this.#post('api/auth/login', { email, password, campus_id: tenant }), 'name') ?? '';
  }

  /** Creates an account from an invitation, and signs in with it. Returns the user's name. */
  async acceptInvitation(invitation: string, name: string, email: string, password: string): Promise<string> {
    return text(await this.#post('api/auth/accept', { invitation, name, email, password }), 'name') ?? '';
  }

  /**
   * Deletes the cookie. Returns `string | undefined`: after a single sign-on, the page that signs out at the provider
   * too, if it has one.
   */
  // eslint-disable-next-line @typescript-eslint/no-explicit-any -- Programs written for 0.2 use it as `Promise<void>`.
  async signOut(): Promise<any> {
    const data: Received<Rest.SignedOut> = await this.#post('api/auth/logout', {});
    return data.provider_url ?? undefined;
  }

  /**
   * Creates a meeting and returns its id. By default, anyone with the link can join it. With `groupsCanWork`,
   * attendees can always draw and present in breakout rooms.
   */
  async createMeeting(
    name: string,
    { e2ee = false, guestsAllowed = true, groupsCanWork = false } = {},
  ): Promise<string> {
    const data = await this.#post('api/meeting', {
      meeting_name: name,
      meeting_type: 'instant',
      guests_allowed: guestsAllowed,
      meeting_meta_data: { virtual: true },
      ...(e2ee && { e2ee }),
      ...(groupsCanWork && { breakout_permissions: { draw: true, share_screen: true } }),
    });
    const id = text(data, 'id');
    if (id === undefined) throw new ApiError(200, 'UNREADABLE_REPLY', 'the response has no meeting id');
    return id;
  }

  /** Whether a meeting is recorded, or will be. Needs no token. */
  async recordingNotice(id: string): Promise<RecordingNotice> {
    return readRecordingNotice(await this.inMeeting(id, 'GET', 'recordings/notice'));
  }

  async startMeeting(id: string, options?: RehearsalOptions): Promise<void> {
    await this.inMeeting(id, 'POST', lifecyclePath('start', options));
  }

  /** Ends a meeting for everyone. */
  async endMeeting(id: string, options?: RehearsalOptions): Promise<void> {
    await this.inMeeting(id, 'POST', lifecyclePath('end', options));
  }

  /** @internal */
  request<M extends Method, P extends string>(...request: RequestArguments<M, P>): Promise<ResponseData<M, P>>;
  /**
   * Sends a request to any path, such as `api/me`. The body is sent as JSON, unless it is a file. Returns the `data` of
   * the response, which can also be a list.
   */
  request(method: Method, path: string, body?: object, options?: RequestOptions): Promise<Untyped>;
  request(method: Method, path: string, body: object = {}, options: RequestOptions = {}): Promise<object> {
    return this.#request(method, path, body, options);
  }

  async #request(method: Method, path: string, body: object, options: SendOptions): Promise<Untyped> {
    const hasPassword = Object.keys(body).some((field) => field.endsWith('password'));
    const response = await (body instanceof Blob
      ? this.#ask(method, path, body, { ...options, upload: { fetch: this.#fetch, signal: options.signal } })
      : this.#ask(method, path, method === 'GET' ? undefined : JSON.stringify(body), { ...options, hasPassword }));
    options.onHeaders?.(response.headers);
    const reply = asObject(await response.json().catch(() => undefined));
    const next = text(reply, 'next_cursor');
    const incomplete = [reply['warnings']].flat().some((one) => text(asObject(one), 'code') === 'incomplete');
    const data = object(reply, 'data');
    return Object.assign(data, next !== undefined && { next_cursor: next }, incomplete && { incomplete });
  }

  /** @internal */
  inMeeting<M extends Method, P extends string>(
    meeting: string,
    ...request: RequestArguments<M, P>
  ): Promise<MeetingData<M, P>>;
  /**
   * Sends a request to a path relative to a meeting, or to the meeting itself if the path is empty. A paginated
   * response has the next page's cursor in `next_cursor`.
   */
  inMeeting(meeting: string, method: Method, path: string, body?: object, options?: RequestOptions): Promise<Untyped>;
  inMeeting(meeting: string, method: Method, path: string, body = {}, options = {}): Promise<object> {
    return this.request(method, pathInMeeting(meeting, path), body, options);
  }

  /** Downloads a file at a path relative to a meeting. */
  download(meeting: string, path: string): Promise<Blob> {
    return this.downloadFile(pathInMeeting(meeting, path));
  }

  /** Downloads a file at any path, such as `api/analytics/export`. */
  async downloadFile(path: string): Promise<Blob> {
    const response = await this.#ask('GET', path, undefined, { isFile: true });
    return response.blob().catch(() => {
      throw new ApiError(0, 'UNREACHABLE', 'the connection was lost during the download');
    });
  }

  /** Posts a file to a path relative to a meeting, whose response is a file too. */
  exchange(meeting: string, path: string, file: Blob): Promise<Response> {
    return this.#ask('POST', pathInMeeting(meeting, path), file, { upload: { fetch: this.#fetch, signal: undefined } });
  }

  /** Uploads a file to a meeting. */
  async upload(
    meeting: string,
    name: string,
    file: Blob,
    { onProgress, signal, whiteboard, ...options }: UploadOptions & RequestOptions = {},
  ): Promise<FileInfo> {
    const fetch = this.#tellsProgress && onProgress !== undefined ? fetchWithProgress(onProgress) : this.#fetch;
    const query = Object.entries({ name, whiteboard_id: whiteboard ?? '' }).filter(([, value]) => value !== '');
    const path = pathInMeeting(
      meeting,
      `files?${query.map(([key, value]) => `${key}=${encodeURIComponent(value)}`).join('&')}`,
    );
    const response = await this.#ask('POST', path, file, { ...options, upload: { fetch, signal } });
    const reply = asObject(await response.json().catch(() => undefined));
    const [stored] = [object(reply, 'data')['files']].flat();
    if (text(asObject(stored), 'id') === undefined)
      throw new ApiError(response.status, 'UNREADABLE_REPLY', 'the response has no file id');
    return stored as FileInfo;
  }

  /** Finds out what a meeting is, what we need to join it, and who we are in it. Needs no token. */
  async preview(meeting: string, rejoinToken?: string): Promise<MeetingPreview> {
    const path = pathInMeeting(meeting, 'preview');
    return previewOf(await this.#beforeJoining('GET', path, {}, { rejoinToken }));
  }

  async join(meeting: string, request: JoinRequest): Promise<MeetingAccess> {
    // An earlier session's room token is not valid for joining.
    this.roomToken = undefined;
    const body = {
      participant_name: request.name,
      ...(request.password === undefined ? {} : { meeting_password: request.password }),
      ...(this.#invitation === undefined ? {} : { invitation: this.#invitation }),
      ...(request.audience === true ? { audience: true } : {}),
      ...(request.secondDevice === true ? { second_device: true } : {}),
      device_info: {
        platform: 'web',
        browser: request.browser,
        capabilities: { video: request.video, audio: request.audio, screen_share: request.screen },
      },
    };
    const path = pathInMeeting(meeting, 'join');
    const data: Received<Rest.MeetingAccess> = await this.#beforeJoining('POST', path, body, request);
    const accessToken = data.access_token;
    if (accessToken === undefined) throw new ApiError(200, 'UNREADABLE_REPLY', 'the response has no access token');
    const features = data.meeting_info?.features_enabled;
    return {
      accessToken,
      participant: data.participant_id ?? '',
      meetingName: data.meeting_info?.name ?? '',
      iceServers: iceServers(object(data, 'webrtc_config')),
      isHost: data.role === 'host' || data.role === 'co_host',
      isOfApplication: data.meeting_info?.host?.startsWith('plenary-app:'),
      waits: data.status === 'waiting',
      canShareScreen: features?.screen_share === true,
      recognizesSpeech: features?.speech_recognition === true,
      rejoinToken: data.rejoin_token ?? undefined,
    };
  }

  /** Sends a request without the room token, and learns from the response whether the page has a cookie. */
  async #beforeJoining(
    method: Method,
    path: string,
    body: object,
    { key, rejoinToken }: Pick<JoinRequest, 'key' | 'rejoinToken'>,
  ): Promise<Untyped> {
    const invitation = method === 'GET' ? this.#invitation : undefined;
    const send = (token: string | undefined): Promise<Untyped> =>
      this.#request(method, path, body, { idempotencyKey: key, credentials: { token }, invitation });
    const { userToken } = this;
    const data = await send(userToken ?? rejoinToken).catch((error: unknown) => {
      const hasEnded =
        userToken === undefined &&
        rejoinToken !== undefined &&
        error instanceof ApiError &&
        TOKEN_ENDED.includes(error.code);
      if (!hasEnded) throw error;
      return send(undefined);
    });
    // Only the page's own server gets the cookie. Nodes running Plenary 0.1 don't report whether they got it.
    const signedIn = data['signed_in'];
    if (this.#mayUseCookie && !this.#prefersAlternative && typeof signedIn === 'boolean') this.#usesCookie = signedIn;
    return data;
  }

  #post(path: string, body: object): Promise<Untyped> {
    return this.request('POST', path, body);
  }

  /** Sends a request, and throws an `ApiError` unless it succeeds. */
  async #ask(method: Method, path: string, body: string | Blob | undefined, options: SendOptions): Promise<Response> {
    const response = await this.#send(method, path, body, options);
    if (response.ok) return response;
    const reply = asObject(await response.json().catch(() => undefined));
    throw errorOf(response, reply);
  }

  /** Sends a request to the server that responded last, and retries on the other server if that can help. */
  async #send(
    method: Method,
    path: string,
    body: string | Blob | undefined,
    { idempotencyKey, atLeast, ifMatch, isFile = false, hasPassword, upload, credentials, invitation }: SendOptions,
  ): Promise<Response> {
    const [first, second] = this.#servers();
    // In a call, a silent server has probably failed, so the other one is tried soon.
    const timeout = hasPassword === true && second === undefined ? PASSWORD_TIMEOUT_MS : TIMEOUT_MS;
    // A retry may carry different credentials. Its idempotency key still applies, as keys are scoped to the person.
    const headers = {
      'content-type': body instanceof Blob ? body.type || 'application/octet-stream' : 'application/json',
      ...(method !== 'GET' && { 'idempotency-key': idempotencyKey ?? uniqueKey() }),
      ...(atLeast !== undefined && { 'plenary-at-least': String(atLeast) }),
      ...(ifMatch !== undefined && { 'if-match': ifMatch }),
      ...(invitation !== undefined && { 'plenary-invitation': invitation }),
    };
    const ask = async (server: string): Promise<Response | undefined> => {
      const token = credentials === undefined ? this.#tokenFor(server) : credentials.token;
      const authorization = token === undefined ? {} : { authorization: `Bearer ${token}` };
      const limit = new AbortController();
      const init = {
        method,
        headers: { ...headers, ...authorization },
        ...(body !== undefined && { body }),
        signal: upload?.signal ?? limit.signal,
      };
      // Uploads have no timeout here.
      if (upload !== undefined) return upload.fetch(`${server}${path}`, init).catch(() => undefined);
      const timer = setTimeout(() => limit.abort(), isFile ? FILE_TIMEOUT_MS : timeout);
      const response = await this.#fetch(`${server}${path}`, init).catch(() => undefined);
      if (isFile) clearTimeout(timer);
      // The timer also limits the reading of the body, but must not keep a Node.js process alive.
      (timer as { unref?: () => void }).unref?.();
      return response;
    };
    let response = await ask(first);
    upload?.signal?.throwIfAborted();
    if (response?.status === 401 && this.roomToken !== undefined && this.#needsCookie(first)) {
      // The cookie is gone, so retry with the room token. This is safe: the server has not processed the request.
      this.#usesCookie = false;
      response = await ask(first);
    }
    const lacksCookie = response !== undefined && REFUSED.includes(response.status) && this.#needsCookie(second);
    const isUnavailable = response?.status === UNAVAILABLE;
    if (response !== undefined && !isUnavailable && !lacksCookie) return response;
    const repeated = second === undefined ? undefined : await ask(second);
    upload?.signal?.throwIfAborted();
    // Don't try the failed server first next time.
    if (second !== undefined && (response === undefined || repeated !== undefined))
      this.#prefersAlternative = second !== this.server;
    // Prefer the first server's 503 to a rejection by the second, which lacks the cookie: a later retry may succeed.
    const answer = isUnavailable && REFUSED.includes(repeated?.status ?? 0) ? response : (repeated ?? response);
    if (answer === undefined) throw new ApiError(0, 'UNREACHABLE', unreachable(this.server));
    return answer;
  }

  #servers(): [first: string, second?: string] {
    const { server, alternative } = this;
    if (alternative === undefined) return [server];
    return this.#prefersAlternative ? [alternative, server] : [server, alternative];
  }

  #tokenFor(server: string): string | undefined {
    // Prefer the cookie: a room token would override it, and grants fewer rights (except to hosts).
    return this.userToken ?? (this.#needsCookie(server) ? undefined : this.roomToken);
  }

  #needsCookie(server: string | undefined): boolean {
    return this.#usesCookie && this.userToken === undefined && server === this.server;
  }
}

/** Browsers report a refusal by CORS like a network failure. */
function unreachable(server: string): string {
  const origin = (globalThis.location as Location | undefined)?.origin;
  const isForeign = origin !== undefined && /^https?:/u.test(server) && !server.startsWith(`${origin}/`);
  return `the server did not respond${isForeign ? `, or its \`http.origins\` lacks ${origin}` : ''}`;
}

function pathInMeeting(meeting: string, path: string): string {
  return `api/meeting/${encodeURIComponent(meeting)}${path === '' ? '' : `/${path}`}`;
}

/** Returns a random key. Avoids `crypto.randomUUID`, which exists only on pages loaded over HTTPS. */
export function uniqueKey(): string {
  return crypto.getRandomValues(new Uint32Array(4)).join('-');
}

export function browserName(userAgent: string): string {
  if (/Firefox\//u.test(userAgent)) return 'firefox';
  if (/Edg\//u.test(userAgent)) return 'edge';
  if (/Chrome\//u.test(userAgent)) return 'chrome';
  return /Safari\//u.test(userAgent) ? 'safari' : 'other';
}
