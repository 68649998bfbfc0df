// Filters and sorts the participant list.
import { raisedHands, type Member, type Participants } from '@plenary/client';

import { hasWords, wordsOf } from '../../search/words';
import { language } from '../../text';

const byName = new Intl.Collator(language, { sensitivity: 'base', numeric: true });
/** The roles that come before all others. */
const FIRST_ROLES = ['host', 'co_host'];

/** Returns a participant's display name. */
type NameOf = (member: Member) => string;

export interface People {
  /** The participants with a raised hand, in the order they raised it. */
  hands: Member[];
  /** All participants: hosts first, then by name. */
  all: Member[];
}

/** The people whose names contain all words of `search`. */
export function peopleOf(
  participants: Participants,
  nameOf: NameOf,
  search = '',
  hands = raisedHands(participants),
): People {
  return {
    hands: hands.filter(finder(nameOf, search)),
    all: findPeople([...participants.values()], nameOf, search),
  };
}

/** The people whose names contain all words of `search`: hosts first, then by name. */
export function findPeople(people: readonly Member[], nameOf: NameOf, search: string): Member[] {
  const rank = ({ role }: Member): number =>
    FIRST_ROLES.includes(role) ? FIRST_ROLES.indexOf(role) : FIRST_ROLES.length;
  const named = people.filter(finder(nameOf, search)).map((member) => ({ member, name: nameOf(member) }));
  const places = placesOf(named.map(({ name }) => name));
  // Compute the keys first, since a thousand people take ten thousand comparisons.
  const found = named.map(({ member, name }) => ({ member, rank: rank(member), place: places.get(name) ?? 0 }));
  found.sort(
    (one, other) => one.rank - other.rank || one.place - other.place || (one.member.id < other.member.id ? -1 : 1),
  );
  return found.map(({ member }) => member);
}

let knownPlaces = new Map<string, number>();

/** The alphabetical place of each name. Collation is slow, and most changes of the roster bring no new name. */
function placesOf(names: string[]): ReadonlyMap<string, number> {
  if (names.some((name) => !knownPlaces.has(name)))
    knownPlaces = new Map(names.sort(byName.compare).map((name, place) => [name, place]));
  return knownPlaces;
}

function finder(nameOf: NameOf, search: string): (member: Member) => boolean {
  const words = wordsOf(search);
  return (member) => search === '' || hasWords(nameOf(member), words);
}
