// A fake REST API with a chat, for tests.
import type { ChatMessage } from '../../protocol/messages';
import { fakeFetch, FakeSocket } from '../../testing/fake-socket';

export class FakeChat {
  messages: Required<Pick<ChatMessage, 'id' | 'participant_id' | 'message' | 'sequence' | 'revision'>>[] = [];
  revision = 1;
  /** The number of oldest messages that a request with `partial` does not get. */
  unreadable = 0;
  /** The room in which the server has put the client. */
  room = 'main';
  /** The failures of the next requests. An `unheard` request is processed, but its response is lost. */
  failures: ('lost' | 'unheard' | number)[] = [];
  /** Runs after the next response is computed and before it arrives. */
  meanwhile: (() => void | Promise<void>) | undefined;
  /** All requests, as `GET chat?limit=50`. */
  readonly requests: string[] = [];
  readonly #keys = new Map<string, string>();

  /** Adds a message, and pushes it unless `isPushed` is false. */
  say(from: string, message: string, isPushed = true): string {
    const sequence = ++this.revision;
    const stored = { id: `msg_${String(sequence)}`, participant_id: from, message, sequence, revision: sequence };
    this.messages.push(stored);
    if (isPushed)
      for (const socket of FakeSocket.all)
        socket.push({ type: 'message', participant_name: from, timestamp: '2026-01-01T10:00:00Z', ...stored });
    return stored.id;
  }

  /** Edits a message, and pushes the change if `isPushed`. */
  edit(id: string, message: string, isPushed = false): void {
    const revision = ++this.revision;
    this.messages = this.messages.map((one) => (one.id === id ? { ...one, message, revision } : one));
    const edited = this.messages.filter((one) => isPushed && one.id === id);
    for (const one of edited)
      for (const socket of FakeSocket.all)
        socket.push({
          type: 'message_changed',
          participant_name: one.participant_id,
          timestamp: '2026-01-01T10:00:00Z',
          ...one,
        });
  }

  readonly fetch = async (url: string, { method = 'GET', headers = {}, body }: RequestInit = {}): Promise<Response> => {
    const path = url.split('/meeting_1/')[1] ?? '';
    if (!path.startsWith('chat')) return fakeFetch();
    this.requests.push(`${method} ${path}`);
    const failure = this.failures.shift();
    if (typeof failure === 'number') return new Response('{}', { status: failure });
    if (failure === 'lost') throw new TypeError('no answer');
    if (method === 'POST' && (JSON.parse(body as string) as { room?: string }).room !== this.room)
      return new Response('{"code": "ROOM_CHANGED"}', { status: 409 });
    const data =
      method === 'GET'
        ? (this.messages.find(({ id }) => path === `chat/${id}`) ?? this.#list(new URL(url).searchParams))
        : method === 'POST'
          ? this.#store(headers as Record<string, string>, JSON.parse(body as string) as { message: string })
          : {};
    const { meanwhile } = this;
    this.meanwhile = undefined;
    await meanwhile?.();
    if (failure === 'unheard') throw new TypeError('no answer');
    return new Response(JSON.stringify({ success: true, data }));
  };

  #list(query: URLSearchParams): object {
    const [before, since] = [
      this.messages.findIndex(({ id }) => id === query.get('before')),
      Number(query.get('since') ?? 0),
    ];
    const missing = query.has('partial') ? this.unreadable : 0;
    const wanted = this.messages
      .slice(missing, before < 0 ? undefined : before)
      .filter(({ revision }) => revision > since);
    return {
      messages: wanted.slice(-Number(query.get('limit'))),
      total_messages: this.messages.length - missing,
      ...(missing > 0 && { is_partial: true }),
      revision: this.revision,
    };
  }

  #store(headers: Record<string, string>, { message }: { message: string }): object {
    const key = headers['idempotency-key'] ?? '';
    const id = this.#keys.get(key) ?? this.say('me', message);
    this.#keys.set(key, id);
    return this.messages.find((one) => one.id === id) ?? {};
  }
}
