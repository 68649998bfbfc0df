// Finds out whether the server sends a file. A media element's error says nothing about the response.

export type Availability = 'available' | 'failed' | { retryAfterMs: number };

/** Requests the whole file, as an element does, because the server refuses long downloads before short ones. */
export async function probe(url: string): Promise<Availability> {
  try {
    const response = await fetch(url, { cache: 'no-store' });
    if (response.ok) {
      await response.body?.cancel();
      return 'available';
    }
    const { code } = (await response.json()) as { code?: string };
    return code === 'NODE_FULL' ? { retryAfterMs: Number(response.headers.get('retry-after') ?? 5) * 1000 } : 'failed';
  } catch {
    return 'failed';
  }
}
