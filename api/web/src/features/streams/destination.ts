import type { StreamDestination } from '@plenary/client';

/** Leaves out an empty key, so that the server takes it from the URL. */
export function destinationOf({ url, key }: Required<StreamDestination>): StreamDestination {
  return key.trim() === '' ? { url } : { url, key };
}
