// The reactive state of moderation. Hosts get the waiting room and block list; participants get hosts' decisions.
import {
  hasRight,
  type HostControls,
  type Meeting,
  type Notifications,
  type RoleName,
  type SourceName,
  type WaitingPerson,
  type WaitingRoomMessage,
} from '@plenary/client';
import { SvelteSet } from 'svelte/reactivity';

import { loadPrefs, savePrefs } from '../../storage/prefs';
import { playKnock } from './knock';
import { Knocks } from './knocks';
import { Seats } from './seats.svelte';

export class Moderation {
  /** People in the waiting room, longest waiting first; empty unless the user is a host. */
  waitingRoom = $state.raw<readonly WaitingPerson[]>([]);
  /** The number of waiting people beyond the list. */
  moreWaiting = $state(0);
  /** A host's message to the waiting room. */
  message = $state.raw<WaitingRoomMessage | undefined>();
  /** People who can't join because a host has blocked them. */
  blocked = $state.raw<readonly WaitingPerson[]>([]);
  /** Play a sound when someone enters the waiting room. */
  sound = $state(loadPrefs().knockSound);
  /** A host muted this local source, or asks the user to unmute it. */
  muteRequest = $state.raw<{ source: SourceName; muted: boolean } | undefined>();
  /** A host paused the meeting. */
  paused = $state(false);
  /** The ids of the participants whose role the user has changed. */
  readonly appointed = new SvelteSet<string>();
  #admitsGuests = $state(true);
  readonly #knocks = new Knocks(() => this.sound && playKnock());

  readonly hostControls: HostControls;
  readonly seats: Seats;

  constructor(private readonly meeting: Meeting) {
    this.hostControls = meeting.hostControls;
    this.seats = new Seats(meeting);
    meeting.on('joined', () => this.#reset());
    meeting.on('mute', ({ source, muted }) => {
      // The user has no switch of its own for the sound of a screen: it follows the microphone.
      this.muteRequest = { source: source === 'screen_audio' ? 'microphone' : source, muted };
    });
    meeting.on('waiting_room', (push) => this.#waitingRoomChanged(push));
    meeting.on('settings', ({ policy }) => (this.#admitsGuests = hasRight(policy, 'admit_guests')));
    meeting.on('blocked', ({ people }) => (this.blocked = people));
    meeting.on('meeting', ({ state }) => (this.paused = state === 'paused'));
  }

  /** The number of people in the waiting room. */
  get waiting(): number {
    return this.waitingRoom.length + this.moreWaiting;
  }

  get isEncrypted(): boolean {
    return this.meeting.encryption !== undefined;
  }

  /** Those who wait, and whom the policy lets the user admit. */
  get admissible(): readonly WaitingPerson[] {
    return this.waitingRoom.filter((person) => this.mayAdmit(person));
  }

  /** The number of people whom `admitAll` admits. */
  get admissibleCount(): number {
    return this.#admitsGuests ? this.waiting : this.admissible.length;
  }

  mayAdmit({ unverified }: WaitingPerson): boolean {
    return this.#admitsGuests || unverified !== true;
  }

  /** Clears the state when a new session starts, since the server resends it. */
  #reset(): void {
    [this.waitingRoom, this.moreWaiting, this.message, this.blocked] = [[], 0, undefined, []];
    this.paused = false;
  }

  async startMeeting(): Promise<void> {
    await this.meeting.rest('POST', 'start?keep_scheduled=true');
  }

  /** Admits the listed people by id, to exclude last-moment arrivals. If the list is truncated, admits everyone. */
  async admitAll(): Promise<void> {
    const { admissible } = this;
    await this.hostControls.admit(
      this.admissibleCount > admissible.length ? undefined : admissible.map(({ id }) => id),
    );
  }

  async setRole(participant: string, role: RoleName): Promise<void> {
    await this.hostControls.setRole(participant, role);
    this.appointed.add(participant);
  }

  setSound(on: boolean): void {
    this.sound = on;
    savePrefs({ knockSound: on });
    if (on) playKnock();
  }

  #waitingRoomChanged({ people, more = 0, message }: Notifications['waiting_room']): void {
    [this.waitingRoom, this.moreWaiting, this.message] = [people, more, message];
    this.#knocks.update(people, more);
  }
}
