// Webinars: meetings whose attendees don't see each other, unless they are on stage. Pure.
import type { MeetingSettings, Member } from '../../protocol/messages';

export function isWebinar(settings: MeetingSettings): boolean {
  return settings.denied.includes('see_attendees');
}

/** Whether a webinar's attendees see a participant. An invitation alone reveals nobody. */
export function isOnStage(member: Member): boolean {
  return (
    member.role !== 'attendee' ||
    member.stage === 'accepted' ||
    member.spotlighted_at !== undefined ||
    member.tracks.some((track) => track.muted !== true)
  );
}
