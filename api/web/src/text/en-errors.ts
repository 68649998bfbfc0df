// English error messages. Each names the cause and what to do about it. A feature has its own in its `en-errors.ts`.
import { number } from './english.ts';

export const enErrors = {
  /** Messages keyed by the error code or close reason from the server or the client library. */
  errors: {
    ACCESS_DENIED: "You can't join this meeting. Ask the host for an invitation.",
    ADMISSION_REQUIRED: 'A host has to let you in first. Join the meeting and wait to be admitted.',
    AUTHENTICATION_REQUIRED: "Guests can't join this meeting. Sign in first, or ask the host for an invitation.",
    CONFLICT: 'This conflicts with another change. Reload the page and try again.',
    CONNECTION_LOST: 'The connection was lost. Check your internet connection and try again.',
    DRAINING: 'The server is restarting. Try again in a moment.',
    INSUFFICIENT_STORAGE: 'The server is out of storage space. Contact your administrator.',
    INTERNAL: "Something went wrong on the server. Try again. If that doesn't help, contact your administrator.",
    INVALID_FIELD: "The server didn't accept this. Check what you entered.",
    INVALID_MEETING_PASSWORD: 'Wrong meeting password. Try again.',
    INVALID_TOKEN: 'Your sign-in or link is no longer valid. Sign in again, or ask for a new link.',
    ISSUER_UNAVAILABLE: "The identity provider can't be reached. Try again later, or contact your administrator.",
    LINK_EXPIRED: 'This link is no longer valid. Open the meeting again from the application that sent you here.',
    MEETING_ENDED: 'This meeting has ended.',
    MEETING_FULL: 'This meeting is full. Try again later.',
    MEETING_LIVE: 'This meeting is in progress. End it first.',
    MEETING_LOCKED: 'This meeting is locked. Ask the host to let you in.',
    MEETING_NOT_FOUND: "We can't find this meeting. Check the link.",
    MEETING_NOT_LIVE: "This meeting hasn't started yet. Try again after the host starts it.",
    MEMORY_LOW: "The server is low on memory and can't store anything new. Contact your administrator.",
    MESSAGE_TOO_LARGE: 'This is too large to send. Send it in smaller parts.',
    NODE_FULL: 'The server is full. Try again in a moment.',
    NOT_CONNECTED: "You're not connected. Wait a moment and try again.",
    NOT_FOUND: 'This no longer exists. Reload the page.',
    NOT_JOINED: "You're not connected. Wait a moment and try again.",
    NOT_SUPPORTED_YET: "The server is being upgraded and can't do this yet. Try again later.",
    NO_QUORUM: 'The server is busy. Try again in a moment.',
    PARTICIPANT_NOT_FOUND: 'This person has left the meeting.',
    PAYLOAD_TOO_LARGE: 'This is too large. Make it smaller and try again.',
    PRECONDITION_FAILED: 'Someone has just changed this. Reload the page and try again.',
    RATE_LIMIT_EXCEEDED: 'Too many attempts. Wait a minute and try again.',
    REVISION_NOT_REACHED: 'The server is busy. Try again in a moment.',
    ROOM_CHANGED: "You're in another room now. Try again.",
    SESSION_REPLACED: 'You joined this meeting from another tab or device.',
    STORAGE_LIMIT_REACHED: 'The storage limit has been reached. Delete files that are no longer needed.',
    STORAGE_UNAVAILABLE: "The server can't reach its file storage. Wait a moment and try again.",
    TOKEN_EXPIRED: 'Your sign-in or link has expired. Sign in again, or ask for a new link.',
    TOKEN_MEETING_MISMATCH: 'This link is for another meeting. Ask the host for the right one.',
    UNAUTHORIZED_RECORDING: 'Only hosts can do this.',
    UNPROCESSABLE: "The server can't do this.",
    UNREACHABLE: "Can't reach the server. Check your internet connection and try again.",
    UNREADABLE_REPLY: "The server's response can't be read. If your network has a sign-in page, open that first.",
    UNSUPPORTED_MEDIA_TYPE: "This type of file isn't supported. Choose another file.",
    UNSUPPORTED_VERSION: 'This page is out of date. Reload it.',
    VALIDATION_FAILED: "The server didn't accept this. Check what you entered.",
    media_failed: "Can't connect audio and video. Try again.",
    meeting_ended: 'The meeting has ended.',
    removed: 'The host removed you from the meeting.',
    session_replaced: 'You joined this meeting from another tab or device.',
    shutting_down: 'The server is restarting. Try again in a moment.',
    too_slow: 'Your connection is too slow. Try again, or use another network.',
  },

  /** Messages for the codes that mean something else during a call. */
  callErrors: {
    ACCESS_DENIED: "You can't do this in this meeting.",
    E2EE_REQUIRED: "This isn't available in an end-to-end encrypted meeting.",
  },

  removedBecause: (reason: string): string => `The host removed you from the meeting: ${reason}`,

  /** The message for an error without a text of its own. */
  limits: {
    whiteboards_per_date: (max: number) =>
      `A meeting can have ${number(max)} PDFs and whiteboards on each date. Delete one first.`,
    polls_per_date: (max: number) => `A meeting can have ${number(max)} polls on each date. Delete one first.`,
    registrations: (max: number) => `All ${number(max)} places are taken. Ask the host for an invitation.`,
    other: (max: number) => `The limit of ${number(max)} is reached.`,
  },
  unknownError: 'Something went wrong. Try again.',

  /** `details` comes from the server or the browser, and is in English. */
  withDetails: (message: string, details: string): string => `${message} (Technical details: ${details})`,
};
