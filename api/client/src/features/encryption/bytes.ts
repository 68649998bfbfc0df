// Byte strings and their encodings.

/** `Uint8Array<ArrayBuffer>`, written so that applications with TypeScript before 5.7 can read the library's types. */
export type Bytes = ReturnType<typeof Uint8Array.of>;

export function randomBytes(length: number): Bytes {
  return crypto.getRandomValues(new Uint8Array(length));
}

export function concat(...parts: Uint8Array[]): Bytes {
  const all = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  let offset = 0;
  for (const part of parts) {
    all.set(part, offset);
    offset += part.length;
  }
  return all;
}

export function utf8(text: string): Bytes {
  return new TextEncoder().encode(text);
}

/** Encodes the input of a MAC, a hash or a key derivation. Different fields never have the same encoding. */
export function labelled(label: string, ...fields: (string | number)[]): Bytes {
  return utf8(JSON.stringify([`plenary e2ee 1 ${label}`, ...fields]));
}

/** Encodes without padding (RFC 4648 §5). */
export function toBase64Url(bytes: Uint8Array): string {
  const binary = Array.from(bytes, (byte) => String.fromCharCode(byte)).join('');
  return btoa(binary).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

/** Throws if the text is not base64url. */
export function fromBase64Url(text: string): Bytes {
  return Uint8Array.from(atob(text.replaceAll('-', '+').replaceAll('_', '/')), (char) => char.charCodeAt(0));
}
