// The user types of a tenant, which the pages call roles.
import { readPolicy, type Api } from '@plenary/client';

import { usersText } from './en-portal';

export const ADMIN = 'admin';

export function roleName(userType: string | null): string {
  const { admin, none } = usersText.role;
  if (userType === null) return none;
  return userType === ADMIN ? admin : userType.charAt(0).toUpperCase() + userType.slice(1);
}

/** The types that the tenant has defined, as far as these people show. */
export function ownTypes(people: readonly { user_type: string | null }[]): string[] {
  return [...new Set(people.flatMap(({ user_type: type }) => (type === null || type === ADMIN ? [] : [type])))].sort();
}

/** The roles in a policy that no user can be given. */
const NOT_FOR_USERS = [ADMIN, 'application', 'guest'];

/** The types that the tenant's policy lists, or that its users have. Without them, any type can still be typed in. */
export async function tenantTypes(api: Api): Promise<{ user_type: string }[]> {
  const details = await readPolicy(api).catch(() => undefined);
  const roles = [...(details?.policy.roles ?? []), ...(details?.known_roles ?? [])];
  return roles.flatMap(({ role }) => (NOT_FOR_USERS.includes(role) ? [] : [{ user_type: role }]));
}
