// Exchanges a join link, which lasts for minutes, for a session that outlasts the meeting.
import { Api, ApiError } from '@plenary/client';

import { loadLinkSession, saveLinkSession } from '../../rest/join-link';
import { joinTokenIn, ROOT } from '../../rest/link';
import { takeRecentCall } from '../../storage/interrupted-call';
import { forgetMeeting } from '../../storage/prefs';
import { isFramed } from '../../storage/store';

/** Begins the session of the page's link, or confirms the stored one. Throws an `ApiError`. */
export async function openLinkSession(meeting: string): Promise<void> {
  const stored = loadLinkSession(meeting);
  const inUrl = joinTokenIn(location.hash);
  // A link that is opened again may have expired since.
  const kept = stored && [undefined, stored.link, stored.token].includes(inUrl) ? stored : undefined;
  const link = kept?.link ?? inUrl ?? '';
  const api = new Api(ROOT, { userToken: kept?.token ?? link });
  const data = await api.inMeeting(meeting, 'POST', 'link-session').catch((error: unknown) => {
    throw error instanceof ApiError && error.status === 401 ? new ApiError(401, 'LINK_EXPIRED', error.message) : error;
  });
  const { token, participant_id: participant, return_url: returnUrl } = data;
  if (stored?.participant !== participant) {
    // The consent, the tokens and the call in this tab are those of its previous user.
    forgetMeeting(meeting);
    takeRecentCall(meeting);
  }
  saveLinkSession(meeting, { link, token, participant, returnUrl });
  if (isFramed) history.replaceState(history.state, '', location.hash.replace(/^(?:#link=[^&]*|$)/u, `#link=${token}`));
}
