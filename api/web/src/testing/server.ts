// A fake REST API for component tests. A route is a method and a path, such as `POST /api/keys`.
import { Api, type CurrentUser } from '@plenary/client';
import { waitFor } from '@testing-library/svelte/pure';
import { expect } from 'vitest';

import type { Session } from '../portal/session';

class FakeServer {
  /** The query of the latest request to each route. */
  readonly queries = new Map<string, Record<string, string>>();
  /** The headers of the latest request to each route. */
  readonly headers = new Map<string, Headers>();
  readonly #responses = new Map<string, () => Promise<Response>>();
  /** The writes that the test has not checked yet, and the reads for which it has no response. */
  #unchecked: { route: string; body: unknown }[] = [];

  reset(): void {
    this.queries.clear();
    this.headers.clear();
    this.#responses.clear();
    this.#unchecked = [];
  }

  /** Sets the data of a route's responses. By default, requests succeed with an empty object. */
  respond(route: string, data: object, headers: HeadersInit = {}): void {
    this.#responses.set(route, async () => Response.json({ success: true, data }, { headers }));
  }

  /** Lets a route fail. If `error` is a promise, the response waits for it. */
  refuse(route: string, status: number, error: object | Promise<object>): void {
    this.#responses.set(route, async () => Response.json({ success: false, ...(await error) }, { status }));
  }

  /** Waits for the next write, which must go to this route, and returns its body. */
  async received(route: string): Promise<unknown> {
    await waitFor(() => expect(this.#unchecked[0]?.route).toBe(route));
    return this.#unchecked.shift()?.body;
  }

  /** Fails if there was a request that the test did not expect. It also runs after each test. */
  checkNothingElse(): void {
    expect(this.#unchecked, 'unexpected requests').toEqual([]);
  }

  readonly fetch = async (input: string, { method = 'GET', body, headers }: RequestInit = {}): Promise<Response> => {
    const { pathname, searchParams } = new URL(input, location.href);
    const route = `${method} ${decodeURIComponent(pathname)}`;
    const respond = this.#responses.get(route);
    this.queries.set(route, Object.fromEntries(searchParams));
    this.headers.set(route, new Headers(headers));
    if (method !== 'GET' || respond === undefined)
      this.#unchecked.push({ route, body: typeof body === 'string' ? JSON.parse(body) : body });
    return respond?.() ?? Response.json({ success: true, data: {} });
  };
}

export const server = new FakeServer();

/** Signs in as Ada, an administrator. */
export function signedIn(changes: Partial<CurrentUser> = {}): Session {
  const me: CurrentUser = {
    user_id: 'ada',
    name: 'Ada',
    email: 'ada@example.org',
    user_type: 'admin',
    campus_id: 'school',
    profile_image: null,
    language: null,
    timezone: null,
    has_password: true,
    sends_mail: true,
    cluster_version: 7,
    ...changes,
  };
  server.respond('GET /api/me', me);
  return { api: new Api('/'), me };
}
