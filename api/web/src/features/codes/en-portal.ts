// The texts for the owner of a personal room.
import { translated } from '../../text/translation';

export const personalRoomText = translated('personalRoom', {
  title: 'Your personal room',
  description: 'The link is always the same. Visitors wait until you let them in.',
  open: 'Open room',
  enter: 'Go to room',
  copy: 'Copy link',
  renew: 'Change link',
  renewQuestion: 'The current link and code will stop working. Change them?',
});
