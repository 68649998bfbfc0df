// The texts for joining by code, and for visitors of a personal room.
import { translated } from '../../text/translation';

export const codesText = translated('codes', {
  field: 'Meeting code or link',
  example: 'abc-defg-hij',
  join: 'Join',
  malformed: "That's not a code or a meeting link. A code has ten letters, such as abc-defg-hij.",
  unknown: "We can't find a meeting with this code.",
  unknownHint: 'Check the code, or ask the host for the link.',
  notOpened: "The meeting couldn't be opened",
  tryAgain: 'Try again',
  room: (owner: string | null) => (owner === null ? 'Personal room' : `${owner}’s room`),
  waiting: (owner: string | null) =>
    `Waiting for ${owner ?? 'the host'} to open the room. Keep this page open. When the room opens, you can check your camera and microphone, and then join.`,
  ownerSignIn: 'Is this your room? Sign in',
});
