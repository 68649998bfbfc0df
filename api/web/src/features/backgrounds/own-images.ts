// The user's own background images. They are kept in this browser's IndexedDB and never leave it.
import { readBackgroundImage } from '@plenary/client';

import type { OwnImageId } from '../../storage/prefs';

export interface OwnImage {
  id: OwnImageId;
  file: Blob;
}

/** Safari can't store a `Blob` in a private window. */
interface Stored {
  id: OwnImageId;
  bytes: ArrayBuffer;
}

/** An image takes about 0.5 MB. */
export const MAX_OWN_IMAGES = 20;

const DATABASE = 'plenary.backgrounds';
const STORE = 'images';
const TYPE = 'image/jpeg';
const JPEG_QUALITY = 0.9;

async function inStore<T>(mode: IDBTransactionMode, ask: (store: IDBObjectStore) => IDBRequest<T>): Promise<T> {
  const database = await new Promise<IDBDatabase>((resolve, reject) => {
    const opening = indexedDB.open(DATABASE);
    opening.onupgradeneeded = () => opening.result.createObjectStore(STORE, { keyPath: 'id' });
    opening.onsuccess = () => resolve(opening.result);
    opening.onerror = () => reject(opening.error);
  });
  return new Promise<T>((resolve, reject) => {
    const transaction = database.transaction(STORE, mode);
    const request = ask(transaction.objectStore(STORE));
    transaction.oncomplete = () => resolve(request.result);
    transaction.onabort = () => reject(transaction.error);
  }).finally(() => database.close());
}

/** The images, oldest first. There are none if storage is disabled. */
export async function listOwnImages(): Promise<OwnImage[]> {
  const stored = await inStore<Stored[]>('readonly', (store) => store.getAll()).catch(() => []);
  return stored.map(({ id, bytes }) => ({ id, file: new Blob([bytes], { type: TYPE }) }));
}

/** Stores a small copy of a file, without its metadata. Returns the new image, or why there is none. */
export async function addOwnImage(file: File): Promise<OwnImage | 'heic' | 'unreadable' | 'notSaved'> {
  const copy = await readBackgroundImage(file)
    .then((canvas) => new Promise<Blob | null>((resolve) => canvas.toBlob(resolve, TYPE, JPEG_QUALITY)))
    .catch(() => null);
  if (copy === null) return /\.hei[cf]$/iu.test(file.name) ? 'heic' : 'unreadable';
  const stored: Stored = { id: `own-${String(Date.now())}`, bytes: await copy.arrayBuffer() };
  return inStore('readwrite', (store) => store.add(stored)).then(
    () => ({ id: stored.id, file: copy }),
    () => 'notSaved' as const,
  );
}

export async function removeOwnImage(id: OwnImageId): Promise<void> {
  await inStore('readwrite', (store) => store.delete(id));
}
