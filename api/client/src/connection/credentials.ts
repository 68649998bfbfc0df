// The credentials of a call, and the REST request that gets them.
import { PlenaryError } from '../errors';
import { uniqueKey, type JoinRequest, type MeetingAccess } from '../rest/api';
import { GONE_ERRORS, TOKEN_ERRORS } from './backoff';
import type { LastSession } from './last-session';

export class Credentials {
  access: MeetingAccess | undefined;
  /** Increases when a join starts or is cancelled, so that an earlier join's late results can be ignored. */
  generation = 0;
  #request: JoinRequest | undefined;

  constructor(
    private readonly last: LastSession,
    private readonly send: (request: JoinRequest) => Promise<MeetingAccess>,
    private readonly renewed: (access: MeetingAccess) => void,
  ) {}

  get isViewer(): boolean {
    return this.#request?.audience === true;
  }

  get hasPassword(): boolean {
    return this.#request?.password !== undefined;
  }

  /** Starts a new join, and returns its generation. */
  begin(request: JoinRequest): number {
    this.#request = request;
    this.#forgetParticipant();
    return ++this.generation;
  }

  async fetch(): Promise<MeetingAccess> {
    if (this.#request === undefined) throw new PlenaryError('NOT_JOINED', 'join the meeting first');
    const [generation, access] = [this.generation, await this.send(this.#request)];
    // The caller was cancelled, and drops the credentials.
    if (generation !== this.generation) return access;
    this.access = access;
    // After a long interruption, we have to join again.
    this.#request = { ...this.#request, rejoinToken: access.rejoinToken };
    this.renewed(access);
    return access;
  }

  renew(access: Partial<MeetingAccess>): void {
    this.access &&= { ...this.access, ...access };
    if (this.access !== undefined) this.renewed(this.access);
  }

  /** Drops what an error shows to be invalid. Returns whether the error was about the credentials. */
  refused(code: string): boolean {
    if (GONE_ERRORS.includes(code)) this.#forgetParticipant();
    else if (!TOKEN_ERRORS.includes(code)) return false;
    else if (this.last.ticket === undefined) this.access = undefined;
    else this.last.dropTicket();
    return true;
  }

  /** Without a valid rejoin token, we rejoin as a new participant. */
  #forgetParticipant(): void {
    this.last.forget();
    this.access = undefined;
    if (this.#request !== undefined) this.#request = { ...this.#request, key: uniqueKey() };
  }
}
