// The addresses that links may have. Nodes refuse an edit with any other.

const MAX_BYTES = 2000;
const ALLOWED = /^(?:https?:\/\/|mailto:)[^\s\p{Cc}\p{Cs}]+$/u;
/** A web address in running text. Chinese and Japanese have no space before or after one. */
const IN_TEXT = /(?<![\w.@/])(?:https?:\/\/|www\.)[^\s<>"、。，（）「」]+/giu;

export function isAddress(value: unknown): value is string {
  return typeof value === 'string' && ALLOWED.test(value) && new TextEncoder().encode(value).length <= MAX_BYTES;
}

/** Completes what a user typed as a link's target, such as `example.org` or `ada@example.org`. */
export function parseAddress(input: string): string | undefined {
  let address = input.trim().replace(/^(?:https?|mailto):/iu, (scheme) => scheme.toLowerCase());
  if (/^[^:/@]+@[^:/@]+$/u.test(address)) address = `mailto:${address}`;
  else if (/^[^:/.]+\.[^:/]+(?::\d+)?(?:\/|$)/u.test(address)) address = `https://${address}`;
  return isAddress(address) ? address : undefined;
}

/** Finds the web addresses in a text, without the punctuation of the sentence around them. */
export function findAddresses(text: string): { from: number; to: number; href: string }[] {
  return [...text.matchAll(IN_TEXT)].flatMap(({ 0: match, index: from }) => {
    if (match.length > MAX_BYTES) return [];
    const found = match.replace(match.includes('(') ? /[.,;:!?'’”]+$/u : /[.,;:!?'’”)]+$/u, '');
    const href = parseAddress(found);
    return href === undefined ? [] : [{ from, to: from + found.length, href }];
  });
}
