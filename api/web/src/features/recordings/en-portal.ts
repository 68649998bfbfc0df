// English texts for sharing recordings.
import { number, plural } from '../../text/english';
import { translated } from '../../text/translation';

export const sharesText = translated('shares', {
  share: 'Share',
  shared: 'Shared',
  title: 'Share recording',
  intro: 'People who were there can play this recording. Guests who left early need a link.',
  who: 'Who else can play it',
  audiences: {
    invitees: {
      name: 'Invitees',
      hint: 'Everyone who is invited to the meeting, even if they were absent. Those without an account are asked for the link from their invitation email.',
    },
    organisation: { name: 'Your organisation', hint: 'Everyone who signs in to your organisation. Not guests.' },
    anyone: { name: 'Anyone with the link', hint: 'No sign-in is needed, and the link can be passed on.' },
  },
  content: 'They can play and download the recording and its transcript. They get no chat, polls or attendance.',
  noEmail: 'Sharing sends no email. Copy the link, and send it yourself.',
  expiry: 'Access ends',
  inDays: (days: number) => plural(days, { one: `In ${number(days)} day`, other: `In ${number(days)} days` }),
  never: 'Never',
  save: 'Save changes',
  newLink: 'The current public link will stop working.',
  state: (audience: string, until: string | undefined) =>
    until === undefined ? `Shared: ${audience}` : `Shared: ${audience}, until ${until}`,
  link: 'Link to the recording',
  copy: 'Copy link',
  stop: 'Stop sharing',
  stopped: 'The recording is no longer shared.',
  tooOld: "This recording can't be shared, because it was made before participants were told that hosts can do so.",

  recap: 'Meeting recap',
  sharedWithYou: 'Shared with you',
  noRecordings: 'No recordings are available',
  unavailable: "This recording isn't available",
  unavailableHint: "It was deleted, its link has expired or was withdrawn, or it isn't shared with you. Ask the host.",
  invitation: {
    label: 'Invited by email? Paste the link from that email',
    submit: 'Continue',
    invalid: "This isn't the personal link from an invitation. Copy the whole link from the email.",
  },
});
