// Starts workers also for pages that import the library from another origin.

/**
 * Returns a same-origin URL for a worker script, because browsers start workers only from the page's own origin. A
 * cross-origin script gets a wrapper that imports it.
 */
export function scriptOfPage(url: string): string {
  if (new URL(url, location.href).origin === location.origin) return url;
  return URL.createObjectURL(new Blob([`import ${JSON.stringify(url)};`], { type: 'text/javascript' }));
}
