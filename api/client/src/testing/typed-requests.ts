// Tests the types of REST requests. Nothing runs this file: it passes if `npm run check` compiles it.
import type { Api, Meeting, Page, PollInfo, ResponseData } from '../index';
import type * as Rest from '../rest/generated';
import { readPage, withQuery } from '../rest/lists';

type Untyped = Record<string, unknown>;
type IsSame<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false;

/** Compiles only if the request resolves to exactly the type `Expected`. */
declare function result<Actual>(request: Promise<Actual>): {
  is<Expected>(...mismatch: IsSame<Actual, Expected> extends true ? [] : [actual: Actual]): void;
};
declare const api: Api, meeting: Meeting, id: string, node: number, action: 'pause' | 'stop';

// The method and the path select the type.
result(api.request('GET', 'api/me')).is<Rest.CurrentUser>();
result(api.request('DELETE', 'api/me')).is<Rest.Erasure>();
result(api.request('GET', 'api/me')).is<ResponseData<'GET', 'api/me'>>();
// @ts-expect-error The test notices a wrong type.
result(api.request('GET', 'api/me')).is<Rest.Erasure>();

// Path parameters and queries.
result(api.request('GET', `api/codes/${id}`)).is<Rest.CodeTarget>();
result(api.request('GET', `api/people?q=${id}&next=a/b/`)).is<Rest.UserSearchResult>();
result(api.request('GET', withQuery('api/analytics', { from: id }))).is<Rest.Trends>();

// Paths relative to a meeting. A fixed segment is not mistaken for a parameter.
result(meeting.rest('GET', '')).is<Rest.MeetingDetails>();
result(meeting.rest('GET', 'recordings/notice')).is<Rest.RecordingNotice>();
result(meeting.rest('POST', `recordings/${action}`)).is<Rest.MeetingRecordings>();
result(api.inMeeting(id, 'GET', `recordings/${id}`)).is<Rest.RecordingDetails>();
result(api.inMeeting(id, 'GET', `recordings/${id}/transcript`)).is<Rest.Transcript>();

// Pages.
result(api.request('GET', 'api/users')).is<Rest.TenantUsers & { next_cursor?: string }>();
result(meeting.rest('GET', 'polls').then(({ polls }) => polls)).is<PollInfo[]>();
result(readPage(api, 'api/keys', {})).is<Page<Rest.ListedApiKey>>();

// Data that is null or absent arrives as an empty object.
result(api.request('POST', `api/nodes/${node}/drain`)).is<Partial<Rest.Node>>();
result(api.request('DELETE', `api/keys/${id}`)).is<object>();

// Other paths are allowed, and have no type.
result(api.request('GET', id)).is<Untyped>();
result(meeting.rest('GET', id)).is<Untyped>();
result(api.request('GET', 'api/unknown')).is<Untyped>();
result(api.request('PUT', 'api/me')).is<Untyped>();
