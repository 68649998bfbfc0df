// Keeps a call's previous session open until the new session has taken over. Meanwhile, other participants still see
// and hear us through the previous session, and its last frames stay on screen.
import type { ReceivedMedia } from '../media/received';
import type { Session } from './session';

const INTERVAL_MS = 20;
/** How long to wait for the new session to play the old session's speakers. The new node may pick other speakers. */
const AUDIO_TIMEOUT_MS = 1_500;
/**
 * The minimum time for which both sessions send. There is no signal that the other participants' nodes have pulled our
 * new tracks.
 */
const OVERLAP_MS = 1_000;
/** The handover timeout. It stays below the 5 s after which the server closes a replaced session. */
const TIMEOUT_MS = 4_000;
/** The handover timeout if the previous session has already failed and only shows its last frames. */
const FAILED_TIMEOUT_MS = 15_000;

export class Handover {
  #previous: Session | undefined;
  #timer: ReturnType<typeof setInterval> | undefined;

  constructor(private readonly received: ReceivedMedia) {}

  /** The session that is being replaced, and may still send. */
  get previous(): Session | undefined {
    return this.#previous;
  }

  /** Starts the handover to `next`. If `previous` has no media connection, the session before it is kept instead. */
  begin(previous: Session | undefined, next: Session): void {
    clearInterval(this.#timer);
    const [older, newer] = [this.#previous, previous];
    this.#previous = newer?.reception?.isConnected() === true ? newer : (older ?? newer);
    for (const session of [older, newer]) if (session !== undefined && session !== this.#previous) this.#end(session);
    if (next.reception !== undefined) this.received.begin(next.reception);
    const last = this.#previous;
    if (last === undefined) return;
    if (last.reception === undefined || next.reception === undefined) return this.stop();
    const [old, now, from] = [last.reception, next.reception, performance.now()];
    let connectedAt: number | undefined;
    let heard = false;
    this.#timer = setInterval(() => {
      const time = performance.now();
      const hasFailed = last.isClosed && last.survivesOn === undefined;
      if (now.isConnected()) connectedAt ??= time;
      const connectedMs = time - (connectedAt ?? time);
      if (
        !heard &&
        (hasFailed || (connectedAt !== undefined && now.playsSpeakersOf(old)) || connectedMs > AUDIO_TIMEOUT_MS)
      ) {
        heard = true;
        this.received.hear(now);
      }
      const isReplaced =
        heard && connectedAt !== undefined && (hasFailed || connectedMs > OVERLAP_MS) && this.received.isReplaced(old);
      if (isReplaced || time - from > (last.isClosed ? FAILED_TIMEOUT_MS : TIMEOUT_MS)) this.stop();
    }, INTERVAL_MS);
  }

  /** Closes the previous session. */
  stop(): void {
    clearInterval(this.#timer);
    const previous = this.#previous;
    this.#previous = undefined;
    if (previous !== undefined) this.#end(previous);
  }

  #end(session: Session): void {
    if (session.reception !== undefined) this.received.end(session.reception);
    session.dispose();
  }
}
