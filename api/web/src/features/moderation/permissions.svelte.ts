// The local participant's permissions, which follow from their role and the meeting's settings.
import {
  canModerate,
  hasRight,
  OPEN_SETTINGS,
  type Api,
  type Meeting,
  type MeetingSettings,
  type Member,
} from '@plenary/client';

import type { Notices } from '../../ui/notices.svelte';
import type { Roster } from '../participants/roster.svelte';
import { denialOf, type Ability } from './denials';
import { permissionsText } from './en';

export class Permissions {
  settings = $state.raw<MeetingSettings>(OPEN_SETTINGS);
  /** The role that the user has beyond this occurrence. For an acting host, it can be lower than the current role. */
  assignedRole = $state('attendee');
  /** Whether the user is a host or co-host in their own right, which an acting host need not be. */
  readonly isRegularHost = $derived(['host', 'co_host'].includes(this.assignedRole));
  /** Whether the meeting and the policy let the user record, if they are a host. */
  readonly mayRecord = $derived(
    !this.settings.disabled.includes('recording') && hasRight(this.settings.policy, 'record'),
  );
  /** Whether the user may go live. Acting hosts may not, and guests only if a policy says so. */
  readonly mayStream = $derived.by(
    () => this.isRegularHost && hasRight(this.settings.policy, 'stream', this.roster.self),
  );
  /** Whether the user may end the meeting for everyone. An attendee who is acting host may, once promoted to host. */
  readonly mayEnd = $derived.by(
    () => canModerate(this.roster.self) && (this.isRegularHost || this.roster.self?.acting_host !== true),
  );
  /** When this occurrence began, as a `Date.now()` timestamp. It is loaded only for an acting host. */
  #startedAt = $state(Infinity);
  /** The user's state for which `assignedRole` was determined. */
  #checked: Member | undefined;

  constructor(
    meeting: Meeting,
    private readonly roster: Roster,
    private readonly notices: Notices,
    private readonly api: Pick<Api, 'isSignedIn'>,
  ) {
    meeting.on('settings', (settings) => (this.settings = settings));
    meeting.on('participants', () => void this.#checkRole(meeting));
  }

  /** Asks the server after each change of role, because the roster shows an acting host as a host after a while. */
  async #checkRole(meeting: Meeting): Promise<void> {
    const { me, hostControls } = meeting;
    const before = this.#checked;
    if (me === undefined || (me.role === before?.role && me.acting_host === before.acting_host)) return;
    this.#checked = me;
    const isActing = me.acting_host === true || (before?.acting_host === true && canModerate(me));
    if (!isActing) this.assignedRole = me.role;
    // Only people with an account become acting hosts.
    if (!canModerate(me) || me.guest === true) return;
    // A guest who has created the meeting continues with a room token, which the server refuses here.
    const role = this.api.isSignedIn ? await hostControls.assignedRole().catch(() => undefined) : undefined;
    if (role !== undefined && this.#checked === me) this.assignedRole = role;
    if (this.isRegularHost) return;
    const details = await meeting.rest('GET', '').catch(() => undefined);
    if (typeof details?.['started_at'] === 'string') this.#startedAt = Date.parse(details['started_at']);
  }

  /** Whether the user may change or delete what someone else contributed at this RFC 3339 time. */
  moderates(contributedAt: string): boolean {
    return canModerate(this.roster.self) && (this.isRegularHost || Date.parse(contributedAt) >= this.#startedAt);
  }

  /** The reason why an action is not allowed now, or undefined if it is allowed. */
  denial(ability: Ability): string | undefined {
    return denialOf(ability, this.settings, this.roster.self);
  }

  /** Returns whether an action is allowed now. If it is not, shows a notice with the reason. */
  allows(ability: Ability): boolean {
    const reason = this.denial(ability);
    if (reason !== undefined) this.notices.show({ key: 'denied', title: permissionsText.notPossible, text: reason });
    return reason === undefined;
  }
}
