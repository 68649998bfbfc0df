// Breaks text that is too long for one line of real-time text.

/** Returns lines of at most `max` characters, broken after a space if there is one in the second half. */
export function wrap(text: string, max: number): string[] {
  const characters = [...text];
  const lines: string[] = [];
  while (characters.length > max) {
    const length = characters.lastIndexOf(' ', max - 1) + 1;
    lines.push(characters.splice(0, length > max / 2 ? length : max).join(''));
  }
  return [...lines, characters.join('')];
}
