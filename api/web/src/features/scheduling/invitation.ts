// A meeting as text to paste into a message, and as links that add it to a web calendar.
import type { Occurrence, PlannedMeeting } from '@plenary/client';

import { keyIn } from '../../storage/secrets';
import { zoneName } from '../../portal/zones';
import { range, zone } from '../../text/time';
import { encryptionText } from '../encryption/en';
import { dialInText } from '../telephone/dial-in';
import { schedulingText as words } from './en-portal';
import { startOf } from './form';
import { compact } from './repeat';
import { describeRule } from './rule-words';

/** The duration that calendars show for a meeting without a planned end. */
const HOUR_MS = 3600 * 1000;

/** The rule of a series in words. It names the series' time zone if the reader has another, as weekdays may differ. */
export function repetition(meeting: PlannedMeeting): string | undefined {
  if (meeting.recurrence === null) return undefined;
  const { rrule, timezone } = meeting.recurrence;
  const rule = describeRule(rrule, startOf(meeting, zone()));
  return timezone === zone() ? rule : words.inZone(rule, zoneName(timezone));
}

interface Invitation {
  meeting: PlannedMeeting;
  next: Occurrence | undefined;
  organizer: string;
  link: string;
  /** The password, which is known only right after it was set. */
  password: string | undefined;
}

export function invitationText({ meeting, next, organizer, link, password }: Invitation): string {
  const { invitation } = words;
  const when = next && words.inZone(range(next.start_time, next.end_time), zoneName(zone()));
  const unknownPassword = meeting.has_password && !link.includes('#invitation=') && invitation.askForPassword;
  const hasKey = keyIn(link) !== undefined;
  return [
    [invitation.from(organizer)],
    [meeting.meeting_name, when, repetition(meeting), meeting.meeting_location],
    [meeting.meeting_description],
    [
      invitation.join(link),
      // The code can't replace a link with a key.
      !hasKey && meeting.code && invitation.code(meeting.code),
      !hasKey && meeting.e2ee && encryptionText.planned.sentSeparately,
      password === undefined ? unknownPassword : invitation.password(password),
    ],
    [meeting.telephone && dialInText(meeting.telephone)],
  ]
    .map((lines) => lines.filter(Boolean).join('\n'))
    .filter(Boolean)
    .join('\n\n');
}

export interface CalendarLink {
  service: 'google' | 'outlook' | 'outlookCom';
  url: string;
  /** The link adds only the next occurrence of a series. */
  isPartial: boolean;
}

/** Outlook's links can't carry a rule, and Google's can't carry exceptions. */
export function calendarLinks(meeting: PlannedMeeting, next: Occurrence, link: string): CalendarLink[] {
  const { meeting_name: title, recurrence } = meeting;
  const [start, end] = [next.start_time, next.end_time ?? new Date(Date.parse(next.start_time) + HOUR_MS).toJSON()];
  // Servers refuse long URLs.
  const description = meeting.meeting_description.slice(0, 500);
  const separately = meeting.e2ee && encryptionText.planned.sentSeparately;
  const dialIn = meeting.telephone && dialInText(meeting.telephone);
  const details = [words.invitation.join(link), separately, dialIn, description].filter(Boolean).join('\n\n');
  const location = meeting.meeting_location || link;
  const hasExceptions = [recurrence?.except ?? [], recurrence?.also ?? []].flat().some((at) => at >= start);
  // `COUNT` would start again with the next occurrence.
  const keepsCount =
    recurrence?.rrule.includes('COUNT=') !== true || Date.parse(meeting.meeting_start_time) > Date.now();
  const series = recurrence !== null && !hasExceptions && keepsCount ? recurrence : undefined;
  const google = new URLSearchParams({
    action: 'TEMPLATE',
    text: title,
    dates: `${compact(start)}/${compact(end)}`,
    details,
    location,
    ...(series && { recur: `RRULE:${series.rrule}`, ctz: series.timezone }),
  });
  // Outlook shows a plus sign as it is, so spaces are percent-encoded.
  const outlook = new URLSearchParams({
    rru: 'addevent',
    subject: title,
    startdt: start,
    enddt: end,
    body: details,
    location,
  })
    .toString()
    .replaceAll('+', '%20');
  const isPartial = recurrence !== null;
  return [
    {
      service: 'google',
      url: `https://calendar.google.com/calendar/render?${google.toString()}`,
      isPartial: isPartial && !series,
    },
    { service: 'outlook', url: `https://outlook.office.com/calendar/0/deeplink/compose?${outlook}`, isPartial },
    { service: 'outlookCom', url: `https://outlook.live.com/calendar/0/deeplink/compose?${outlook}`, isPartial },
  ];
}
