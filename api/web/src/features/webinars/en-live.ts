// English texts for webinars. They are loaded on demand.
import { number } from '../../text/english';

export const webinarText = {
  privacy: 'Other attendees see your name only if you write, go on stage, or turn on your microphone or camera.',
  floor: {
    give: (name: string) => `Allow ${name} to talk`,
    takeFrom: (name: string) => `Stop allowing ${name} to talk`,
    take: 'Stop allowing to talk',
    has: 'Allowed to talk',
  },
  review: {
    approve: 'Approve',
    reviewed: 'A host reviews each question before others see it.',
    turnOnReview: 'Review questions first',
    turnOffReview: 'Show questions without review',
  },
  backstage: {
    notice: "You're backstage. Attendees can't see or hear you, and nothing is recorded.",
    goLive: 'Go live',
    keepDrawings: 'Keep drawings',
    isLive: "You're live",
    liveHint: 'Attendees can see and hear you now.',
  },
  empty: 'No one is on stage yet.',
  invited:
    'The host invites you on stage. Everyone will see your name, and you can turn on your microphone and camera.',
  accept: 'Go on stage',
  decline: 'Not now',
  onStage: "You're on stage.",
  turnOn: 'Turn on microphone',
  leave: 'Leave the stage',
  back: "You're back in the audience.",
  /** The hosts' actions on an attendee. */
  invite: 'Invite on stage',
  inviteOf: (name: string) => `Invite ${name} on stage`,
  withdraw: 'Withdraw invitation',
  sendBack: 'Move to audience',
  isInvited: 'Invited on stage',
  /** The roster doesn't say whether the attendee or another host has ended it. */
  invitationEnded: (name: string) => `The stage invitation for ${name} was declined or withdrawn.`,
  /** The sections of the list of people. */
  stage: 'On stage',
  attendees: (count: number) => `Attendees (${number(count)})`,
};
