// The breakout rooms of a meeting: smaller groups that neither see nor hear each other.
import type { PlenaryError } from '../../errors';
import { Emitter } from '../../events';
import type { Meeting } from '../../meeting';
import type { BreakoutRoomInfo, BreakoutRooms, Member } from '../../protocol/messages';
import type { TableOptions } from '../../tables';
import { canModerate } from '../moderation/hosts';
import type { BreakoutPermissions, PlannedGroup } from '../../rest/generated';

export interface BreakoutEvents {
  /** The rooms or their members have changed. */
  changed: Breakouts;
  /** We have moved to another room; undefined means the main room. */
  moved: BreakoutRoomInfo | undefined;
}

/** Participants' options in breakout rooms. Absent fields are left unchanged. */
export interface BreakoutSettings {
  /** People can enter every room, not only the one that they are assigned to. */
  participants_choose?: boolean;
  /** People can return to the main room while the breakout rooms are open. */
  participants_may_return?: boolean;
  /** Participants who join while the rooms are open go to the smallest room. */
  assign_latecomers?: boolean;
}

const NO_ROOMS: BreakoutRooms = { rooms: [] };

/** Keeps the breakout rooms of a meeting up to date. Create it before joining. Methods throw an `ApiError`. */
export class Breakouts extends Emitter<BreakoutEvents> {
  #info = NO_ROOMS;
  /** The node that we joined has not sent its rooms yet. */
  #isOutdated = false;
  /** The room of the last `moved` event. */
  #announced: string | undefined;
  /** How far the node's clock is ahead of ours, in milliseconds. */
  #ahead = 0;

  constructor(private readonly meeting: Meeting) {
    super();
    meeting.on('joined', ({ time }) => {
      this.#isOutdated = true;
      if (time !== undefined) this.#ahead = Date.parse(time) - Date.now();
    });
    meeting.on('breakout_rooms', (info) => this.#set(info));
    // The node sends its rooms before `settings`, and omits the message if there are no rooms.
    meeting.on('settings', () => {
      if (this.#isOutdated) this.#set(NO_ROOMS);
    });
    meeting.on('participants', () => this.#changed());
  }

  get rooms(): readonly BreakoutRoomInfo[] {
    return this.#info.rooms;
  }

  /** Whether the rooms are open. */
  get isOpen(): boolean {
    return this.#info.open === true;
  }

  /** When the rooms close, as a `Date.now()` timestamp; undefined without a time limit. */
  get closesAt(): number | undefined {
    const { closes_at: at } = this.#info;
    return at === undefined ? undefined : Date.parse(at) - this.#ahead;
  }

  get settings(): Required<BreakoutSettings> {
    const { participants_choose = false, participants_may_return = false, assign_latecomers = false } = this.#info;
    return { participants_choose, participants_may_return, assign_latecomers };
  }

  /** The room that we are in; undefined in the main room. */
  get current(): BreakoutRoomInfo | undefined {
    return this.#find(this.meeting.me?.breakout_room);
  }

  /** Our assigned room. */
  get assigned(): BreakoutRoomInfo | undefined {
    return this.#find(this.meeting.me?.assigned_room);
  }

  /** The participants asking for help, oldest request first. */
  get helpRequests(): Member[] {
    const since = ({ asked_for_help_at: at = '' }: Member): string => at;
    const asking = [...this.meeting.everyone.values()].filter((member) => member.asked_for_help_at !== undefined);
    return asking.sort((one, other) => (since(one) < since(other) ? -1 : 1));
  }

  /** The participants in a room; undefined is the main room. */
  peopleIn(room: string | undefined): Member[] {
    return [...this.meeting.everyone.values()].filter((member) => member.breakout_room === room);
  }

  /** The participants assigned to a room. While the rooms are open, some may be elsewhere. */
  assignedTo(room: string | undefined): Member[] {
    return [...this.meeting.everyone.values()].filter((member) => member.assigned_room === room);
  }

  /** Whether we may enter a room; undefined is the main room. */
  canEnter(room: string | undefined): boolean {
    const { me } = this.meeting;
    if (me === undefined || !this.isOpen || me.breakout_room === room) return false;
    if (canModerate(me)) return true;
    return room === undefined
      ? this.settings.participants_may_return
      : this.settings.participants_choose || me.assigned_room === room;
  }

  /** Enters a room, or returns to the main room, without reconnecting. */
  async enter(room?: string): Promise<void> {
    await this.meeting.rest('POST', 'breakout-rooms/enter', { room_id: room ?? null });
  }

  /** Asks the hosts for help in our room, or withdraws the request. The request ends when a host arrives. */
  async askForHelp(asks = true): Promise<void> {
    await this.meeting.rest(asks ? 'PUT' : 'DELETE', helpOf(this.meeting.participantId ?? ''));
  }

  /**
   * Creates rooms with these names, and enables breakout rooms in the meeting if necessary. This and the following
   * methods are for hosts only.
   */
  async create(names: readonly string[]): Promise<void> {
    // Enable breakout rooms without checking the setting, which not every caller can read.
    let denial: unknown;
    if (this.rooms.length === 0) {
      await this.meeting.rest('PATCH', '', { features: { breakout_rooms_enabled: true } }).catch((error: unknown) => {
        if ((error as Partial<PlenaryError>).code !== 'ACCESS_DENIED') throw error;
        denial = error;
      });
    }
    await this.meeting.rest('POST', 'breakout-rooms', { rooms: names }).catch((error: unknown) => {
      throw denial ?? error;
    });
  }

  async rename(room: string, name: string): Promise<void> {
    await this.meeting.rest('PATCH', pathOf(room), { name });
  }

  /** Deletes a room, or all rooms. Their participants return to the main room. */
  async delete(room?: string): Promise<void> {
    await this.meeting.rest('DELETE', room === undefined ? 'breakout-rooms' : pathOf(room));
  }

  /** Assigns people to a room, or unassigns them. If the rooms are open, the people move immediately. */
  async assign(people: readonly string[], room: string | undefined): Promise<void> {
    await this.meeting.rest('POST', 'breakout-rooms/assign', { participant_ids: people, room_id: room ?? null });
  }

  /** The groups that hosts have prepared, for all dates. */
  async planned(): Promise<PlannedGroup[]> {
    return ((await this.meeting.rest('GET', 'planned-groups')) as { groups: PlannedGroup[] }).groups;
  }

  /** Replaces the rooms, which must be closed, with the groups that were prepared for a date. */
  async usePlanned(date: string): Promise<void> {
    await this.meeting.rest('POST', 'planned-groups/use', { planned_for: date });
  }

  /** Sets what attendees may do in a breakout room, even if the main room denies it. */
  async permit(permissions: Partial<BreakoutPermissions>): Promise<void> {
    await this.meeting.rest('PATCH', '', { breakout_permissions: permissions });
  }

  /** Randomly assigns the unassigned participants, or reassigns `everyone`, so that the rooms are equal in size. */
  async distribute({ everyone = false } = {}): Promise<void> {
    await this.meeting.rest('POST', 'breakout-rooms/distribute', { everyone });
  }

  async change(settings: BreakoutSettings): Promise<void> {
    await this.meeting.rest('PATCH', 'breakout-rooms', settings);
  }

  /** Moves everyone into their assigned room. `seconds` sets a time limit. */
  async open(seconds?: number): Promise<void> {
    await this.meeting.rest('PATCH', 'breakout-rooms', { open: true, closes_in_seconds: seconds ?? null });
  }

  /** Returns everyone to the main room, immediately or after `seconds`. */
  async close(seconds = 0): Promise<void> {
    await this.meeting.rest('PATCH', 'breakout-rooms', seconds > 0 ? { closes_in_seconds: seconds } : { open: false });
  }

  /** Extends the time limit, if there is one. */
  async addTime(seconds: number): Promise<void> {
    if (this.closesAt === undefined) return;
    const left = Math.max(Math.round((this.closesAt - Date.now()) / 1000), 0);
    await this.close(left + seconds);
  }

  /** Dismisses a participant's request for help without entering their room. */
  async dismissHelp(participant: string): Promise<void> {
    await this.meeting.rest('DELETE', helpOf(participant));
  }

  /** Returns the rooms' attendance as a CSV file. */
  async export({ timezone = '', delimiter = 'comma' }: TableOptions = {}): Promise<Blob> {
    return this.meeting.download(
      `breakout-rooms/export?timezone=${encodeURIComponent(timezone)}&delimiter=${delimiter}`,
    );
  }

  /** Sends a chat message to all rooms. */
  async broadcast(text: string): Promise<void> {
    const message = (await this.meeting.encryption?.encryptText(text)) ?? text;
    await this.meeting.rest('POST', 'chat', { message, to_all_rooms: true });
  }

  #find(id: string | undefined): BreakoutRoomInfo | undefined {
    return this.rooms.find((room) => room.id === id);
  }

  #set(info: BreakoutRooms): void {
    this.#isOutdated = false;
    this.#info = info;
    this.#changed();
  }

  #changed(): void {
    this.emit('changed', this);
    const { me } = this.meeting;
    // A late joiner can be in a room before the list of rooms has arrived.
    if (me === undefined || me.breakout_room === this.#announced || me.breakout_room !== this.current?.id) return;
    this.#announced = me.breakout_room;
    this.emit('moved', this.current);
  }
}

function helpOf(participant: string): string {
  return `participants/${encodeURIComponent(participant)}/help`;
}

function pathOf(room: string): string {
  return `breakout-rooms/${encodeURIComponent(room)}`;
}
