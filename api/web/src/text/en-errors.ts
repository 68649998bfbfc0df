// English error messages. Each names the cause and what to do about it.

/** Messages keyed by the error code or close reason from the server or the client library. */
export const errors = {
  ACCESS_DENIED: "You can't join this meeting. Ask the host for an invitation.",
  AUTHENTICATION_REQUIRED: "Guests can't join this meeting. Sign in first, or ask the host for an invitation.",
  CONNECTION_LOST: 'The connection was lost. Check your internet connection and try again.',
  EMAIL_TAKEN: 'This email already has an account. Sign in instead.',
  INVALID_CREDENTIALS: 'Wrong email or password. Try again.',
  INVALID_MEETING_PASSWORD: 'Wrong meeting password. Try again.',
  INVITATION_NOT_FOUND:
    'This invitation has expired or was already used. Sign in if you have an account, or ask for a new one.',
  MEETING_ENDED: 'This meeting has ended.',
  MEETING_FULL: 'This meeting is full. Try again later.',
  MEETING_LOCKED: 'This meeting is locked. Ask the host to let you in.',
  MEETING_NOT_FOUND: "We can't find this meeting. Check the link.",
  MEETING_NOT_LIVE: "This meeting hasn't started yet. Try again after the host starts it.",
  NODE_FULL: 'The server is full. Try again in a moment.',
  NO_QUORUM: 'The server is busy. Try again in a moment.',
  POLL_NOT_FOUND: 'The host has deleted this poll.',
  POLL_NOT_OPEN: 'This poll is closed.',
  QUESTION_NOT_FOUND: 'The host has removed this question.',
  RECORDING_HELD: "An administrator has placed this recording on hold, so it can't be deleted.",
  RECORDING_NOT_FOUND: "This recording no longer exists, or you weren't in the meeting when it was made.",
  RATE_LIMIT_EXCEEDED: 'Too many attempts. Wait a minute and try again.',
  UNREACHABLE: "Can't reach the server. Check your internet connection and try again.",
  WAITING_ROOM_FULL: 'The waiting room is full. Try again in a moment.',
  media_failed: "Can't connect audio and video. Try again.",
  meeting_ended: 'The meeting has ended.',
  removed: 'The host removed you from the meeting.',
  session_replaced: 'You joined this meeting from another tab or device.',
  shutting_down: 'The server is restarting. Try again in a moment.',
  too_slow: 'Your connection is too slow. Try again, or use another network.',
};

/** Messages for failed actions during a call, keyed by error code. */
export const callErrors = {
  ACCESS_DENIED: "You can't do this in this meeting.",
  LAST_HOST: 'A meeting needs a host. Make someone else host first.',
  NOT_CONNECTED: "You're not connected. Wait a moment and try again.",
  PARTICIPANT_NOT_FOUND: 'This person has left the meeting.',
  RECORDING_DISABLED: "This meeting can't be recorded.",
  RECORDING_ENDED: 'The recording has ended. Start a new recording.',
  UNAUTHORIZED_RECORDING: 'Only hosts can do this.',
  WHITEBOARD_FULL: 'This whiteboard is full. Delete some content, or use another whiteboard.',
  WHITEBOARD_NOT_FOUND: 'The whiteboard was deleted.',
};

export const removedBecause = (reason: string): string => `The host removed you from the meeting: ${reason}`;

/** `details` is the server's message, which is always in English. */
export const limitReached = (details: string): string => `A limit was reached (${details.replaceAll('`', '')}).`;

/** The fallback message. `details` is technical text and always in English. */
export const unknownError = (details: string): string => `Something went wrong. Try again. (${details})`;
