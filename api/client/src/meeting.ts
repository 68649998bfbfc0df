// `Meeting`, the library's main interface for applications.
import { Connection } from './connection/connection';
import type { Phase } from './connection/interface';
import type { QueuePlace } from './connection/join-queue';
import { PublishedTracks } from './connection/published-tracks';
import { withSlash } from './connection/standby';
import { PlenaryError } from './errors';
import { Emitter } from './events';
import { StatisticsReader, type Statistics } from './features/analytics/statistics';
import { MeetingEncryption, type Encryption } from './features/encryption/encryption';
import { secretInLink, type MeetingSecret } from './features/encryption/secret';
import { HostControls } from './features/moderation/host-controls';
import { hasSource, isPermitted, OPEN_SETTINGS } from './features/moderation/hosts';
import { Notes } from './features/notes/notes';
import {
  applyRoster,
  EMPTY_ROSTER,
  hasTrack,
  participantsOf,
  roommatesOf,
  type Participants,
  type Roster,
} from './features/participants/roster';
import { RosterLimit } from './features/participants/roster-limit';
import { SupportLog } from './features/quality/support-log';
import { applyConnectionChanges, type WeakConnections } from './features/quality/weak-connections';
import { canOpenScreen, hasWebRtc } from './media/devices';
import { Elements } from './media/elements';
import { frameGates } from './media/frame-gates';
import { ReceivedMedia } from './media/received';
import { Subscriptions } from './media/subscriptions';
import { isLibraryEvent, type MeetingEvents } from './meeting-events';
import { parseLink } from './meeting-link';
import type { JoinOptions, MeetingOptions, PrepareOptions } from './meeting-options';
import type {
  Close,
  FileInfo,
  Interest,
  Joined,
  MeetingSettings,
  Member,
  PermissionName,
  Push,
  Request,
  SourceName,
  VideoSource,
  Waiting,
  WaitingFor,
} from './protocol/messages';
import type { ReplyTo } from './protocol/signal';
import { openSocket } from './protocol/socket';
import { Api, browserName, uniqueKey, type Method, type RequestArguments, type RequestOptions } from './rest/api';
import { withRetries } from './rest/retry';
import type { MeetingData, Untyped } from './rest/routes';
import type { UploadOptions } from './rest/upload';

const VERSION = '0.7.0';

export class Meeting extends Emitter<MeetingEvents> {
  readonly id: string;
  /** The meeting's title, available after joining. */
  title = '';
  /** Our participant id. */
  participantId: string | undefined;
  /** The operator's limit for the shorter side of our video in pixels, known after joining. Larger video is scaled down. */
  maxVideoHeight = Infinity;
  /** Whether our node is overloaded, and therefore sends us smaller video or pauses some. */
  isServerBusy = false;
  /** The received media, slot by slot, for pages that place videos themselves instead of using `attach`. */
  readonly received: ReceivedMedia;
  /** The moderation actions of hosts and co-hosts. */
  readonly hostControls = new HostControls((method, path, body) => this.rest(method, path, body));
  /** The shared notes of our room. */
  readonly notes: Notes = new Notes(this);
  readonly #api: Api;
  readonly #hasMedia: boolean;
  readonly #connection: Connection;
  readonly #elements: Elements;
  readonly #statistics = new StatisticsReader();
  readonly #supportLog: SupportLog;
  readonly #tracks = new PublishedTracks(
    () => this.#connection,
    (source) => hasSource(source, this.settings),
    (source, track) => this.emit('reopened', { source, track }),
    () => this.#elements.update(),
  );
  #encryption: MeetingEncryption | undefined;
  #roster: Roster = EMPTY_ROSTER;
  readonly #rosterLimit: RosterLimit;
  #roommates: Participants = EMPTY_ROSTER.participants;
  #weakConnections: WeakConnections = new Map();
  readonly #subscriptions = new Subscriptions((interest) => this.#connection.session?.setInterest(interest));
  /** Undefined until the server has sent the settings. */
  #settings: MeetingSettings | undefined;

  /**
   * `link` is the meeting's URL, such as `https://meet.example.org/m/MEETING_ID`. With `#key=KEY`, the call is encrypted
   * end to end.
   */
  constructor(link: string, options: MeetingOptions = {}) {
    super();
    const { server, id } = parseLink(link);
    this.id = id;
    const { token: userToken, fetch, WebSocket } = options;
    const client = { name: 'plenary-client', version: VERSION, ...options.client };
    this.#supportLog = new SupportLog(this, { meeting: id, client });
    this.#rosterLimit = new RosterLimit(this, options.rosterLimit);
    const media = options.media ?? hasWebRtc();
    this.#hasMedia = media;
    this.#setSecret(options.secret ?? secretInLink(link));
    if (media && this.#encryption === undefined) frameGates.start();
    this.#api = options.api ?? new Api(withSlash(server), { userToken, fetch });
    this.received = new ReceivedMedia(() => {
      this.#elements.update();
      this.emit('media', this.received);
    });
    this.#elements = new Elements(this.received, (id) =>
      id === this.participantId ? this.#tracks.bySource() : undefined,
    );

    this.#connection = new Connection(
      {
        meeting: id,
        client,
        media,
        rejoins: options.rejoins,
        warmStandby: options.warmStandby === true,
        startWorkers: () => this.#startWorkers(),
        encryption: () => this.#encryption?.call,
        openTransport: (at) => openSocket(at, WebSocket),
        tracks: () => this.#tracks.bySource(),
        published: () => this.#tracks.infos(),
        participants: () => this.everyone.keys(),
        rosterLimit: () => this.#rosterLimit.forJoin(),
      },
      this.#api,
      this.received,
      server,
      {
        phase: (phase) => this.#phaseChanged(phase),
        queue: (place) => this.emit('queue', place),
        joined: (joined) => this.#joined(joined),
        pushed: (push) => this.#pushed(push),
        published: (list) => this.emit('published', list),
        accessRenewed: ({ accessToken }) => (this.#api.roomToken = accessToken),
        mediaProblem: (problem) => this.emit('problem', problem),
        ended: (close) => this.#ended(close),
      },
    );
  }

  get phase(): Phase {
    return this.#connection.phase;
  }

  /** Why the join is waiting: for admission by a host, or for the meeting to start. */
  get waitingFor(): WaitingFor | undefined {
    return this.#connection.waiting?.for;
  }

  /** Like `waitingFor`, plus the hosts' names and their message to the waiting room. */
  get waiting(): Waiting | undefined {
    return this.#connection.waiting;
  }

  /** Defined while a join or a reconnect waits for a busy server. */
  get queue(): QueuePlace | undefined {
    return this.#connection.queue.place;
  }

  /**
   * Everyone in our room, by id, in the order in which they joined. Without breakout rooms, this is the whole meeting.
   */
  get participants(): Participants {
    return this.#roommates;
  }

  /** Like `participants`, plus the people in other rooms, whom we neither see nor hear. */
  get everyone(): Participants {
    return this.#roster.participants;
  }

  /** Whether `participants` and `everyone` leave people out: see `limitRoster`. */
  get isRosterPartial(): boolean {
    return this.#roster.total !== undefined;
  }

  /** The number of people in our room, including those whom a partial roster leaves out. */
  get participantCount(): number {
    return this.#roster.total ?? this.participants.size;
  }

  /** Whose connection in our room is weak, including our own, and in which direction. */
  get weakConnections(): WeakConnections {
    return this.#weakConnections;
  }

  /** The directory revision of `participants`. Pass it to `rest` as `atLeast` to avoid stale responses. */
  get revision(): number {
    return this.#roster.revision;
  }

  get me(): Member | undefined {
    return this.participants.get(this.participantId ?? '');
  }

  /** Whether we joined as host or co-host. */
  get joinedAsHost(): boolean {
    return this.#connection.credentials.access?.isHost === true;
  }

  /** Whether an application, such as a learning platform, has created the meeting. Known after joining. */
  get isOfApplication(): boolean {
    return this.#connection.credentials.access?.isOfApplication === true;
  }

  /** A secret token, available after joining, for rejoining as the same participant and viewing recordings. */
  get rejoinToken(): string | undefined {
    return this.#connection.credentials.access?.rejoinToken;
  }

  /** Defined if we have a secret. We then encrypt audio, video and chat end to end, whatever the server says. */
  get encryption(): Encryption | undefined {
    return this.#encryption;
  }

  /** Whether hosts can turn on speech recognition: see `Captions`. */
  get recognizesSpeech(): boolean {
    return this.#connection.credentials.access?.recognizesSpeech === true;
  }

  /** The meeting-wide settings that hosts control. */
  get settings(): MeetingSettings {
    return this.#settings ?? OPEN_SETTINGS;
  }

  /**
   * Whether we have a permission. The result can change after a `settings` event, or after a `participants` event that
   * changes our role.
   */
  may(permission: PermissionName): boolean {
    return isPermitted(permission, this.settings, this.me);
  }

  /** Whether this browser and the meeting allow sharing the screen. */
  get canShareScreen(): boolean {
    return (
      canOpenScreen() &&
      (this.#settings === undefined
        ? this.#connection.credentials.access?.canShareScreen === true
        : this.may('share_screen'))
    );
  }

  /** The current peer connection, for statistics and data channels. */
  get pc(): RTCPeerConnection | undefined {
    return this.#connection.session?.pc;
  }

  /** The number of offers sent on this connection. */
  get offers(): number {
    return this.#connection.session?.offers ?? 0;
  }

  /**
   * Connects to the nearest node in advance, so that `join` takes only two round trips. Call it when a preview opens.
   * Nobody sees us, and nothing is sent or received. It never fails, gives up after 10 seconds, and has no effect in
   * an encrypted call.
   */
  async prepare({ audience = false, streams = false }: PrepareOptions = {}): Promise<void> {
    if (this.#encryption !== undefined || !['idle', 'ended'].includes(this.phase)) return;
    const { preparation } = this.#connection;
    await preparation.start(audience, this.#hasMedia ? frameGates.settled : undefined);
    if (streams && preparation.reception !== undefined) this.received.prepare(preparation.reception);
  }

  /** Joins the meeting, waiting for admission or the meeting's start if necessary. Throws a `PlenaryError`. */
  async join(options: JoinOptions): Promise<void> {
    const { name, password, audience = false, secondDevice, rejoinToken, secret, busyTimeoutMs } = options;
    this.#setSecret(secret);
    const [video, audio] = [this.#tracks.has('camera'), this.#tracks.has('microphone')];
    const request = {
      name,
      password,
      audience,
      secondDevice,
      rejoinToken,
      video,
      audio,
      screen: canOpenScreen(),
      browser: browserName(globalThis.navigator?.userAgent ?? ''),
    };
    await this.#connection.join(request, busyTimeoutMs);
  }

  async leave(): Promise<void> {
    await this.#connection.leave();
  }

  /** Cancels `join` or leaves immediately, without emitting `ended`. Devices stay open. */
  dispose(): void {
    this.#connection.dispose();
  }

  /** Reconnects immediately, skipping the backoff. */
  reconnectNow(): void {
    this.#connection.reconnectNow();
  }

  /**
   * Sends a track to everyone, now or after joining. Without `track`, this opens the camera, microphone or screen.
   * Returns the track, or undefined if the user cancels. Throws the browser's error if the device fails to open.
   */
  async publish(
    source: SourceName,
    track?: MediaStreamTrack,
    { muted = false } = {},
  ): Promise<MediaStreamTrack | undefined> {
    return this.#tracks.publish(source, track, muted);
  }

  /** Mutes a track, or unmutes it. */
  mute(source: SourceName, muted = true): void {
    this.#tracks.mute(source, muted);
  }

  /** Stops sending a track. */
  async unpublish(source: SourceName): Promise<void> {
    await this.#tracks.unpublish(source);
  }

  /** Shows a participant's video, or our own, in an element until they leave. Returns a function that detaches it. */
  attach(element: HTMLVideoElement, participant: string, source: VideoSource = 'camera'): () => void {
    return this.#elements.attach(element, participant, source);
  }

  /** Plays everyone's audio. Returns a function that stops playback. */
  playAudio(): () => void {
    return this.#elements.playAudio();
  }

  /** Chooses the videos to receive and their sizes. By default, the node sends the active speakers. */
  subscribe(interest: Interest): void {
    this.#subscriptions.set(interest);
  }

  /**
   * In a meeting of more than 100, follows only ourselves and the `limit` most relevant participants; without `limit`,
   * everyone. `arrived` and `left` then also report who enters and drops out of that part. Encrypted calls ignore it.
   * `search` adds the first `limit` participants whose names contain it.
   */
  limitRoster(limit?: number, search?: string): void {
    this.#rosterLimit.set(limit, search);
  }

  /** Stops sending and receiving cameras; shared screens continue. Turning the mode off doesn't publish the camera. */
  async setAudioOnly(on: boolean): Promise<void> {
    this.#subscriptions.setAudioOnly(on);
    if (on) await this.unpublish('camera');
  }

  async raiseHand(raised = true): Promise<void> {
    await this.request({ type: 'hand', raised });
  }

  /** Accepts a host's invitation on a webinar's stage: see `me.stage`. We may then use microphone and camera. */
  async joinStage(): Promise<void> {
    await this.rest('PUT', `participants/${this.participantId ?? ''}/stage`);
  }

  /** Leaves the stage, or declines the invitation. */
  async leaveStage(): Promise<void> {
    await this.hostControls.removeFromStage(this.participantId ?? '');
  }

  /** Shows an emoji to everyone. */
  async react(reaction: string): Promise<void> {
    await this.request({ type: 'react', reaction });
  }

  /** Sets our attributes, which all participants can read. A `null` value removes the attribute. */
  async setAttributes(attributes: Record<string, string | null>): Promise<void> {
    await this.request({ type: 'attributes', attributes });
  }

  /** Sends any request of the signalling protocol, and returns the reply. Throws a `PlenaryError`. */
  async request<R extends Request>(request: R): Promise<ReplyTo<R['type']>> {
    const { session } = this.#connection;
    if (session === undefined) throw new PlenaryError('NOT_JOINED', 'join the meeting first');
    return session.request(request);
  }

  /** @internal */
  rest<M extends Method, P extends string>(...request: RequestArguments<M, P>): Promise<MeetingData<M, P>>;
  /**
   * Sends a REST API request. `path` is relative to the meeting, such as `chat`, or empty for the meeting itself. GET,
   * PUT and DELETE are retried while the call moves to another node. Throws an `ApiError`.
   */
  rest(method: Method, path: string, body?: object, options?: RequestOptions): Promise<Untyped>;
  async rest(method: Method, path: string, body?: object, options?: RequestOptions): Promise<object> {
    // If only the response was lost, the idempotency key makes a retry return the original result, not "not found".
    const keyed = { idempotencyKey: uniqueKey(), ...options };
    return withRetries(method, () => this.#api.inMeeting(this.id, method, path, body, keyed), this.#isInCall);
  }

  /**
   * Uploads a file for the chat or a whiteboard: see `Chat.files` and `Whiteboards.addImage`. The upload restarts if
   * the call moves to another node. Throws an `ApiError`.
   */
  async upload(name: string, file: Blob, options: UploadOptions = {}): Promise<FileInfo> {
    const keyed = { idempotencyKey: uniqueKey(), ...options };
    // The key makes the upload idempotent, like PUT.
    return withRetries('PUT', () => this.#api.upload(this.id, name, file, keyed), this.#isInCall);
  }

  /** Downloads a file from the REST API, such as `chat/export`. Throws an `ApiError`. */
  async download(path: string): Promise<Blob> {
    return this.#api.download(this.id, path);
  }

  /** Posts a file to a path relative to the meeting, whose response is a file too. Throws an `ApiError`. */
  exchange(path: string, file: Blob): Promise<Response> {
    return this.#api.exchange(this.id, path, file);
  }

  /** Statistics of the connection and of all sent and received tracks. Rates cover the time since the last call. */
  async statistics(): Promise<Statistics> {
    const { session } = this.#connection;
    const report = await session?.pc?.getStats();
    const slots = session?.reception?.table.view() ?? [];
    return this.#statistics.read(session?.pc, (report?.values() ?? []) as Iterable<Record<string, unknown>>, (mid) => {
      const own = session?.sourceOf(mid);
      if (own !== undefined) return { source: own };
      const { participant = null, source = null } = slots.find((one) => one.mid === mid) ?? {};
      return participant === null || source === null ? undefined : { participant, source };
    });
  }

  /**
   * A JSON file for someone who helps with a connection problem: the statistics, the browser, our ids and a log of
   * connection events. It holds no tokens, keys, IP addresses, messages or names. It is also available after the call.
   */
  async supportFile(): Promise<Blob> {
    return this.#supportLog.toFile(await this.statistics().catch(() => ({ sent: [], received: [] })));
  }

  readonly #isInCall = (): boolean => ['live', 'reconnecting'].includes(this.phase);

  #setSecret(secret: MeetingSecret | undefined): void {
    if (secret === undefined) return;
    this.#encryption?.stop();
    this.#encryption = new MeetingEncryption(this, secret, {
      changed: (encryption) => this.emit('encryption', encryption),
      failed: ({ code, message }) => this.#connection.end({ code, message, rejoin: true }),
    });
  }

  async #startWorkers(): Promise<boolean> {
    if (this.#encryption === undefined) {
      if (this.#hasMedia) await frameGates.settled;
      return true;
    }
    return this.#encryption.start(this.#hasMedia).catch((error: unknown) => {
      this.#connection.dispose();
      throw error;
    });
  }

  #phaseChanged(phase: Phase): void {
    if (phase === 'idle' || phase === 'ended') this.#encryption?.stop();
    this.emit('phase', phase);
  }

  #joined(joined: Joined): void {
    this.participantId = joined.participant;
    this.title = joined.meeting.name;
    this.maxVideoHeight = joined.max_video_height ?? Infinity;
    // The new node lists the weak connections again.
    this.#setWeakConnections(new Map());
    this.isServerBusy = false;
    this.#subscriptions.resend();
    this.#rosterLimit.joined();
    this.emit('joined', joined);
    this.#setRoster({ revision: joined.revision, participants: participantsOf(joined.roster), total: joined.total });
  }

  #setRoster(roster: Roster): void {
    const before = this.participants;
    const roomBefore = this.me?.breakout_room;
    const now = roommatesOf(roster.participants, this.participantId);
    const isOther = ({ id }: Member): boolean => id !== this.participantId;
    // A malformed member throws here, before any change. So nobody can leave without the key exchange being told.
    const screens = [...now.values()].filter((one) => isOther(one) && hasTrack(one, 'screen')).length;
    this.#roster = roster;
    this.#roommates = now;
    if (this.me !== undefined && this.me.breakout_room !== roomBefore) this.emit('room', this.me.breakout_room);
    for (const member of [...before.values()].filter(isOther)) {
      if (now.has(member.id)) continue;
      this.#elements.forget(member.id);
      this.emit('left', member);
    }
    for (const member of [...now.values()].filter(isOther)) {
      if (!before.has(member.id)) this.emit('arrived', member);
    }
    this.#subscriptions.setScreens(screens);
    this.emit('participants', now);
  }

  #setWeakConnections(weak: WeakConnections): void {
    if (weak.size === 0 && this.#weakConnections.size === 0) return;
    this.#weakConnections = weak;
    this.emit('weakConnections', weak);
  }

  #pushed(push: Push): void {
    if (isLibraryEvent(push.type)) return;
    if (push.type === 'roster') {
      this.#setRoster(applyRoster(this.#roster, push));
    } else if (push.type === 'settings') {
      const before = this.settings.disabled;
      this.#settings = push;
      if (push.disabled.join() !== before.join()) this.#connection.session?.publish(this.#tracks.infos());
    } else if (push.type === 'connection_quality') {
      this.#setWeakConnections(applyConnectionChanges(this.#weakConnections, push.changes));
    } else if (push.type === 'busy') {
      this.isServerBusy = push.busy;
    } else if (push.type === 'mute' && push.muted) {
      this.mute(push.source);
    } else if (push.type === 'mute_all' && this.#tracks.isInterrupted(push.source)) {
      this.mute(push.source);
      this.emit('mute', { type: 'mute', source: push.source, muted: true });
    }
    this.emit(push.type, push as never);
    if (push.type === 'meeting' && push.state === 'ended')
      this.#connection.end({ code: 'meeting_ended', message: '', rejoin: false });
  }

  #ended(close: Close): void {
    this.#tracks.clear();
    this.#setRoster(EMPTY_ROSTER);
    this.#setWeakConnections(new Map());
    this.emit('ended', close);
  }
}
