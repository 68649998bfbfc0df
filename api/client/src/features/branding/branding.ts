// The name, logo, colour and legal links of a tenant. Every request throws an `ApiError` when the server refuses.
import type { Api } from '../../rest/api';
import type { Branding, LegalLink } from '../../rest/generated';

/** The maximum size of a logo in bytes. */
export const LOGO_BYTES_MAX = 24 * 1024;

/** Selects a tenant, directly or by one of its meetings. */
export type BrandingOwner = { meeting_id: string } | { campus_id: string };

/** Absent fields keep their values. `null` restores the product's own name, colour or logo. */
export interface BrandingChange {
  name?: string | null;
  colour?: string | null;
  /** An image file as a `data:` URL. */
  logo?: string | null;
  links?: LegalLink[];
}

/** Reads a tenant's branding; by default that of the user, or of the default tenant. Needs no token. */
export async function readBranding(api: Api, owner?: BrandingOwner): Promise<Branding> {
  const query = owner === undefined ? '' : (`?${new URLSearchParams(owner).toString()}` as const);
  return api.request('GET', `api/branding${query}`);
}

/** Changes the branding of the user's tenant. For administrators only. */
export async function changeBranding(api: Api, change: BrandingChange): Promise<Branding> {
  return api.request('PATCH', 'api/branding', change);
}
