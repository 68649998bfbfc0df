// Finds the meeting's code in its link. Pure.

/** Undefined for a link with an id. Also undefined for a link with a key, because the code can't replace that link. */
export function codeIn(link: string): string | undefined {
  return /\/m\/([a-z]{3}-[a-z]{4}-[a-z]{3})$/u.exec(link)?.[1];
}
