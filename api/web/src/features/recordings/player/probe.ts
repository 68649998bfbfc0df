// Finds out whether the server sends a file. A media element's error says nothing about the response.

export type Availability = 'available' | 'failed' | { retryAfterMs: number };

/** With pauses that grow by a second, these attempts outlast the loss of a node or a phone's change of network. */
const ATTEMPTS = 5;

/** Like `fetch`, but tries again after a fault of the network or the server. */
export async function fetchPatiently(url: string, init?: RequestInit): Promise<Response> {
  for (let attempt = 1; attempt < ATTEMPTS; attempt++) {
    const response = await fetch(url, init).catch(() => undefined);
    if (response && (response.status < 500 || availabilityOf(response) !== 'failed')) return response;
    await backOff({ retryAfterMs: attempt * 1000 });
  }
  return fetch(url, init);
}

/** Requests the whole file, as an element does, because the server refuses long downloads before short ones. */
export async function probe(url: string): Promise<Availability> {
  try {
    const response = await fetchPatiently(url, { cache: 'no-store' });
    await response.body?.cancel();
    return availabilityOf(response);
  } catch {
    return 'failed';
  }
}

export function availabilityOf({ ok, status, headers }: Response): Availability {
  if (ok) return 'available';
  const seconds = Number(headers.get('retry-after'));
  return (status === 503 || status === 429) && seconds > 0 ? { retryAfterMs: seconds * 1000 } : 'failed';
}

/** Waits for as long as the server has said, and spreads the viewers who were refused together. */
export function backOff({ retryAfterMs }: { retryAfterMs: number }): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, retryAfterMs * (1 + Math.random())));
}
