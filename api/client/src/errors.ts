// The errors of this library. `code` is stable, `message` is for developers.
import type { ErrorBody } from './protocol/messages';

/** The base class of this library's errors. */
export class PlenaryError extends Error {
  constructor(
    /**
     * An error code of the server, or `UNREACHABLE`, `UNREADABLE_REPLY`, `CONNECTION_LOST`, `NO_WEBSOCKET`,
     * `NOT_JOINED`, `E2EE_UNSUPPORTED`, `E2EE_INVALID_SECRET` or `E2EE_FAILED`.
     */
    readonly code: string,
    message: string,
  ) {
    super(message);
    this.name = 'PlenaryError';
  }
}

/** One of several organisations in which someone has an account. */
export interface Organisation {
  id: string;
  /** The user's name in that organisation. */
  name: string;
}

/** A REST API request failed. */
export class ApiError extends PlenaryError {
  constructor(
    /** The HTTP status; 0 if there was no response. */
    readonly status: number,
    code: string,
    message: string,
    /** The organisations to choose from, if the code is `TENANT_REQUIRED`. */
    readonly organisations: Organisation[] = [],
    /** One message for each invalid field, or for each faulty row of a file. */
    readonly details: string[] = [],
    /** How long to wait before trying again, if the server has said so. */
    readonly retryAfterMs?: number,
    /** The limit that was reached, if the code is `CONFLICT` because there are too many of something. */
    readonly limit?: { name: string; max: number },
  ) {
    super(code, message);
    this.name = 'ApiError';
  }
}

/** A file exceeds the server's current size limit. */
export class FileTooLarge extends ApiError {
  constructor(
    /** The size limit in bytes. */
    readonly maxBytes: number,
  ) {
    super(413, 'PAYLOAD_TOO_LARGE', `the file exceeds the size limit of ${String(maxBytes)} bytes`);
    this.name = 'FileTooLarge';
  }
}

/** A signalling request failed. */
export class SignalError extends PlenaryError {
  constructor(readonly body: ErrorBody) {
    super(body.code, body.message);
    this.name = 'SignalError';
  }
}

export function connectionLost(): SignalError {
  return new SignalError({ code: 'CONNECTION_LOST', message: 'the connection to the server was lost' });
}
