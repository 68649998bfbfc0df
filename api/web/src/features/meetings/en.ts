// English texts for the invitation link that bypasses the password. They are loaded only for meetings that have one.
import { translated } from '../../text/translation';

export const passwordLinkText = translated('passwordLink', {
  needed: "People who aren't invited also need the meeting password.",
  hint: 'A link with the password lets them in without it. The waiting room still applies.',
  copy: 'Copy link with password',
  revoke: 'Revoke link',
  revokeQuestion: 'People who open a link that you shared before will have to enter the password.',
  revoked: 'The link was revoked. Copy the new one to invite people.',
});
