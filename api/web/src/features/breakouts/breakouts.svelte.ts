// The reactive state of breakout rooms.
import {
  Breakouts,
  canModerate,
  participantsOf,
  type BreakoutRoomInfo,
  type BreakoutSettings,
  type Meeting,
} from '@plenary/client';

import { groupsOf } from './breakout-groups';
import { breakoutsText } from './en';

export class BreakoutState {
  readonly client: Breakouts;
  rooms = $state.raw<readonly BreakoutRoomInfo[]>([]);
  isOpen = $state(false);
  /** When the rooms close, as a `Date.now()` timestamp. */
  closesAt = $state<number | undefined>();
  settings = $state.raw<Required<BreakoutSettings>>({
    participants_choose: false,
    participants_may_return: false,
    assign_latecomers: false,
  });
  /** The user's current room; undefined in the main room. */
  current = $state.raw<BreakoutRoomInfo | undefined>();
  /** The user's assigned room. */
  assigned = $state.raw<BreakoutRoomInfo | undefined>();
  /** The people in all rooms. */
  everyone = $state.raw(participantsOf([]));
  /**
   * The current members of each room, or the assigned ones while the rooms are closed. The main room's key is
   * `undefined`.
   */
  readonly groups = $derived(groupsOf(this.everyone.values(), this.isOpen));
  /** The participants asking for help, oldest request first. */
  readonly helpRequests = $derived.by(() =>
    this.rooms.length === 0 || this.everyone.size === 0 ? [] : this.client.helpRequests,
  );

  constructor(private readonly meeting: Meeting) {
    this.client = new Breakouts(meeting);
    this.client.on('changed', ({ rooms, isOpen, closesAt, settings, current, assigned }) => {
      Object.assign(this, { rooms, isOpen, closesAt, settings, current, assigned, everyone: meeting.everyone });
    });
  }

  /** Whether the user may enter a room; undefined is the main room. */
  canEnter(room: string | undefined): boolean {
    // The library is not reactive, so read `slots` to make the caller re-run when the slots change.
    void [this.everyone, this.settings, this.isOpen];
    return this.client.canEnter(room);
  }

  /** The name of a room; undefined for the main room. */
  nameOf(room: string | undefined): string | undefined {
    return this.rooms.find(({ id }) => id === room)?.name;
  }

  /** Returns an unused room name. The next number may be taken, because deleted rooms leave gaps. */
  freeName(): string {
    const names = this.rooms.map(({ name }) => name);
    let place = names.length + 1;
    while (names.includes(breakoutsText.name(place))) place += 1;
    return breakoutsText.name(place);
  }

  /** The default number of rooms, for groups of about four. */
  suggestedCount(): number {
    const attendees = [...this.meeting.everyone.values()].filter((member) => !canModerate(member));
    return Math.min(Math.max(Math.round(attendees.length / 4), 2), 50);
  }
}
