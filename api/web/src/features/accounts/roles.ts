// The user types of a tenant, which the pages call roles.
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
