// The reactive state of a webinar, whose attendees see only the people on stage.
import { isOnStage, isWebinar, type Meeting, type Member, type Participants } from '@plenary/client';
import { SvelteMap } from 'svelte/reactivity';

import type { Permissions } from '../moderation/permissions.svelte';
import type { Roster } from '../participants/roster.svelte';

export class WebinarState {
  readonly isWebinar = $derived.by(() => isWebinar(this.permissions.settings));
  readonly isBackstage = $derived.by(() => this.permissions.settings.backstage === true);
  readonly isAttendee = $derived.by(() => this.isWebinar && (this.roster.self?.role ?? 'attendee') === 'attendee');
  /** Whether the user's room is divided into a stage and an audience. In a breakout room, all see each other. */
  readonly hasStage = $derived.by(() => this.isWebinar && this.roster.self?.breakout_room === undefined);
  /** The participants who have a tile. */
  readonly staged: Participants = $derived.by(() => {
    const { participants } = this.roster;
    // eslint-disable-next-line svelte/prefer-svelte-reactivity -- It is never changed.
    return this.hasStage ? new Map([...participants].filter(([, member]) => isOnStage(member))) : participants;
  });
  /** The attendees whom the user has invited and who have not answered, and whether the roster has shown that yet. */
  readonly invitees = new SvelteMap<string, boolean>();

  constructor(
    readonly meeting: Meeting,
    private readonly roster: Roster,
    private readonly permissions: Permissions,
  ) {}

  isInAudience(member: Member): boolean {
    return this.hasStage && !isOnStage(member);
  }

  async invite(id: string): Promise<void> {
    this.invitees.set(id, false);
    await this.meeting.hostControls.inviteToStage(id);
  }

  /** Withdraws an invitation, or moves someone from the stage to the audience. */
  async remove(id: string): Promise<void> {
    this.invitees.delete(id);
    await this.meeting.hostControls.removeFromStage(id);
  }
}
