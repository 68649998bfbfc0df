// Finds the people and meetings that an administrator can choose from.
import { type Api, TenantMeetings, type TenantUser, Users } from '@plenary/client';

import { dateTime } from '../../text/time';

export interface Choice {
  id: string;
  name: string;
  /** Tells apart choices with the same name. */
  detail: string;
}

export const MAX_CHOICES = 6;

export function choiceOf({ user_id: id, name, email }: TenantUser): Choice {
  return { id, name: name || (email ?? id), detail: email ?? '' };
}

export async function findPeople(api: Api, text: string, isOffered?: (user: TenantUser) => boolean): Promise<Choice[]> {
  const { users } = await new Users(api).list(text);
  return (isOffered ? users.filter(isOffered) : users).slice(0, MAX_CHOICES).map(choiceOf);
}

export async function findMeetings(api: Api, text: string): Promise<Choice[]> {
  const { items } = await new TenantMeetings(api).list({ q: text, limit: MAX_CHOICES });
  return items.map(({ id, meeting_name: name, meeting_start_time: start }) => ({ id, name, detail: dateTime(start) }));
}
