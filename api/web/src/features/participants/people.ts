// Filters and sorts the participant list. Pure.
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
export function peopleOf(participants: Participants, nameOf: NameOf, search = ''): People {
  return {
    hands: raisedHands(participants).filter(finder(nameOf, search)),
    all: findPeople([...participants.values()], nameOf, search),
  };
}

/** The people whose names contain all words of `search`: hosts first, then by name. */
export function findPeople(people: readonly Member[], nameOf: NameOf, search: string): Member[] {
  const rank = ({ role }: Member): number =>
    FIRST_ROLES.includes(role) ? FIRST_ROLES.indexOf(role) : FIRST_ROLES.length;
  // Compute the keys first, since a thousand people take ten thousand comparisons.
  const found = people
    .filter(finder(nameOf, search))
    .map((member) => ({ member, rank: rank(member), name: nameOf(member) }));
  found.sort(
    (one, other) =>
      one.rank - other.rank || byName.compare(one.name, other.name) || (one.member.id < other.member.id ? -1 : 1),
  );
  return found.map(({ member }) => member);
}

function finder(nameOf: NameOf, search: string): (member: Member) => boolean {
  const words = wordsOf(search);
  return (member) => search === '' || hasWords(nameOf(member), words);
}
