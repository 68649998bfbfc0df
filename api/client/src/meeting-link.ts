// Reads a meeting's URL.
import { PlenaryError } from './errors';

export function parseLink(link: string): { server: string; id: string } {
  // The fragment may hold a secret, which must not get into a request or an error message.
  const [url = ''] = link.split('#');
  const [, server, id] = /^(https?:\/\/.+?\/)m\/([\w-]+)/u.exec(url) ?? [];
  if (server === undefined || id === undefined)
    throw new PlenaryError('INVALID_LINK', `${url}: expected a link such as https://meet.example.org/m/MEETING_ID`);
  return { server, id };
}
