// The REST API client for a meeting's pages.
import { Api, ApiError, type JoinRequest, type MeetingAccess } from '@plenary/client';

import { forgetUserToken, loadUserToken, rememberSecret } from '../storage/prefs';
import { loadChoice, rememberPerson, saveChoice, type Choice, type Person } from '../storage/remembered';
import { saveKeyOfLink } from '../storage/secrets';
import { isFramed } from '../storage/store';
import { developmentToken, signInForDevelopment } from './development';
import { isInApplication, linkSession, saveLinkSession } from './join-link';
import { invitationIn, isPersonalInvitation, ROOT, routeOf, userTokenIn } from './link';

export class PageApi extends Api {
  /** This tab's identity in the meeting. */
  person: Choice;

  become(meeting: string, person: Person | null): void {
    this.person = person;
    saveChoice(meeting, person);
  }

  /** Joins with this tab's user token, else as the remembered person, else as a guest. Remembers the participant. */
  override async join(meeting: string, request: JoinRequest): Promise<MeetingAccess> {
    const access = await this.withValidToken(() =>
      super.join(meeting, { ...request, rejoinToken: this.person?.token }),
    );
    // A second device has no rejoin token, and the tab must stay the person whose device it is.
    if (request.secondDevice === true) return access;
    const { participant, rejoinToken: token } = access;
    const person = token === undefined ? null : { participant, name: request.name, token };
    if (person !== null) rememberPerson(meeting, person, this.person, access.meetingName);
    this.become(meeting, person);
    return access;
  }

  /** Retries a request without this tab's user token if the server rejects the token. */
  async withValidToken<T>(send: () => Promise<T>): Promise<T> {
    try {
      return await send();
    } catch (error) {
      const tokenRejected =
        error instanceof ApiError && error.status === 401 && error.code !== 'INVALID_MEETING_PASSWORD';
      if (!tokenRejected || this.userToken === undefined) throw error;
      // The user of a join link must not become a guest, or whoever is signed in to this browser.
      if (this.userToken === linkSession?.token) throw new ApiError(401, 'LINK_EXPIRED', error.message);
      forgetUserToken(this.userToken);
      this.userToken = undefined;
      return send();
    }
  }
}

/** Creates the API client for a meeting, with the credentials from the page's link or this tab's storage. */
export function openApi(meeting: string): PageApi {
  const link = { invitation: invitationIn(location.hash), token: userTokenIn(location.hash) };
  // A personal link takes precedence over remembered people.
  const isPersonal = isPersonalInvitation(link.invitation) || link.token !== undefined;
  if (isPersonal) saveLinkSession(meeting, undefined);
  const person = isPersonal || linkSession ? null : loadChoice(meeting);
  // A personal invitation bypasses the password too, so a host's link must not replace it.
  const isKept = !isPersonal && isPersonalInvitation(rememberSecret('invitation', meeting, undefined));
  const invitation = rememberSecret('invitation', meeting, isKept ? undefined : link.invitation);
  const route = routeOf(location.pathname);
  if (link.token !== undefined) void signInForDevelopment(link.token);
  const isCall = route.page === 'meeting' || route.page === 'code';
  const ownToken = loadUserToken() ?? (isCall ? undefined : developmentToken());
  const userToken =
    linkSession?.token ?? rememberSecret('token', meeting, link.token) ?? (person ? undefined : ownToken);
  saveKeyOfLink(meeting, location.hash, route.page === 'code' ? route.code : undefined);
  // Remove the secrets from the address bar, so that users don't pass them on with the link or on a shared screen.
  // A frame has no address bar, and may have no other place for them.
  if (location.hash !== '' && !isFramed) history.replaceState(history.state, '', location.pathname + location.search);
  const api = new PageApi(ROOT, { userToken, invitation, usesCookie: !isInApplication() });
  if (person !== undefined) api.become(meeting, person);
  return api;
}
