// Finds out why a page can't embed a meeting. Browsers tell only their console why a frame stays empty.
import type { EmbedEvents } from './messages';

export type Problem = EmbedEvents['error'];

const MEETING_URL = /^(https?:\/\/[^?#\s]+)\/m\/(meeting_\w+)(?:[?#]|$)/u;

/** What rules out a frame, whichever origins are allowed. */
export function setupProblem(link: string): Problem | undefined {
  if (!isSecureContext) {
    const message = 'Camera and microphone need a secure page. Serve this page over HTTPS, or from localhost.';
    return { code: 'INSECURE_PAGE', message };
  }
  if (MEETING_URL.test(link)) return undefined;
  // The link has a secret, so the message doesn't quote it.
  const message = 'Set src to the url of a join link, such as https://meet.example.org/m/MEETING_ID#link=TOKEN.';
  return { code: 'INVALID_LINK', message };
}

/** A failed request proves nothing, since the page's `connect-src` may forbid it. */
export async function originProblem(link: string): Promise<Problem | undefined> {
  // The answer depends on the `Origin` header, which browsers leave out within one origin.
  if (link.startsWith(`${location.origin}/`)) return undefined;
  const [, site = '', meeting = ''] = MEETING_URL.exec(link) ?? [];
  const reply = await fetch(`${site}/api/meeting/${meeting}/embedding`, { credentials: 'omit' })
    .then((response) => response.json() as Promise<{ data?: { allowed: boolean } }>)
    .catch(() => undefined);
  if (reply?.data?.allowed !== false) return undefined;
  const fix = `Unless it was deleted, an administrator of ${site} must add the origin ${location.origin} under Admin › Integrations.`;
  return { code: 'ORIGIN_NOT_ALLOWED', message: `This site may not embed the meeting. ${fix}` };
}

/** Why the frame will get no devices. People can still watch and listen. */
export function deviceProblem(frame: HTMLIFrameElement): Problem | undefined {
  // Only Chromium reveals the policy.
  const { featurePolicy } = frame as { featurePolicy?: { allowsFeature(name: string): boolean } };
  const denied = ['camera', 'microphone'].filter((name) => featurePolicy?.allowsFeature(name) === false);
  if (denied.length === 0) return undefined;
  const header = denied.map((name) => `${name}=(self "${new URL(frame.src).origin}")`).join(', ');
  const fix = `Put ${header} in its Permissions-Policy header, and allow the same on any frame around it.`;
  return { code: 'PERMISSION_MISSING', message: `This page withholds the ${denied.join(' and ')}. ${fix}` };
}

export function silentFrame(origin: string): Problem {
  const checks = `${origin} is reachable, that this page's Content-Security-Policy has it in frame-src`;
  const origins = 'Admin › Integrations lists the origins of this page and of all pages around it';
  return { code: 'NOT_LOADED', message: `The meeting has not loaded. Check that ${checks}, and that ${origins}.` };
}
