// Reads the files under the watch link.

const REQUEST_TIMEOUT_MS = 4000;

/** Some CDNs tell browsers to keep every response for hours. */
export const UNCACHED = { cache: 'no-store' } as const;

/** The URL of a file of this page's stream. */
export function urlOf(file: string): string {
  return new URL(file, location.origin + location.pathname.replace(/\/*$/u, '/')).href;
}

/** Returns `missing` for a file that doesn't exist, and undefined after any other failure. */
export async function read<Content>(file: string, missing: Content): Promise<Content | undefined> {
  try {
    const signal = AbortSignal.timeout(REQUEST_TIMEOUT_MS);
    const response = await fetch(urlOf(file), { ...UNCACHED, credentials: 'omit', signal });
    if (response.status === 404) return missing;
    return response.ok ? ((await response.json()) as Content) : undefined;
  } catch {
    return undefined;
  }
}
