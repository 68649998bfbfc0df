// The participants of a call, and the names under which they are shown.
import {
  firstDeviceOf,
  participantsOf,
  raisedHands,
  type Meeting,
  type Member,
  type Participants,
  type WeakConnections,
} from '@plenary/client';

import { text } from '../../text';
import { peopleText } from './en';
import { markedName } from './guests';
import { DistinctNames, type Named } from './names';
import { RosterDemand } from './roster-demand';

const NONE_WEAK: WeakConnections = new Map();
/** A change that is older than this when it arrives is no news. */
const RECENT_MS = 5_000;

export class Roster {
  /** The local participant's id. */
  selfId = $state<string | undefined>();
  /** The participants in the same room. In a large meeting, only those that `demand` asks for. */
  participants = $state.raw(participantsOf([]));
  readonly self = $derived(this.participants.get(this.selfId ?? ''));
  /** The participants with a raised hand, in the order they raised it. */
  readonly hands = $derived(raisedHands(this.participants));
  /** Their positions in that queue, starting at 1, by id. */
  // eslint-disable-next-line svelte/prefer-svelte-reactivity -- It is never changed.
  readonly handPlaces: ReadonlyMap<string, number> = $derived(new Map(this.hands.map(({ id }, at) => [id, at + 1])));
  /** The number of participants, including those who are left out. */
  count = $state(0);
  isPartial = $state(false);
  readonly demand: RosterDemand;
  heard = $state.raw<string[]>([]);
  /** The ids of those who type real-time text now. */
  typists = $state.raw<readonly string[]>([]);
  /** The ids of the active speakers, loudest first, and then of the typists. */
  readonly speakers = $derived([...this.heard, ...this.typists.filter((id) => !this.heard.includes(id))]);
  weakConnections = $state.raw(NONE_WEAK);
  /** The number of viewers, who are not participants. */
  audience = $state(0);
  /** The participants before the last change, if some were left out. */
  #earlierPart: Participants | undefined;
  /** How far the node's clock is ahead of ours. */
  #clockOffsetMs = 0;
  readonly #names = new DistinctNames();
  readonly #numbers = $derived.by(() => this.#names.numbersFor(this.allNames()));

  /** `allNames` lists every name that the page can show; duplicates among them get a number. */
  constructor(
    meeting: Meeting,
    private readonly allNames: () => Named[],
  ) {
    this.demand = new RosterDemand(meeting);
    meeting.on('joined', ({ participant, time }) => {
      this.#clockOffsetMs = time === undefined ? 0 : Date.parse(time) - Date.now();
      this.selfId = participant;
      this.heard = [];
      this.audience = 0;
    });
    meeting.on('participants', (participants) => {
      this.#earlierPart = this.isPartial ? this.participants : undefined;
      this.participants = participants;
      this.count = meeting.participantCount;
      this.isPartial = meeting.isRosterPartial;
    });
    meeting.on('speakers', ({ speakers }) => (this.heard = speakers));
    meeting.on('weakConnections', (weak) => (this.weakConnections = weak));
    meeting.on('audience', ({ size }) => (this.audience = size));
  }

  /** Whether to announce a change. Someone who was left out until now may have made it long ago: `changedAt` tells. */
  isNews(id: string, changedAt = ''): boolean {
    return this.#earlierPart?.has(id) !== false || Date.now() + this.#clockOffsetMs - Date.parse(changedAt) < RECENT_MS;
  }

  /** A person's name for use in a text, which also says whether they are a guest or a caller. */
  nameOf(person: Named): string {
    return markedName(this.unmarkedNameOf(person), person.unverified, person.telephone);
  }

  /** The name of someone in the room. Those whom a partial roster leaves out get a placeholder. */
  nameById(id = ''): string | undefined {
    const member = this.participants.get(id);
    return member ? this.nameOf(member) : this.isPartial ? peopleText.someone : undefined;
  }

  /** A person's name, with a number if another person has the same name. Show a `GuestMark` beside it. */
  unmarkedNameOf(person: Named | Member): string {
    const { id, name } = person;
    if ('tracks' in person && firstDeviceOf(person) !== undefined) return text.tiles.secondDevice(name);
    const known = this.#numbers.get(id);
    // Add the number only to the current name: old messages carry the name that their sender had at the time.
    return known?.name === name ? peopleText.numbered(name, known.number) : name;
  }
}
