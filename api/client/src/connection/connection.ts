// A call's connection to its meeting. The connection outlives its sessions: when a session fails or its node requests
// a move, the call continues with a new session, on another node if possible.
import { connectionLost, SignalError, type PlenaryError } from '../errors';
import type { ReceivedMedia } from '../media/received';
import type { Close, Joined, Push, ResumedSession, StandbyNode, TrackInfo, Waiting } from '../protocol/messages';
import type { Api, JoinRequest, MeetingAccess } from '../rest/api';
import {
  ATTEMPT_TIMEOUT_MS,
  backoffMs,
  GONE_ERRORS,
  MOVE_ATTEMPTS,
  MOVE_INTERVAL_MS,
  PERMANENT_ERRORS,
  PREPARE_TIMEOUT_MS,
  QUEUED_TIMEOUT_MS,
  reconnectTimeoutMs,
  REDIRECT_TIMEOUT_MS,
  REPLACED_ERRORS,
  retriesJoin,
  TEMPORARY_ERRORS,
} from './backoff';
import { leaveBridge } from './bridge';
import { Credentials } from './credentials';
import { Dialer } from './dialer';
import { Handover } from './handover';
import type { ConnectionEvents, ConnectionOptions, Phase } from './interface';
import { JoinQueue, retryAfterMs } from './join-queue';
import { JoinTimer } from './join-timer';
import { LastSession } from './last-session';
import type { Health } from './liveness';
import { PathProbe } from './path-probe';
import { connectAhead } from './planned-move';
import { needsNewConnection, Preparation } from './preparation';
import type { PreparedPeer } from './prepared-peer';
import { Session, type SessionEvents } from './session';
import { isForwarded, serverOf, serversOf, Standby, type Move, type Route } from './standby';
import { Pause } from './wait';

export class Connection {
  phase: Phase = 'idle';
  /** Why the join is waiting. */
  waiting: Waiting | undefined;
  session: Session | undefined;
  readonly credentials: Credentials;
  readonly preparation: Preparation;
  readonly queue = new JoinQueue((place) => this.events.queue(place));
  /** The session that is being started. */
  #starting: Session | undefined;
  /** Why the server closed the session while it was being started. */
  #rejection: Close | undefined;
  readonly #last = new LastSession();
  readonly #timer = new JoinTimer(this.#last);
  #isContinuing = false;
  /** A standby's request to move, which replaces the move in progress. */
  #nextMove: Move | undefined;
  /** The backoff before the next attempt. */
  readonly #pause = new Pause();
  readonly #dialer: Dialer;
  readonly #home: string;
  /** The server of the last session. */
  #server: string;
  #joinedAt = 0;
  readonly #standby: Standby;
  readonly #probe: PathProbe;
  readonly #handover: Handover;

  constructor(
    private readonly options: ConnectionOptions,
    private readonly api: Api,
    private readonly received: ReceivedMedia,
    /** The site's URL, with a trailing slash. */
    home: string,
    private readonly events: ConnectionEvents,
  ) {
    this.#home = this.#server = home;
    const send = (request: JoinRequest): Promise<MeetingAccess> => api.join(options.meeting, request);
    this.credentials = new Credentials(this.#last, send, (access) => events.accessRenewed(access));
    this.#dialer = new Dialer(options, home);
    this.preparation = new Preparation(options.meeting, home, this.#dialer);
    this.#handover = new Handover(received);
    this.#standby = new Standby(
      home,
      this.#dialer.open,
      (move) => this.#moveToStandby(move),
      (route, lost) => (options.warmStandby ? this.#prepareMove(route, lost) : undefined),
    );
    this.#probe = new PathProbe(this.#dialer, this.#standby);
  }

  /** The sessions that hold our tracks besides the current one. A prepared peer gets them only with its session. */
  get otherSessions(): Session[] {
    return [this.#starting, this.#handover.previous].flatMap((one) => (one && one !== this.session ? [one] : []));
  }

  /** Throws a `PlenaryError` when joining fails. */
  async join(request: JoinRequest, busyTimeoutMs?: number): Promise<void> {
    const generation = this.credentials.begin(request);
    this.waiting = undefined;
    this.#setPhase('joining');
    if (!(await this.options.startWorkers())) return;
    for (let attempt = 0; this.#isIn('joining') && generation === this.credentials.generation; attempt++) {
      // Reusing an earlier attempt's credentials keeps our position in the waiting room.
      const { access } = this.credentials;
      const waiting = this.waiting as Waiting | undefined; // TypeScript ignores that it can change during an `await`.
      const known = new Set([this.preparation.nearest ?? this.#home, this.#home, this.#server]);
      const servers = waiting === undefined ? [...known] : serversOf(waiting.standbys, this.#home);
      const server = servers[(waiting === undefined ? attempt : attempt - 1) % servers.length] ?? this.#home;
      try {
        return await this.#startFirst(server);
      } catch (error) {
        if (generation !== this.credentials.generation) return;
        const { code = '', message } = error as Partial<PlenaryError>;
        // The server had accepted the join already: reconnect if the failure is temporary.
        if (this.#isIn('live')) {
          // Another session has already taken over.
          if (!this.#isLost() || this.#isContinuing) return;
          if (this.#rejection !== undefined || TEMPORARY_ERRORS.includes(code))
            return this.#sessionClosed(this.#rejection);
          return this.end({ code, message: message ?? '', rejoin: true });
        }
        // The user left or cancelled.
        if (!this.#isIn('joining')) return;
        // The credentials from an earlier attempt are no longer valid.
        const isOutdated = this.credentials.refused(code) && access !== undefined;
        const delayMs = Math.max(backoffMs(attempt + 1, Math.random()), retryAfterMs(error) ?? 0);
        const retry =
          isOutdated ||
          retriesJoin(code, attempt, this.waiting !== undefined) ||
          this.queue.retries(error, delayMs, busyTimeoutMs);
        if (!retry && !(code === 'CONNECTION_LOST' && attempt + 1 < servers.length)) {
          this.#setPhase('idle');
          throw error;
        }
        await this.#pause.wait(delayMs);
      }
    }
  }

  /** Cancels a join, or ends the call immediately without telling the server. */
  dispose(): void {
    this.credentials.generation++;
    this.waiting = undefined;
    this.#setPhase('idle');
    this.#close();
  }

  async leave(): Promise<void> {
    const session = this.session;
    this.session = undefined;
    this.end({ code: 'left', message: '', rejoin: true });
    await session?.leave();
  }

  reconnectNow(): void {
    this.#pause.skip();
  }

  end(close: Close): void {
    this.#close();
    // Set the phase before emitting the event, whose handler may join again.
    this.#setPhase('ended');
    this.events.ended(close);
  }

  #close(): void {
    this.preparation.close();
    this.#standby.close();
    this.#probe.close();
    this.#handover.stop();
    this.#starting?.dispose();
    this.session?.dispose();
    this.session = undefined;
    this.received.clear();
    this.#pause.skip();
  }

  /** Starts the first session at `server`, or at the less busy node that it redirects to. */
  async #startFirst(server: string): Promise<void> {
    try {
      if (await this.#startPrepared()) return;
      // Reuse the credentials, so that an admitted user doesn't have to wait again.
      const access = this.credentials.access ?? this.credentials.fetch();
      return await this.#start(access, this.#dialer.route(server), ATTEMPT_TIMEOUT_MS, true);
    } catch (error) {
      const to = error instanceof SignalError ? error.body.to : undefined;
      const { access } = this.credentials;
      if (to === undefined || access === undefined) throw error;
      const route = this.#dialer.route(serverOf(to, this.#home) ?? server, [to]);
      return this.#start(access, route, REDIRECT_TIMEOUT_MS).catch((failure: unknown) => {
        if (!this.#isIn('joining')) throw failure;
        return this.#start(access, this.#dialer.route(server), ATTEMPT_TIMEOUT_MS);
      });
    }
  }

  /** Starts the first session on the prepared connection. Returns false if it needs a new connection. */
  async #startPrepared(): Promise<boolean> {
    const isPrepared = this.preparation.finish(this.options.encryption() !== undefined);
    // A password check or a busy server can take longer than a node keeps a connection that has not joined.
    const isSlow = this.credentials.hasPassword || this.queue.place !== undefined;
    if (!isPrepared && (this.credentials.access !== undefined || !isSlow)) return false;
    // The preparation survives a refused request, such as one with the wrong password.
    const [generation, access] = [this.credentials.generation, await this.credentials.fetch()];
    if (!this.#isIn('joining') || generation !== this.credentials.generation) return true;
    const route = isPrepared ? this.preparation.take(access, this.credentials.isViewer) : undefined;
    try {
      if (route !== undefined) await this.#start(access, route, ATTEMPT_TIMEOUT_MS, true);
      return route !== undefined;
    } catch (error) {
      if (generation === this.credentials.generation && this.#isIn('joining') && needsNewConnection(error))
        return false;
      throw error;
    }
  }

  /** Connects media to a node that the call may move to. */
  #prepareMove(route: Route, lost?: () => void): PreparedPeer | undefined {
    const servers = this.credentials.access && (route.iceServers ?? this.credentials.access.iceServers);
    const prepared = servers && this.#dialer.connectMedia(route, servers, !this.credentials.isViewer, lost);
    void prepared?.settled.then(() => this.received.prepare(prepared.reception));
    return prepared;
  }

  /** Returns the route for the join of a planned move. */
  async #connectAhead(route: Route, ticket: string, { iceServers }: MeetingAccess): Promise<Route> {
    if (route.prepared !== undefined || !this.options.media) return route;
    // The wait also ends early if the current session is lost.
    const timeout = this.#pause.wait(PREPARE_TIMEOUT_MS);
    const connected = await connectAhead(route, { ticket, iceServers, timeout }, () => this.#prepareMove(route));
    // A busy node refuses to connect media in advance, but still accepts calls that move to it.
    if (this.#isIn('live', 'reconnecting'))
      return connected ?? this.#dialer.route(this.#dialer.sockets.reached(route.server));
    connected?.prepared?.close();
    route.signaling.close();
    throw connectionLost();
  }

  /** Starts a session. The current session continues until the new session has media. */
  async #start(
    access: MeetingAccess | Promise<MeetingAccess>,
    route: Route,
    timeoutMs: number,
    redirect = false,
  ): Promise<void> {
    const { signaling, prepared } = route;
    const reception = prepared?.reception ?? this.#dialer.reception();
    const tracks = this.credentials.isViewer ? undefined : this.options.tracks();
    const session: Session = new Session(
      signaling,
      reception,
      tracks,
      this.#sessionEvents(() => session, route),
      this.options.encryption(),
      prepared,
    );
    // Don't dispose of the current session: it may still be negotiating when its node requests a move.
    if (this.#starting !== this.session) this.#starting?.dispose();
    this.#starting = session;
    this.#timer.restart(session, timeoutMs);
    this.#rejection = undefined;
    const { meeting, client, rosterLimit, rejoins } = this.options;
    const published = (): TrackInfo[] => (this.credentials.isViewer ? [] : this.options.published());
    const resume = (now: MeetingAccess): ResumedSession | undefined => this.#last.resume(now.participant, published());
    try {
      await session.start({ ...route, meeting, access, client, redirect, resume, rosterLimit, rejoins }, published);
    } catch (error) {
      session.dispose();
      if (prepared !== undefined) this.received.update();
      throw this.#rejection === undefined ? error : new SignalError(this.#rejection);
    } finally {
      if (this.#starting === session) {
        this.#starting = undefined;
        this.#timer.stop();
      }
    }
  }

  #sessionEvents(session: () => Session, route: Route): SessionEvents {
    /** Ignores events of a session that was replaced. */
    const ifCurrent =
      <A extends unknown[]>(handler: (...args: A) => void) =>
      (...args: A): void => {
        if ((this.#starting === session() || this.session === session()) && this.phase !== 'ended') handler(...args);
      };
    return {
      joined: ifCurrent((joined) => this.#joined(joined, session(), route)),
      pushed: ifCurrent((push) => this.#pushed(push, session())),
      received: () => this.received.update(),
      sourceChange: (mid, csrc, rtpTimestamp, admit) => {
        const { reception } = session();
        const change = { mid, csrc, rtpTimestamp, participants: this.options.participants() };
        if (reception !== undefined) this.received.sourceChanged(reception, change, admit);
      },
      published: ifCurrent((tracks) => this.events.published(tracks)),
      accessRenewed: ifCurrent((access) => this.credentials.renew(access)),
      mediaProblem: ifCurrent((problem) => this.events.mediaProblem(problem)),
      checked: ifCurrent((health) => void this.#checked(session(), health)),
      closed: ifCurrent((close) => {
        if (this.#starting === session())
          this.#rejection = close; // `#start` throws it
        else this.#sessionClosed(close);
      }),
    };
  }

  #joined(joined: Joined, session: Session, route: Route): void {
    const server = this.#dialer.sockets.reached(route.server);
    const previous = this.session;
    this.session = session;
    this.#timer.stop();
    this.waiting = undefined;
    this.queue.leave();
    this.#server = server;
    if (server !== this.#home && !isForwarded(server, this.#home)) this.api.alternative = server;
    this.#joinedAt = performance.now();
    this.#last.joined(joined);
    if (joined.resume !== undefined) this.#standby.update(joined.resume, joined.node);
    this.#handover.begin(previous, session);
    const to = { node: joined.node, url: server };
    const leave = (): unknown => session === this.session && !this.#isContinuing && this.#continue({ to });
    if (route.isBridge && session.pc) leaveBridge(session, leave);
    this.events.joined(joined);
    this.#setPhase('live');
  }

  #pushed(push: Push, session: Session): void {
    switch (push.type) {
      case 'standbys':
        if (session === this.session && this.#last.update(push)) this.#standby.update(push);
        break;
      case 'move':
        void this.#continue(push);
        break;
      case 'queued':
        if (session === this.session) break;
        this.#timer.restart(session, QUEUED_TIMEOUT_MS);
        this.queue.queued(push.ahead);
        break;
      case 'waiting':
        this.#timer.awaitAdmission(session);
        this.waiting = push;
        this.queue.leave();
        this.api.alternative =
          serversOf(push.standbys, this.#home).find((server) => server !== this.#home) ?? this.api.alternative;
        break;
      default:
    }
    this.events.pushed(push);
  }

  /** Leaves a silent session if a new socket or the standby responds, which shows that we are not just offline. */
  async #checked(session: Session, health: Health): Promise<void> {
    if (this.#isContinuing) return;
    if (this.#probe.check(health, this.#server)) return session.fail();
    if (health.isNodeSilent && (await this.#standby.answers()) && session === this.session) await this.#continue();
  }

  #sessionClosed(close: Close | undefined): void {
    const isReplaced = REPLACED_ERRORS.includes(close?.code ?? '');
    // The session was replaced by our own new one.
    if (isReplaced && this.#starting !== undefined) return;
    if (close !== undefined && (isReplaced ? !this.#last.takeBack() : !close.rejoin)) return this.end(close);
    if (close !== undefined && GONE_ERRORS.includes(close.code)) this.credentials.refused(close.code);
    const to = this.session?.survivesOn;
    void this.#continue(to && { reason: 'node_down', to });
  }

  /** Follows a standby that knows our session to be lost, even if we are trying to return to the session's node. */
  #moveToStandby(move: Move): void {
    if (this.#isContinuing && this.session?.survivesOn !== undefined) {
      this.session.survivesOn = undefined;
      this.#nextMove = move;
      if (this.#starting !== undefined) this.#timer.abandon(this.#starting);
    }
    void this.#continue(move);
  }

  /** Continues the call in a new session. Prefers the probe's socket, the target of `move`, the standby, any node. */
  async #continue(move?: Move): Promise<void> {
    this.#showLoss();
    if (this.#isContinuing) return this.#pause.skip();
    this.#isContinuing = true;
    // Limit the rate of moves: a proxy can route us back to the node that requested the move.
    const tooSoon = this.#isLost() ? 0 : this.#joinedAt + MOVE_INTERVAL_MS - performance.now();
    let redirect: StandbyNode | undefined;
    const goesOn = (attempt: number): boolean => this.#isLost() || attempt < MOVE_ATTEMPTS;
    for (let attempt = 0; this.#isIn('live', 'reconnecting') && goesOn(attempt); attempt++) {
      if (this.#nextMove === undefined)
        await this.#pause.wait(Math.max(attempt === 0 ? tooSoon : 0, backoffMs(attempt, Math.random())));
      if (this.#nextMove !== undefined) [move, attempt, redirect] = [this.#nextMove, 0, undefined];
      this.#nextMove = undefined;
      if (!this.#isIn('live', 'reconnecting')) break;
      try {
        await this.#startElsewhere(attempt, move, redirect);
        break;
      } catch (error) {
        this.queue.leave();
        if (!this.#canRetry(error)) break;
        // The site's URL may lead to the same node every time, so go to the node that it names.
        redirect = error instanceof SignalError ? error.body.to : undefined;
        this.#showLoss();
      }
    }
    this.#isContinuing = false;
    this.#nextMove = undefined;
    if (this.#isIn('live') && !this.#isLost()) this.#standby.restore();
  }

  /** Whether no working session is left. */
  #isLost(): boolean {
    return this.session?.isClosed !== false;
  }

  #showLoss(): void {
    if (this.#isLost() && this.#isIn('live')) this.#setPhase('reconnecting');
  }

  async #startElsewhere(attempt: number, move: Move | undefined, redirect: StandbyNode | undefined): Promise<void> {
    const { access } = this.credentials;
    const { ticket } = this.#last;
    const to = this.#last.targetOf(move, this.#home, this.#server);
    const servers = this.#last.servers(to, this.#home, this.#server);
    const server = serverOf(redirect, this.#home) ?? servers[attempt % servers.length] ?? this.#home;
    // Close the standby: it was prepared for our old participant, and a fresh join may create a new one.
    if (access === undefined && this.options.warmStandby) this.#standby.close();
    // If any node will do for a drain, prefer a direct connection, which does not depend on a second node.
    const takesAny = move?.reason === 'draining' && !this.#last.movesTogether && isForwarded(to?.url ?? '', this.#home);
    let route = attempt === 0 ? (this.#probe.take() ?? this.#standby.take(takesAny ? undefined : to?.node)) : undefined;
    route ??= this.#dialer.route(server, [redirect, to, ...this.#last.standbys]);
    if (access === undefined) return this.#start(this.credentials.fetch(), route, reconnectTimeoutMs(attempt, false));
    const isPlanned = move !== undefined && move.reason !== 'node_down' && !this.#isLost();
    if (isPlanned && ticket !== undefined) route = await this.#connectAhead(route, ticket, access);
    if (!isPlanned && route.prepared !== undefined) this.received.hear(route.prepared.reception);
    // Let the page unmute its players first: attaching the camera can block it.
    await Promise.resolve();
    const accessToken = ticket ?? access.accessToken;
    await this.#start({ ...access, accessToken }, route, reconnectTimeoutMs(attempt, ticket !== undefined));
  }

  /** Handles a failed attempt: prepares a retry and returns true, or ends the call and returns false. */
  #canRetry(error: unknown): boolean {
    const { code = '', message = '' } = error as Partial<PlenaryError>;
    const isReplaced = REPLACED_ERRORS.includes(code);
    if (isReplaced && this.#last.takeBack()) return true;
    // A series is scheduled again once its date is over, and we have missed the news of that.
    if (code === 'MEETING_NOT_LIVE' && this.#isLost()) {
      this.end({ code: 'meeting_ended', message: 'the meeting has ended', rejoin: false });
      return false;
    }
    const isFinal = PERMANENT_ERRORS.includes(code) || this.#rejection?.rejoin === false;
    if (isReplaced || (isFinal && this.#isLost())) {
      this.end({ code: isReplaced ? 'session_replaced' : code, message, rejoin: false });
      return false;
    }
    this.credentials.refused(code);
    return true;
  }

  #setPhase(phase: Phase): void {
    if (phase === this.phase) return;
    this.phase = phase;
    if (this.#isIn('idle', 'ended')) this.queue.leave();
    this.events.phase(phase);
  }

  // The phase can change during an `await`, which TypeScript's narrowing doesn't consider.
  #isIn(...phases: Phase[]): boolean {
    return phases.includes(this.phase);
  }
}
