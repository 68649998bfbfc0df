// The part of Yjs that shared notes use. Applications pass in their own copy, so the library needs neither its code nor
// its types.

/** A `Y.Doc`. */
export interface YjsDoc {
  clientID: number;
  getText(name: string): { toJSON(): string };
  on(event: 'update', handler: (update: Uint8Array, origin: unknown) => void): unknown;
  transact(change: () => void, origin?: unknown): unknown;
}

/** The `yjs` module, version 13. */
export interface Yjs<Doc extends YjsDoc> {
  Doc: new () => Doc;
  applyUpdate(doc: Doc, update: Uint8Array, origin?: unknown): void;
  encodeStateAsUpdate(doc: Doc, stateVector?: Uint8Array): Uint8Array;
  mergeUpdates(updates: Uint8Array[]): Uint8Array;
}
