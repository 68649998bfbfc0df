// English texts for the participant list and returning participants.
import { list, number } from '../../text/english';
import { translated } from '../../text/translation';

/** The list of people. */
export const peopleText = translated('people', {
  title: 'People',
  search: 'Search by name',
  more: 'Show more',
  nobodyFound: 'No matching participants.',
  /** Shown below a truncated list. */
  moreFound: (people: number) => `and ${number(people)} more. Search by name to find them.`,
  /** Distinguishes people with the same name. */
  numbered: (name: string, place: number) => `${name} (${number(place)})`,
  actingHost: 'Acting host',
  reconnecting: 'Reconnecting…',
  details: (details: readonly string[]) => list(details),
  muted: 'Microphone off',
  unmuted: 'Microphone on',
  cameraOn: 'Camera on',
  cameraOff: 'Camera off',
  sharesScreen: 'Sharing screen',
  handRaised: 'Hand raised',
  blocked: (people: number) => `Blocked (${number(people)})`,
  unblock: 'Unblock',
  unblockOf: (name: string) => `Unblock ${name}`,
  someone: 'Someone',
  roles: { host: 'Host', co_host: 'Co-host', presenter: 'Presenter' } as Partial<Record<string, string>>,
});

export const awayText = translated('away', {
  leave: 'Be right back',
  back: "I'm back",
  /** Announced by screen readers. */
  announcement: (names: string[]) => `${list(names)} will be right back`,
});

/** Texts for a browser from which someone has joined the meeting before. */
export const returningText = translated('returning', {
  title: 'Joined this meeting before?',
  hint: 'Someone joined this meeting from this browser. If that was you, continue as the same person to keep your role, votes, messages and recordings.',
  continueAs: (name: string) => `Continue as ${name}`,
  joinAsOther: 'Join as someone else',
  other: "I'm someone else",
  withAccount: 'Use your account',
  forget: (name: string) => `Forget ${name} in this browser`,
  forgetMe: 'Forget me in this browser',
  forgetQuestion:
    "Unless this person has an account, they'll permanently lose their role in this meeting and access to its recordings.",
  forgetConfirm: 'Forget',
});
