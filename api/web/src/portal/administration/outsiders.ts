// A search also finds people who are no users of the organisation, so that their data can be exported and erased.
import type { TenantUser } from '@plenary/client';

export function isOutsider({ sign_in: method }: TenantUser): boolean {
  return method === 'application' || method === 'guest';
}
