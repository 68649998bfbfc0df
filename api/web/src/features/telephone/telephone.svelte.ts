// The numbers and the code of the meeting in a call. No notification has them, so each view that shows them loads them.
import type { DialIn, Meeting, TelephoneAvailability } from '@plenary/client';

export class TelephoneState {
  /** Undefined unless people can join by telephone. */
  dialIn = $state.raw<DialIn | undefined>();
  /** Whether the meeting can be opened to callers. Only hosts learn this. */
  availability = $state<TelephoneAvailability | undefined>();

  constructor(readonly meeting: Meeting) {}

  /** After a failure, the last known details stay. */
  async load(): Promise<void> {
    const answer = await this.meeting.rest('GET', 'telephone').catch(() => undefined);
    if (!answer) return;
    this.dialIn = answer.telephone ?? undefined;
    this.availability = answer.availability;
  }
}
