// English texts for the audit trail.
import { number } from '../../text/english';
import { translated } from '../../text/translation';

/** The exports of a feature's `en-audit.ts`. */
export interface AuditLabels {
  /** Keyed by the prefix of their actions. */
  groups: Record<string, string>;
  /** Keyed by the server's name of the action. */
  actions: Record<string, string>;
}

export const auditText = translated('audit', {
  title: 'Audit trail',
  intro: 'Who changed what, when and from which IP address. Reading and refused requests are not recorded.',
  none: 'Nothing has been recorded yet',
  noMatch: 'No entry matches',
  noMatchHint: 'Remove a filter, or choose other dates.',
  reset: 'Clear filters',
  time: 'Time',
  person: 'Person',
  anyone: 'Anyone: type to search',
  chosenPerson: 'One person',
  erased: 'Erased person',
  guest: (name: string) => `${name} (guest)`,
  withoutAccount: 'No account',
  address: (address: string) => `from ${address}`,
  meeting: 'Meeting',
  anyMeeting: 'Any: type to search',
  chosenMeeting: 'One meeting',
  deletedMeeting: 'Deleted meeting',
  only: (name: string) => `Show only entries of ${name}`,
  recipient: (name: string) => `To: ${name}`,
  participants: (count: number) => `${number(count)} participants`,
  action: 'Action',
  anyAction: 'Any action',
  allOf: (group: string) => `${group}: all actions`,
});
