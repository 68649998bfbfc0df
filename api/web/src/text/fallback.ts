// Falls back to English. The watch page uses this without `translation.ts`, which would add all texts to its build.

export type Texts = Partial<Record<string, unknown>>;

/** Takes each text from `own`, or from `english` if it has not been translated yet. */
export function withFallback<English>(own: unknown, english: English): English {
  if (own === undefined) return english;
  if (typeof english !== 'object' || Array.isArray(english)) return own as English;
  const entries = Object.entries(english as Texts).map(([key, one]) => [key, withFallback((own as Texts)[key], one)]);
  return Object.fromEntries(entries) as English;
}

export function firstAvailable(preferred: readonly string[], available: readonly string[]): string {
  for (const tag of preferred) {
    const found = [tag, tag.split('-')[0]].find((one) => one !== undefined && available.includes(one));
    if (found !== undefined) return found;
  }
  return 'en';
}
