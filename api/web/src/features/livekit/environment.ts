// The environment variables that LiveKit's SDKs read.
import type { CreatedLiveKitKey } from '@plenary/client';

/** The lines of a `.env` file. `site` is the URL of this site, with its path prefix if it has one. */
export function environmentOf({ id, secret }: CreatedLiveKitKey, site: string): string {
  const url = site.replace(/^http/u, 'ws').replace(/\/$/u, '');
  return [`LIVEKIT_URL=${url}`, `LIVEKIT_API_KEY=${id}`, `LIVEKIT_API_SECRET=${secret}`].join('\n');
}
