// Retry policy and timeouts for joining and reconnecting. Pure.

const INITIAL_DELAY_MS = 400;
const MAX_DELAY_MS = 8000;

/**
 * The exponential backoff before an attempt. Attempt 0 starts immediately. `random` (0 to 1) adds jitter, so that the
 * clients of a failed node don't all reconnect simultaneously.
 */
export function backoffMs(attempt: number, random: number): number {
  if (attempt <= 0) return 0;
  const delay = Math.min(MAX_DELAY_MS, INITIAL_DELAY_MS * 2 ** (attempt - 1));
  return Math.round(delay * (0.5 + random / 2));
}

/** Errors that a retry would not fix. */
export const PERMANENT_ERRORS = [
  'MEETING_ENDED',
  'MEETING_LOCKED',
  'MEETING_NOT_FOUND',
  'ACCESS_DENIED',
  'MEETING_FULL',
  'INVALID_MEETING_PASSWORD',
  'E2EE_REQUIRED',
];
/** Errors that need a new access token. */
export const TOKEN_ERRORS = ['TOKEN_EXPIRED', 'INVALID_TOKEN', 'TOKEN_MEETING_MISMATCH'];
/** Errors for a participant who has been absent too long and must join again. */
export const GONE_ERRORS = ['NOT_JOINED', 'PARTICIPANT_NOT_FOUND'];
export const TEMPORARY_ERRORS = ['CONNECTION_LOST', 'UNREACHABLE', 'NO_QUORUM', 'shutting_down'];
/** The maximum retries of a first join while the cluster has no quorum. An election takes 1 to 2 s. */
const NO_QUORUM_RETRIES = 3;

/**
 * Whether to retry a first join after this error. In the waiting room, all temporary errors and `NODE_FULL` are
 * retried, because a host may already have admitted us. Outside the waiting room, only `NO_QUORUM` is retried,
 * unless the server is busy (`join-queue.ts`).
 */
export function retriesJoin(code: string, attempt: number, isWaiting: boolean): boolean {
  return isWaiting
    ? [...TEMPORARY_ERRORS, 'NODE_FULL'].includes(code)
    : code === 'NO_QUORUM' && attempt < NO_QUORUM_RETRIES;
}

/** Errors for a participant who has since joined from another tab or device. */
export const REPLACED_ERRORS = ['session_replaced', 'SESSION_REPLACED'];
/** The number of attempts to move to another node while the current one still works. */
export const MOVE_ATTEMPTS = 4;
/** The minimum time between two moves requested by nodes. */
export const MOVE_INTERVAL_MS = 1_000;
/** How long a planned move waits for media to connect before joining anyway. Nodes repeat `move` after 10 s. */
export const PREPARE_TIMEOUT_MS = 8_000;
/** How long a busy node may still process a join request after the request has timed out. */
export const LATE_JOIN_MS = 30_000;
export const ATTEMPT_TIMEOUT_MS = 10_000;
/** The timeout for resuming a session, which a node can do without consulting the cluster. */
const RESUME_TIMEOUT_MS = 5_000;
const MAX_TIMEOUT_MS = 30_000;

/** The timeout of a reconnect attempt. Later attempts get longer, since a busy machine may need more time. */
export function reconnectTimeoutMs(attempt: number, hasTicket: boolean): number {
  return Math.min(MAX_TIMEOUT_MS, (hasTicket ? RESUME_TIMEOUT_MS : ATTEMPT_TIMEOUT_MS) * (attempt + 1));
}
/** The timeout for a redirect to a less busy node, whose address may be reachable only inside the cluster. */
export const REDIRECT_TIMEOUT_MS = 3_000;
/** The timeout between two `queued` messages, which a busy node tries to send every 2 s. */
export const QUEUED_TIMEOUT_MS = 15_000;
/** The timeout between two `waiting` messages, which the server sends every 15 s. */
export const WAITING_TIMEOUT_MS = 40_000;
