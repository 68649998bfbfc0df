import { afterEach, describe, expect, it, vi } from 'vitest';

import { ApiError } from '../errors';
import { Api, type ApiOptions } from './api';

function apiReplying(
  status: number,
  body: unknown,
): { api: Api; requests: { url: string; init: RequestInit | undefined }[] } {
  const requests: { url: string; init: RequestInit | undefined }[] = [];
  const fetch = (url: string, init?: RequestInit): Promise<Response> => {
    requests.push({ url, init });
    return Promise.resolve(new Response(JSON.stringify(body), { status }));
  };
  const api = new Api('/', { userToken: 'user-token', fetch });
  return { api, requests };
}

const REQUEST = { name: 'Ada', password: undefined, video: true, audio: false, screen: true, browser: 'chrome' };

describe('the user token', () => {
  it('is absent if it is blank, and has no white space around it', () => {
    const tokens = ['', ' \n', 'user-token\n'].map((userToken) => new Api('/', { userToken }).userToken);
    expect(tokens).toEqual([undefined, undefined, 'user-token']);
  });
});

it('names `http.origins` if a server of another origin does not respond', async () => {
  vi.stubGlobal('location', { origin: 'https://app.example.org' });
  const ask = (server: string): Promise<unknown> =>
    new Api(server, { fetch: () => Promise.reject(new TypeError()) }).request('GET', 'api/me');
  await expect(ask('https://meet.example.org/')).rejects.toThrow('`http.origins` lacks https://app.example.org');
  for (const own of ['/', 'https://app.example.org/']) await expect(ask(own)).rejects.toThrow(/did not respond$/u);
  vi.unstubAllGlobals();
});

describe('Api.join', () => {
  it('reads the response', async () => {
    const { api, requests } = apiReplying(200, {
      success: true,
      data: {
        access_token: 'jwt',
        participant_id: 'participant_1',
        webrtc_config: { ice_servers: [{ urls: ['turn:a'], username: 'u', credential: 'c' }, 'junk'] },
        meeting_info: { name: 'Weekly', features_enabled: { screen_share: true } },
      },
    });
    await expect(api.join('meeting_1', REQUEST)).resolves.toEqual({
      accessToken: 'jwt',
      participant: 'participant_1',
      waits: false,
      meetingName: 'Weekly',
      iceServers: [{ urls: ['turn:a'], username: 'u', credential: 'c' }],
      canShareScreen: true,
      recognizesSpeech: false,
      isHost: false,
    });
    expect(requests[0]?.url).toBe('/api/meeting/meeting_1/join');
    expect(requests[0]?.init?.headers).toMatchObject({ authorization: 'Bearer user-token' });
    expect(JSON.parse(requests[0]?.init?.body as string)).toMatchObject({
      participant_name: 'Ada',
      device_info: { platform: 'web', capabilities: { video: true, audio: false, screen_share: true } },
    });
  });

  it("throws the server's code and message", async () => {
    const { api } = apiReplying(410, { success: false, code: 'MEETING_ENDED', message: 'The meeting is over.' });
    await expect(api.join('meeting_1', REQUEST)).rejects.toMatchObject({
      status: 410,
      code: 'MEETING_ENDED',
      message: 'The meeting is over.',
    });
  });

  it('recognises hosts', async () => {
    const isHost = async (role: string): Promise<boolean> => {
      const { api } = apiReplying(200, { success: true, data: { status: 'waiting', role, access_token: 'jwt' } });
      return (await api.join('meeting_1', REQUEST)).isHost;
    };
    expect([await isHost('co_host'), await isHost('attendee')]).toEqual([true, false]);
  });

  it('reports an unreachable server', async () => {
    const api = new Api('/', { fetch: () => Promise.reject(new TypeError('failed')) });
    const joined = api.join('meeting_1', REQUEST);
    await expect(joined).rejects.toBeInstanceOf(ApiError);
    await expect(joined).rejects.toMatchObject({ code: 'UNREACHABLE' });
  });
});

describe('a rejoin token', () => {
  /**
   * Joins at a server that rejects the token `old` with `code`. Returns the tokens sent, and the new rejoin token.
   */
  async function joinWith(options: ApiOptions, code?: string): Promise<unknown[]> {
    const tokens: (string | null)[] = [];
    const fetch = (_: string, init?: RequestInit): Promise<Response> => {
      const token = new Headers(init?.headers).get('authorization');
      tokens.push(token);
      const isRefused = token === 'Bearer old' && code !== undefined;
      return Promise.resolve(
        isRefused
          ? Response.json({ code }, { status: 401 })
          : Response.json({ data: { access_token: 'jwt', rejoin_token: 'new' } }),
      );
    };
    const { rejoinToken } = await new Api('/', { ...options, fetch }).join('meeting_1', {
      ...REQUEST,
      rejoinToken: 'old',
    });
    return [...tokens, rejoinToken];
  }

  it('is sent unless there is a user token', async () => {
    expect(await joinWith({ usesCookie: true })).toEqual(['Bearer old', 'new']);
    expect(await joinWith({ userToken: 'user-token' })).toEqual(['Bearer user-token', 'new']);
  });

  it('is given up only when it has ended', async () => {
    for (const code of ['INVALID_TOKEN', 'TOKEN_EXPIRED'])
      expect(await joinWith({}, code)).toEqual(['Bearer old', null, 'new']);
    await expect(joinWith({}, 'INVALID_MEETING_PASSWORD')).rejects.toMatchObject({ code: 'INVALID_MEETING_PASSWORD' });
  });
});

it('asks the other server when one fails, and later the first one again', async () => {
  let failed = 'http://one/';
  const asked: string[] = [];
  const fetch = (url: string): Promise<Response> => {
    asked.push(new URL(url).host);
    return url.startsWith(failed) ? Promise.reject(new TypeError('failed')) : Promise.resolve(new Response('{}'));
  };
  const api = new Api('http://one/', { fetch });
  api.alternative = 'http://two/';
  await api.signOut();
  // The call has reconnected to the second server.
  api.alternative = 'http://two/';
  failed = 'http://two/';
  await api.signOut();
  expect(asked).toEqual(['one', 'two', 'two', 'one']);
});

it('asks the other server when one is cut off from the cluster', async () => {
  const asked: string[] = [];
  let status = 200;
  const fetch = (url: string): Promise<Response> => {
    const { host } = new URL(url);
    asked.push(host);
    return Promise.resolve(new Response('{}', { status: host === 'one' ? 503 : status }));
  };
  const api = new Api('http://one/', { fetch });
  const read = (): Promise<unknown> => api.inMeeting('meeting_1', 'GET', 'chat');
  await expect(read()).rejects.toMatchObject({ status: 503 });
  api.alternative = 'http://two/';
  await read();
  await read();
  expect(asked).toEqual(['one', 'one', 'two', 'two']);
  // The second server doesn't get the cookie that authorises this request.
  const other = new Api('http://one/', { fetch });
  [other.alternative, status] = ['http://two/', 403];
  await expect(other.inMeeting('meeting_1', 'GET', 'chat')).rejects.toMatchObject({ status: 503 });
});

describe('a request whose server fails', () => {
  interface Sent {
    host: string;
    key: string | null;
    token: string | null;
  }
  /** A cluster whose first node has failed. The second node rejects room tokens if `isStrict`. */
  const clusterWith = (options: ApiOptions, isStrict = false): { api: Api; sent: Sent[]; repair: () => void } => {
    const sent: Sent[] = [];
    let isRepaired = false;
    const fetch = (url: string, init?: RequestInit): Promise<Response> => {
      const [{ host }, headers] = [new URL(url), new Headers(init?.headers)];
      sent.push({ host, key: headers.get('idempotency-key'), token: headers.get('authorization') });
      if (host === 'one' && !isRepaired) return Promise.reject(new TypeError('failed'));
      return Promise.resolve(new Response('{}', { status: isStrict && host === 'two' ? 403 : 200 }));
    };
    const api = new Api('http://one/', { ...options, fetch });
    [api.alternative, api.roomToken] = ['http://two/', 'room-token'];
    return { api, sent, repair: () => (isRepaired = true) };
  };
  const say = (api: Api): Promise<unknown> => api.inMeeting('meeting_1', 'POST', 'chat', { message: 'hello' });

  it('is repeated with the same key, so that nothing is done twice', async () => {
    const { api, sent } = clusterWith({ userToken: 'user-token' });
    await say(api);
    await say(api);
    expect(sent.map(({ host }) => host)).toEqual(['one', 'two', 'two']);
    expect(sent[0]?.key).toMatch(/\d/u);
    expect(sent[1]?.key).toBe(sent[0]?.key);
    expect(sent[2]?.key).not.toBe(sent[0]?.key);
  });

  it('is repeated with the room token where the cookie does not count, by which the cluster knows the same person', async () => {
    const { api, sent } = clusterWith({ usesCookie: true });
    await say(api);
    await api.inMeeting('meeting_1', 'GET', 'chat');
    expect(sent).toMatchObject([
      { host: 'one', token: null },
      { host: 'two', token: 'Bearer room-token' },
      { host: 'two', token: 'Bearer room-token', key: null },
    ]);
    expect(sent[1]?.key).toBe(sent[0]?.key);
  });

  it('is sent with the cookie again when the room token does not allow it', async () => {
    const { api, sent, repair } = clusterWith({ usesCookie: true }, true);
    await expect(api.inMeeting('meeting_1', 'GET', 'chat')).rejects.toMatchObject({ status: 403 });
    repair();
    await say(api);
    await say(api);
    expect(sent.slice(-3)).toMatchObject([{ host: 'two' }, { host: 'one', token: null }, { host: 'one', token: null }]);
  });
});

it('sends the room token of guests at once, and of others only without their cookie', async () => {
  for (const [signedIn, expected] of [
    [false, 'Bearer room-token'],
    [true, null],
  ] as const) {
    const tokens: (string | null)[] = [];
    const fetch = (_: string, init?: RequestInit): Promise<Response> => {
      tokens.push(new Headers(init?.headers).get('authorization'));
      return Promise.resolve(
        new Response(JSON.stringify({ success: true, data: { access_token: 'room-token', signed_in: signedIn } })),
      );
    };
    const api = new Api('http://one/', { usesCookie: true, fetch });
    api.roomToken = (await api.join('meeting_1', REQUEST)).accessToken;
    await api.inMeeting('meeting_1', 'GET', 'chat');
    expect(tokens).toEqual([null, expected]);
  }
});

it('sends the room token of guests once their server has refused the cookie that they lack', async () => {
  const tokens: (string | null)[] = [];
  const fetch = (_: string, init?: RequestInit): Promise<Response> => {
    const token = new Headers(init?.headers).get('authorization');
    tokens.push(token);
    return Promise.resolve(new Response('{}', { status: token === null ? 401 : 200 }));
  };
  const api = new Api('http://one/', { usesCookie: true, fetch });
  api.roomToken = 'room-token';
  for (const message of ['hello', 'again']) await api.inMeeting('meeting_1', 'POST', 'chat', { message });
  expect(tokens).toEqual([null, 'Bearer room-token', 'Bearer room-token']);
});

describe('a server that responds after 30 seconds', () => {
  afterEach(() => void vi.useRealTimers());

  it('is waited for only if it has to check a password', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    const fetch = (_: string, init?: RequestInit): Promise<Response> =>
      new Promise((resolve, reject) => {
        init?.signal?.addEventListener('abort', () => reject(new Error('too late')));
        setTimeout(() => resolve(Response.json({ data: { name: 'Ada' } })), 30_000);
      });
    const api = new Api('http://one/', { fetch });
    const results = Promise.allSettled([api.signIn('ada@example.org', 'secret', null), api.request('GET', 'api/me')]);
    await vi.advanceTimersByTimeAsync(30_000);
    expect(await results).toMatchObject([{ value: 'Ada' }, { reason: { code: 'UNREACHABLE' } }]);
  });
});

describe('a download', () => {
  afterEach(() => void vi.useRealTimers());

  /** A server that sends the second half of a file after this time. */
  const slowServer =
    (seconds: number) =>
    (_: string, init?: RequestInit): Promise<Response> => {
      const body = new ReadableStream<Uint8Array>({
        start: (file) => {
          init?.signal?.addEventListener('abort', () => file.error(new DOMException('too late', 'AbortError')));
          file.enqueue(new TextEncoder().encode('one '));
          setTimeout(() => {
            file.enqueue(new TextEncoder().encode('two'));
            file.close();
          }, seconds * 1000);
        },
      });
      return Promise.resolve(new Response(body));
    };

  it('can take as long as it needs', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    const file = new Api('http://one/', { fetch: slowServer(300) }).download('meeting_1', 'chat/export');
    await vi.advanceTimersByTimeAsync(300_000);
    expect(await (await file).text()).toBe('one two');
  });

  it('says that the server can not be reached when the connection breaks', async () => {
    const broken = new ReadableStream({ start: (file) => file.error(new TypeError('reset')) });
    const file = new Api('http://one/', { fetch: () => Promise.resolve(new Response(broken)) }).download(
      'meeting_1',
      'chat/export',
    );
    await expect(file).rejects.toMatchObject({ code: 'UNREACHABLE' });
  });
});

describe('a second device', () => {
  it('learns from the preview that it can join too', async () => {
    const participant = { id: 'me', name: 'Ada', is_connected: true, may_add_device: true };
    const { api } = apiReplying(200, { data: { participant, denied: ['rename'], account_name: 'Ada Lovelace' } });
    expect(await api.preview('meeting_1')).toMatchObject({
      participant: { isConnected: true, mayAddDevice: true },
      denied: ['rename'],
      accountName: 'Ada Lovelace',
    });
  });

  it('is requested only on demand', async () => {
    const { api, requests } = apiReplying(200, { data: { access_token: 'jwt' } });
    for (const secondDevice of [true, false]) await api.join('meeting_1', { ...REQUEST, secondDevice });
    const bodies = requests.map(({ init }) => JSON.parse(init?.body as string) as { second_device?: boolean });
    expect(bodies.map((body) => body.second_device)).toEqual([true, undefined]);
  });
});
