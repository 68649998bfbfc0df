// The check that runs when a meeting page loads: whether the meeting exists or has ended, and who this tab's user is.
import { Api, ApiError, currentUser, type MeetingPreview } from '@plenary/client';

import { openApi, PageApi } from '../../rest/access';
import { developmentToken } from '../../rest/development';
import { isPersonalInvitation, ROOT } from '../../rest/link';
import { loadPrefs, rememberSecret, saveConsent } from '../../storage/prefs';
import { forgetPeople, rememberedPeople, type Person } from '../../storage/remembered';
import { forgetSecret } from '../../storage/secrets';
import { forgetPerson, forgetTabIdentity } from './forget';

export class Entry {
  /** `choosing`: the user is asked whether they are one of the people who joined from this browser before. */
  step = $state<'checking' | 'missing' | 'choosing' | 'ready'>('checking');
  /** The people to choose from. */
  people = $state.raw<readonly Person[]>([]);
  hasEnded = $state(false);
  /** A host has blocked this tab's user. For a new guest, it is enough that they have blocked anybody of this browser. */
  isBlocked = $state(false);
  /** Undefined if the server didn't respond. */
  preview = $state.raw<MeetingPreview | undefined>();
  /** Whether this tab's user, or one of `people`, has recordings to view. See `findRecordings`. */
  hasRecordings = $state(false);
  /** False if the server would reject requests as unauthenticated. */
  isKnown = true;
  /** The name to suggest for joining. */
  name = '';
  readonly api: PageApi;

  constructor(private readonly meeting: string) {
    this.api = openApi(meeting);
  }

  /** Runs the check. If the server doesn't respond, the page continues, and the join reports the error. */
  async check(): Promise<void> {
    const { api, meeting } = this;
    this.step = 'checking';
    const [candidates, isUndecided] = [api.person ? [] : rememberedPeople(meeting), api.person === undefined];
    const [own, standings, tokenName] = await Promise.all([
      previewOf(this.#ownPreview()),
      Promise.all(candidates.map((person) => this.#confirm(person))),
      this.#tokenName(),
    ]);
    this.people = candidates.filter((_, index) => isUndecided && standings[index] === 'valid');
    if (own !== 'missing') this.#adopt(own, tokenName, standings.includes('blocked'));
    this.step = this.people.length > 0 ? 'choosing' : own === 'missing' ? 'missing' : 'ready';
  }

  /** Finds out whether the removal that has just ended the call was a block. */
  async checkBlock(): Promise<void> {
    const preview = await previewOf(this.#ownPreview());
    this.isBlocked = preview !== 'missing' && preview?.isBlocked === true;
  }

  /** Continues as one of `people`, or as a new person if `null`. */
  async choose(person: Person | null): Promise<void> {
    // Drop this tab's token: it is from another meeting, and would take precedence over the chosen person.
    this.api.userToken = undefined;
    this.api.become(this.meeting, person);
    await this.check();
  }

  /** Removes a remembered person from this browser. */
  async forget(person: Person): Promise<void> {
    forgetPerson(person);
    if (rememberedPeople(this.meeting).length === 0) forgetSecret(this.meeting);
    this.people = this.people.filter((one) => one !== person);
    if (person === this.api.person) {
      forgetTabIdentity(this.meeting);
      this.api.person = null;
    } else if (this.people.length === 0) await this.choose(null);
  }

  /** The API client for recordings, which uses a rejoin token in place of a user token. */
  recordingsApi(): PageApi {
    const { api } = this;
    return api.person && api.userToken === undefined ? new PageApi(ROOT, { userToken: api.person.token }) : api;
  }

  async findRecordings(): Promise<void> {
    const own = this.isKnown || this.api.roomToken !== undefined ? [this.recordingsApi()] : [];
    // An email invitation admits its owner to the recordings that are shared with invitees.
    const invitation = rememberSecret('invitation', this.meeting, undefined);
    const tokens = [isPersonalInvitation(invitation) ? invitation : [], this.people.map(({ token }) => token)];
    const apis = [...own, ...tokens.flat().map((userToken) => new Api(ROOT, { userToken }))];
    // `StoredRecordings` would add all of its methods to the first load.
    const lists = await Promise.all(
      apis.map((api) => api.inMeeting(this.meeting, 'GET', 'recordings?compose=false').catch(() => undefined)),
    );
    this.hasRecordings = lists.some((list) => list !== undefined && list.recordings.length > 0);
  }

  /** In the browser of the host of `plenary dev`, a new tab is a guest, unless the meeting admits none. */
  async #ownPreview(): Promise<MeetingPreview> {
    const { api, meeting } = this;
    const request = (): Promise<MeetingPreview> => api.withValidToken(() => api.preview(meeting, api.person?.token));
    const preview = await request();
    if (!preview.needsAccount || api.userToken !== undefined || developmentToken() === undefined) return preview;
    api.userToken = developmentToken();
    return request();
  }

  /** The name in the token of a `#token=` link. Only the server knows which claim an issuer uses for it. */
  async #tokenName(): Promise<string | undefined> {
    const userToken = rememberSecret('token', this.meeting, undefined);
    if (userToken === undefined || userToken !== this.api.userToken || this.api.person) return undefined;
    const user = await currentUser(new Api(ROOT, { userToken })).catch(() => undefined);
    return user?.name ?? undefined;
  }

  /** Checks a remembered person, and forgets them if their token has ended. A blocked one stays, so that the block holds. */
  async #confirm(person: Person): Promise<'valid' | 'blocked' | 'ended'> {
    const preview = await previewOf(new Api(ROOT).preview(this.meeting, person.token));
    if (preview === undefined || (preview !== 'missing' && acceptsRejoinToken(preview))) return 'valid';
    if (preview !== 'missing' && preview.isBlocked) return 'blocked';
    forgetPeople(({ token }) => token === person.token);
    return 'ended';
  }

  #adopt(preview: MeetingPreview | undefined, tokenName: string | undefined, isAnyBlocked: boolean): void {
    const { api, meeting } = this;
    const { person } = api;
    const { name } = loadPrefs();
    // Don't suggest the browser's last used name if it may belong to a different remembered person.
    const isOthers = preview?.signedIn !== true && rememberedPeople(meeting).some((one) => one.name === name);
    this.name = person
      ? (preview?.participant?.name ?? person.name)
      : (tokenName ?? preview?.registeredName ?? (isOthers ? '' : name));
    this.preview = preview;
    if (preview === undefined) return;
    const hasOwnLink = isPersonalInvitation(rememberSecret('invitation', meeting, undefined));
    this.isBlocked = preview.isBlocked === true || (isAnyBlocked && !preview.isKnown && !hasOwnLink);
    if (person && api.userToken === undefined && !acceptsRejoinToken(preview) && !this.isBlocked) {
      forgetPeople(({ token }) => token === person.token);
      api.become(meeting, null);
    }
    this.hasEnded = preview.hasEnded;
    this.isKnown = preview.isKnown;
    // Store the server's current consent. Otherwise, the pre-join page would resend an outdated answer.
    const consent = preview.participant?.consent;
    if (consent !== undefined && this.people.length === 0) saveConsent(meeting, consent === 'agreed');
  }
}

/** Whether the server recognised the user by the rejoin token, rather than by the browser's cookie. */
function acceptsRejoinToken({ isKnown, signedIn }: MeetingPreview): boolean {
  return isKnown && !signedIn;
}

/** Resolves to the preview, to `missing` if the meeting doesn't exist, or to undefined on any other failure. */
function previewOf(request: Promise<MeetingPreview>): Promise<MeetingPreview | 'missing' | undefined> {
  return request.catch((error: unknown) =>
    error instanceof ApiError && error.code === 'MEETING_NOT_FOUND' ? 'missing' : undefined,
  );
}
