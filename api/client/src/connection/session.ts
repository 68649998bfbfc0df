// One connection to a meeting: a WebSocket and an RTCPeerConnection. The session ends when either of the two fails.
// The `Connection` then continues with a new session.
import { connectionLost, SignalError } from '../errors';
import type { Reception } from '../media/reception';
import { LatestQueue } from '../protocol/latest-queue';
import type {
  Close,
  IceServer,
  Interest,
  Joined,
  PoolSize,
  Push,
  Request,
  SourceName,
  StandbyNode,
  TrackInfo,
} from '../protocol/messages';
import type { ReplyTo, SignalingClient } from '../protocol/signal';
import type { MeetingAccess } from '../rest/api';
import { explainIceFailure, type MediaProblem, type TurnError } from './ice-errors';
import type { CallEncryption } from './interface';
import { joinRequest, type JoinParameters } from './join-request';
import { Liveness, PATIENCE_MS, type Health } from './liveness';
import { onNetworkChange } from './network-change';
import { Peer, type LocalTracks, type PeerEvents } from './peer';
import type { PreparedPeer } from './prepared-peer';
import { wait, waitInSteps } from './wait';

export interface SessionEvents {
  joined(joined: Joined): void;
  /** A server push that does not concern the connection. */
  pushed(push: Push): void;
  /** The session's received slots have changed. */
  received(): void;
  /** A video slot holds back the frames of a new CSRC, starting at `rtpTimestamp`, until `admit` is called. */
  sourceChange(mid: string, csrc: number, rtpTimestamp: number, admit: () => void): void;
  /** The server has confirmed our published tracks. */
  published(tracks: TrackInfo[]): void;
  /** New credentials, for reconnecting. */
  accessRenewed(access: Partial<MeetingAccess>): void;
  /** Why there is no media connection; undefined once it is established. */
  mediaProblem(problem: MediaProblem | undefined): void;
  /** Called after each check of whether the node still sends anything. */
  checked(health: Health): void;
  /** Called once, when the session fails. `close` is the server's reason, if it gave one. */
  closed(close: Close | undefined): void;
}

/** The ping interval. Pings keep proxies from closing an idle connection, and detect a dead connection. */
const PING_INTERVAL_MS = 10_000;
/** The same for a forwarded connection: arriving media does not show that its entry node works. */
const FORWARDED_PING_INTERVAL_MS = 2_000;
const PING_TIMEOUT_MS = 5_000;
/** The ping timeout while `publish` is pending: replies arrive in order, and `publish` waits for a quorum. */
const PUBLISHING_TIMEOUT_MS = 30_000;
const WATCH_INTERVAL_MS = 250;
/** Checks can be a little less than their interval apart, which must not postpone a decision to the next one. */
const TIMER_SLACK_MS = 80;
/** In sessions without media, the node may stay silent this many times longer before it counts as unresponsive. */
const PATIENCE_WITHOUT_MEDIA = 5;
/** How long to wait for the media connection before telling the user that it is missing. */
const MEDIA_TIMEOUT_MS = 5_000;
/**
 * How long an ICE restart may take before the session fails. ICE also reports "disconnected" during short
 * interruptions.
 */
const DISCONNECTED_TIMEOUT_MS = 5_000;
const LEAVE_TIMEOUT_MS = 500;
/** The retry delay for `publish` if the server doesn't specify a delay. */
const PUBLISH_RETRY_MS = 1000;

export class Session {
  /** The number of offers sent. Participants joining or leaving must not cause a new offer. */
  offers = 0;
  /** The session's node, if only the entry node that forwarded the signalling has failed. Media then continues. */
  survivesOn: StandbyNode | undefined;
  /** The session's node, if the signalling is forwarded. */
  #serving: StandbyNode | undefined;
  #peer: Peer | undefined;
  readonly #publishQueue: LatestQueue<TrackInfo[]>;
  readonly #interestQueue: LatestQueue<Interest>;
  /** Resolves when the offers made so far are answered. */
  #negotiation: Promise<void> = Promise.resolve();
  #negotiated = false;
  #isPublishing = false;
  /** The tracks that were listed in the resuming join request, and so need not be published again. */
  #resumedTracks: string | undefined;
  #joined = false;
  /** A prepared connection is already up, so its tracks would leave the browser before the node has admitted us. */
  #withholdsTracks = false;
  /** ICE candidates found before the server accepted the join. */
  #earlyCandidates: string[] = [];
  #close: Close | undefined;
  #turnErrors: TurnError[] = [];
  /** The latest ICE servers of the session's node. */
  #iceServers: IceServer[] = [];
  #restartingIce = false;
  /** Whether the node takes a second codec for the screen, and we have not added one yet. */
  #mayAddAlternative = false;
  #closed = false;
  /** Makes a pending `start` fail. */
  #abort: (reason: Error) => void = () => undefined;
  #liveness: Liveness | undefined;
  #received = 0;
  /** When not even a ping was answered. */
  #silentAt = -Infinity;
  #stopListening: (() => void) | undefined;
  #pingTimer: ReturnType<typeof setInterval> | undefined;
  #watchTimer: ReturnType<typeof setInterval> | undefined;
  #disconnectedTimer: ReturnType<typeof setTimeout> | undefined;
  #mediaTimer: ReturnType<typeof setTimeout> | undefined;

  /**
   * `signaling` may still be connecting. Without a `reception`, the session has no media; without `tracks`, it only
   * receives. A `prepared` connection must use the same `reception`.
   */
  constructor(
    private readonly signaling: SignalingClient,
    readonly reception: Reception | undefined,
    private tracks: LocalTracks | undefined,
    private readonly events: SessionEvents,
    private readonly encryption: CallEncryption | undefined,
    private readonly prepared?: PreparedPeer,
  ) {
    signaling.handOver({ push: (push) => this.#pushed(push), closed: () => this.#loseSignaling() });
    this.#publishQueue = new LatestQueue(async (tracks) => this.#sendPublish(tracks));
    this.#interestQueue = new LatestQueue(async (interest) =>
      this.request({ type: 'interest', ...interest }).then(ignore, ignore),
    );
  }

  get pc(): RTCPeerConnection | undefined {
    return this.#peer?.pc;
  }

  /** The session has failed or was disposed of. */
  get isClosed(): boolean {
    return this.#closed;
  }

  /** Joins and negotiates. To save time, the offer is created while the join is pending. */
  async start(parameters: JoinParameters, publish: () => TrackInfo[]): Promise<void> {
    // Promises of a closed RTCPeerConnection never settle.
    const aborted = new Promise<never>((_, reject) => (this.#abort = reject));
    await Promise.race([this.#joinAndNegotiate(parameters), aborted]);
    this.#negotiated = this.#peer !== undefined;
    this.#followTracks();
    this.publish(publish());
  }

  async #joinAndNegotiate(parameters: JoinParameters): Promise<void> {
    // Creating an RTCPeerConnection is slow on a busy machine, so send the join first if possible.
    const early = parameters.access instanceof Promise ? undefined : this.#join(parameters, parameters.access);
    early?.catch(() => undefined);
    if (this.prepared !== undefined) {
      this.#usePrepared(this.prepared.peer);
      await Promise.all([early, this.prepared.answered]);
      return;
    }
    const known = parameters.iceServers ?? (parameters.access instanceof Promise ? [] : parameters.access.iceServers);
    const peer = this.#createPeer(known, parameters.isBridge);
    this.#peer = peer;
    // A TURN server that we know from earlier may have failed with its node, so wait for the servers of this node.
    const isOutdated = peer !== undefined && parameters.iceServers === undefined && hasTurnServer(known);
    let offer = isOutdated ? early?.then(() => this.#offerWithLatestServers(peer)) : peer?.createOffer();
    offer?.catch(() => undefined);
    const access = await parameters.access;
    if (this.#closed) throw connectionLost();
    // Recreate the offer only if there are TURN servers. STUN isn't needed: the server discovers our address itself.
    if (this.#peer !== undefined && early === undefined && hasTurnServer(access.iceServers)) {
      this.#peer.close();
      this.#peer = this.#createPeer(access.iceServers);
      offer = this.#peer?.createOffer();
    }
    await Promise.all([
      early ?? this.#join(parameters, access),
      offer === undefined ? undefined : this.#negotiate(() => offer),
    ]);
  }

  /** Only for the first offer and for ICE restarts, because a change of servers restarts ICE. */
  #offerWithLatestServers(peer: Peer): ReturnType<Peer['createOffer']> {
    if (hasTurnServer(this.#iceServers)) peer.setIceServers(this.#iceServers);
    return peer.createOffer();
  }

  async #join(parameters: JoinParameters, access: MeetingAccess): Promise<void> {
    const join = { ...joinRequest(parameters, access), ...(this.encryption && { e2ee: true }) };
    this.#resumedTracks = join.resume && JSON.stringify(join.resume.tracks);
    this.#onJoined(await this.request(join));
  }

  /** Sends a request and returns the reply. */
  request<R extends Request>(request: R): Promise<ReplyTo<R['type']>> {
    return this.signaling.request(request);
  }

  /** The local source that an m-line carries. */
  sourceOf(mid: string): SourceName | undefined {
    return this.#peer?.sourceOf(mid);
  }

  publish(tracks: TrackInfo[]): void {
    if (this.#negotiated) this.#publishQueue.push(tracks);
  }

  setInterest(interest: Interest): void {
    if (this.#joined && this.#peer !== undefined) this.#interestQueue.push(interest);
  }

  /** Replaces or removes the track of a source. */
  async replaceTrack(source: SourceName, track: MediaStreamTrack | undefined): Promise<void> {
    this.tracks &&= { ...this.tracks, [source]: track };
    if (this.#withholdsTracks) return;
    // Ignore the error if the connection has closed: the next connection starts with the new track.
    await this.#peer?.replaceTrack(source, track).catch(() => undefined);
    this.#followTracks();
  }

  async leave(): Promise<void> {
    const left = this.request({ type: 'leave' }).catch(() => undefined);
    this.#abort(connectionLost());
    await Promise.race([left, wait(LEAVE_TIMEOUT_MS)]);
    this.dispose();
  }

  /** Closes the session without calling `closed`. */
  dispose(): void {
    this.#stop();
    this.signaling.close();
    this.#peer?.close();
  }

  #stop(): void {
    this.#closed = true;
    for (const timer of [this.#pingTimer, this.#watchTimer, this.#disconnectedTimer, this.#mediaTimer])
      clearTimeout(timer);
    this.#stopListening?.();
    this.#abort(connectionLost());
  }

  #createPeer(iceServers: MeetingAccess['iceServers'], isBridge?: boolean): Peer | undefined {
    const { reception } = this;
    if (reception === undefined) return undefined;
    const peer = new Peer(iceServers, this.tracks, this.#peerEvents(reception), this.encryption?.frames, isBridge);
    reception.pc = peer.pc;
    return peer;
  }

  /** Uses a connection that was prepared before the join. */
  #usePrepared(peer: Peer): void {
    this.#peer = peer;
    this.offers = 1;
    if (this.reception !== undefined) peer.handOver(this.#peerEvents(this.reception));
    // A resumed session was admitted before, and must not lose time.
    if (this.#resumedTracks === undefined) this.#withholdsTracks = true;
    else this.#attachTracks();
  }

  #attachTracks(): void {
    this.#withholdsTracks = false;
    for (const [source, track] of Object.entries(this.tracks ?? {}))
      void this.replaceTrack(source as SourceName, track);
  }

  #peerEvents(reception: Reception): PeerEvents {
    return {
      candidate: (candidate) => this.#sendCandidate(candidate),
      slot: (mid, kind, stream) => {
        reception.add({ mid, kind, stream });
        this.events.received();
      },
      sourceChange: (mid, csrc, rtpTimestamp, admit) => this.events.sourceChange(mid, csrc, rtpTimestamp, admit),
      connection: (state) => this.#connectionChanged(state),
      turnError: (error) => this.#turnErrors.push(error),
    };
  }

  #onJoined(joined: Joined): void {
    this.#joined = true;
    this.#iceServers = joined.ice_servers;
    this.#peer?.limitHeight(joined.max_video_height ?? Infinity);
    this.#mayAddAlternative = joined.alternatives === true;
    if (this.#withholdsTracks) this.#attachTracks();
    if (this.reception?.isConnected() === true) this.events.mediaProblem(undefined);
    else if (this.reception !== undefined)
      this.#mediaTimer = setTimeout(
        () => this.events.mediaProblem(explainIceFailure(this.#turnErrors)),
        MEDIA_TIMEOUT_MS,
      );
    this.#serving = joined.resume?.serving;
    const intervalMs = this.#serving === undefined ? PING_INTERVAL_MS : FORWARDED_PING_INTERVAL_MS;
    this.#pingTimer = setInterval(() => void this.#ping(), intervalMs);
    const patience = this.reception === undefined ? PATIENCE_WITHOUT_MEDIA : 1;
    this.#liveness = new Liveness(performance.now(), PATIENCE_MS * patience - TIMER_SLACK_MS);
    this.#stopListening = onNetworkChange(() => {
      this.#liveness?.networkChanged();
      // ICE can move media to the new network, which would hide that the WebSocket is dead.
      void this.#ping();
    });
    this.#watchTimer = setInterval(() => void this.#watch(), WATCH_INTERVAL_MS * patience);
    for (const candidate of this.#earlyCandidates.splice(0)) this.#sendCandidate(candidate);
    this.events.joined(joined);
    this.events.accessRenewed({ iceServers: joined.ice_servers });
    this.#growPool(joined.pool);
  }

  /** Sends offers one at a time: each has to be answered before the next one is made. */
  #negotiate(createOffer: () => ReturnType<Peer['createOffer']>): Promise<void> {
    const answered = this.#negotiation.then(async () => {
      const offer = await createOffer();
      this.offers += 1;
      try {
        await this.#peer?.acceptAnswer((await this.request({ type: 'offer', ...offer })).sdp);
      } catch (error) {
        await this.#peer?.rollBack().catch(() => undefined);
        throw error;
      }
    });
    this.#negotiation = answered.catch(() => undefined);
    return answered;
  }

  /** Makes another offer if `change` returns true. */
  readonly #renegotiate = async (change: (peer: Peer) => boolean): Promise<void> => {
    await this.#negotiation;
    const peer = this.#peer;
    if (!this.#closed && peer !== undefined && change(peer))
      await this.#negotiate(() => peer.createOffer()).catch(ignore);
  };

  /** Negotiates what the tracks need: music for the microphone, and a second codec for a screen. */
  #followTracks(): void {
    if (!this.#negotiated) return;
    void this.#renegotiate((peer) => peer.needsOffer);
    if (this.#mayAddAlternative && this.tracks?.screen !== undefined) this.#addAlternative().catch(ignore);
  }

  async #addAlternative(): Promise<void> {
    this.#mayAddAlternative = false;
    await (await import('./alternative')).addAlternative(this.#renegotiate);
  }

  #growPool(size: PoolSize): void {
    void this.#renegotiate((peer) => peer.growPool(size));
  }

  /**
   * Other participants receive only tracks that the cluster has registered. So the request is retried while there is
   * no quorum, until a newer track list replaces this one.
   */
  async #sendPublish(tracks: TrackInfo[]): Promise<void> {
    const isKnown = this.#resumedTracks === JSON.stringify(tracks);
    this.#resumedTracks = undefined;
    if (isKnown) return this.events.published(tracks);
    this.#isPublishing = true;
    await this.#publishUntilDecided(tracks);
    this.#isPublishing = false;
  }

  async #publishUntilDecided(tracks: TrackInfo[]): Promise<void> {
    while (!this.#closed && !this.#publishQueue.hasNewer) {
      try {
        await this.request({ type: 'publish', tracks });
        this.events.published(tracks);
        return;
      } catch (error) {
        if (!(error instanceof SignalError) || error.code !== 'NO_QUORUM') return;
        await wait(error.body.retry_after_ms ?? PUBLISH_RETRY_MS);
      }
    }
  }

  #sendCandidate(candidate: string): void {
    if (this.#joined) this.request({ type: 'candidate', candidate }).catch(ignore);
    else this.#earlyCandidates.push(candidate);
  }

  #connectionChanged(state: RTCPeerConnectionState): void {
    clearTimeout(this.#disconnectedTimer);
    if (this.#closed) return;
    if (state === 'connected') {
      clearTimeout(this.#mediaTimer);
      this.#mediaTimer = undefined;
      this.events.mediaProblem(undefined);
    }
    // Firefox can give up before the timer fires, and the next session starts a new one.
    if (state === 'failed' && this.#mediaTimer !== undefined)
      this.events.mediaProblem(explainIceFailure(this.#turnErrors));
    if (state === 'failed') this.fail();
    else if (state === 'disconnected') {
      this.#disconnectedTimer = setTimeout(() => this.fail(), DISCONNECTED_TIMEOUT_MS);
      void this.#restartIce();
    }
  }

  /** Finds another network path to the server, for example when the client has moved to another network. */
  async #restartIce(): Promise<void> {
    const peer = this.#peer;
    if (this.#restartingIce || peer === undefined) return;
    this.#restartingIce = true;
    const createOffer = (): ReturnType<Peer['createOffer']> => {
      peer.restartIce();
      return this.#offerWithLatestServers(peer);
    };
    await this.#negotiate(createOffer).catch(ignore);
    this.#restartingIce = false;
  }

  async #ping(): Promise<void> {
    const alive = this.request({ type: 'ping' }).then(
      () => true,
      (error: unknown) => error instanceof SignalError && error.code !== 'CONNECTION_LOST',
    );
    const timeoutMs = this.#isPublishing ? PUBLISHING_TIMEOUT_MS : PING_TIMEOUT_MS;
    if (!(await Promise.race([alive, waitInSteps(timeoutMs).then(() => false)]))) this.#loseSignaling();
  }

  #loseSignaling(): void {
    const hasMedia = this.#liveness?.isInDoubt === false && this.reception?.isConnected() === true;
    if (!this.#closed && hasMedia) this.survivesOn = this.#serving;
    this.fail();
  }

  /** Checks whether the node sends anything: media, responses to connectivity checks, or messages. */
  async #watch(): Promise<void> {
    const at = performance.now();
    const received = (await this.#peer?.sample().catch(() => undefined)) ?? this.#received;
    if (this.#closed || this.#liveness === undefined) return;
    const now = performance.now();
    this.#liveness.heard(received === this.#received ? this.signaling.lastHeard : now);
    this.#received = received;
    const verdict = this.#liveness.check(now);
    if (verdict === 'silent') this.#silentAt = now;
    if (verdict === 'ask') this.request({ type: 'ping' }).catch(ignore);
    // Until media connects, only pings test the path, and their replies wait for those to `offer` and `publish`.
    const isWaiting = this.#peer !== undefined && received === 0 && (!this.#negotiated || this.#isPublishing);
    const path = isWaiting ? 'working' : this.#liveness.path(now);
    this.events.checked({ at, isNodeSilent: verdict === 'silent', path });
  }

  /** The server receives no media from us, so look for another network path. */
  #handleMediaSilence(): void {
    if (performance.now() > this.#silentAt + DISCONNECTED_TIMEOUT_MS) return void this.#restartIce();
    // After an outage of all sockets, media usually returns too, and a needless restart disturbs the audio.
    const before = this.#received;
    setTimeout(() => !this.#closed && this.#received === before && void this.#restartIce(), PATIENCE_MS);
  }

  #pushed(push: Push): void {
    if (this.#closed) return;
    switch (push.type) {
      case 'layers':
        return this.#peer?.requestLayers(push.source, { rids: push.mids ?? push.rids, bitrates: push.bitrates ?? [] });
      case 'pool':
        return this.#growPool(push.size);
      case 'slots':
      case 'switching':
        this.reception?.announce(push);
        return this.events.received();
      case 'token':
        return this.events.accessRenewed({ accessToken: push.access_token });
      case 'ice_servers':
        this.#iceServers = push.ice_servers;
        this.#peer?.setIceServers(push.ice_servers);
        return this.events.accessRenewed({ iceServers: push.ice_servers });
      case 'closed':
        this.#close = push;
        return this.fail();
      case 'waiting':
        // After the waiting room, the server starts a new session, so our tracks must be published again.
        this.#resumedTracks = undefined;
        if (this.prepared !== undefined) return this.fail();
        return this.events.pushed(push);
      case 'media_silent':
        return this.#handleMediaSilence();
      default:
        return this.events.pushed(push);
    }
  }

  /**
   * Marks the session as failed without closing the connection, which would count as leaving. Until `dispose` is
   * called, the last frames stay visible and the server keeps us in the meeting.
   */
  fail(): void {
    if (this.#closed) return;
    this.#stop();
    this.events.closed(this.#close);
  }
}

export function hasTurnServer(servers: MeetingAccess['iceServers']): boolean {
  return servers.some(({ urls }) => urls.some((url) => url.startsWith('turn')));
}

function ignore(): void {
  // Replies have no content, and the next request or a reconnect repairs a failure.
}
