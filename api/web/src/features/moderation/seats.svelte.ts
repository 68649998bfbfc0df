// The participant limit, as hosts see it. The server tells attendees nothing about it.
import type { Meeting } from '@plenary/client';

import { highestLimit } from './limit';

export class Seats {
  limit = $state<number | undefined>();
  /** The highest limit that a host can set. */
  highest = $state(0);
  /** The number of people in the meeting. */
  taken = $state(0);
  /** Someone could not join, since the limit was last changed. */
  wasRefused = $state(false);
  /** The host has dismissed the notice, and nobody was refused since. */
  isDismissed = $state(false);
  readonly isFull = $derived(this.limit !== undefined && this.taken >= this.limit);

  constructor(meeting: Meeting) {
    meeting.on('meeting_full', () => ([this.wasRefused, this.isDismissed] = [true, false]));
    meeting.on('participants', () => (this.taken = Math.max(meeting.participantCount, meeting.everyone.size)));
    meeting.on('settings', ({ max_participants: limit, policy }) => {
      if (limit !== this.limit) this.wasRefused = this.isDismissed = false;
      this.limit = limit;
      this.highest = highestLimit({ locked: policy?.max_participants, isEncrypted: meeting.encryption !== undefined });
    });
  }
}
