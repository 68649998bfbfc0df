// The numbers and the code of the meeting in a call. No notification has them, so each view that shows them loads them.
import type { Api, DialIn, Meeting } from '@plenary/client';

export class TelephoneState {
  /** Undefined unless people can join by telephone. */
  dialIn = $state.raw<DialIn | undefined>();

  constructor(
    readonly meeting: Meeting,
    readonly api: Api,
  ) {}

  /** After a failure, the last known details stay. */
  async load(): Promise<void> {
    const answer = await this.meeting.rest('GET', 'telephone').catch(() => undefined);
    if (answer) this.dialIn = answer.telephone ?? undefined;
  }
}
