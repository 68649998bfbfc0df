import { expect, it } from 'vitest';

import { seededRandom } from '../../testing/random';
import { toBase64Url, type Bytes } from './bytes';
import { KeyExchange, SWITCH_MS, type KeyMessage } from './key-exchange';

interface Packet {
  from: string;
  to: string;
  message: KeyMessage;
}

interface Key {
  value: string;
  /** When the key came into use, at the latest. */
  usedFrom: number;
}

/** One page load, with a model of its worker. */
class Page {
  readonly exchange: KeyExchange;
  /** Our keys, in the order of their use. The last one may not be in use yet. */
  readonly keys: Key[] = [];
  /** The newest key of each other participant. */
  readonly keyring = new Map<string, string>();
  members = new Set<string>();

  constructor(
    readonly id: string,
    readonly publicKey: string,
    private readonly room: Room,
  ) {
    this.exchange = new KeyExchange(publicKey, room.randomBytes, {
      prepareKey: (_, baseKey, withinMs) => {
        if (this.keys.some(({ usedFrom }) => usedFrom > room.now)) this.keys.pop();
        this.keys.push({ value: toBase64Url(baseKey), usedFrom: room.now + withinMs });
      },
      switchKey: () => {
        for (const key of this.keys) key.usedFrom = Math.min(key.usedFrom, room.now);
      },
      addKey: (from, _, baseKey) => void this.keyring.set(from, toBase64Url(baseKey)),
      forgetKeys: (from) => void this.keyring.delete(from),
    });
  }

  /** The key that a frame would be encrypted with now. */
  get key(): string | undefined {
    return this.keys.findLast(({ usedFrom }) => usedFrom <= this.room.now)?.value;
  }

  see(ids: Iterable<string>): void {
    this.members = new Set([...ids].filter((id) => id !== this.id));
    this.exchange.setMembers(this.members, this.room.now);
  }
}

/** Pages and the network between them. */
class Room {
  now = 0;
  readonly pages = new Map<string, Page>();
  /** Everything that was ever sent. */
  readonly log: (Packet & { at: number })[] = [];
  /** The delays with which a message is delivered: none if it is lost, several if it is repeated. */
  delays: (packet: Packet) => number[] = () => [10];
  #inFlight: (Packet & { at: number })[] = [];
  #loads = 0;

  constructor(readonly random = seededRandom(1)) {}

  readonly randomBytes = (length: number): Bytes => Uint8Array.from({ length }, () => this.random(256));

  page(id: string): Page {
    const page = this.pages.get(id);
    if (page === undefined) throw new Error(`${id} is not in the room`);
    return page;
  }

  /** Joins, or reloads the page. */
  load(...ids: string[]): void {
    for (const id of ids) this.pages.set(id, new Page(id, `${id} ${String(++this.#loads)}`, this));
    this.announce();
  }

  leave(id: string): void {
    this.pages.delete(id);
    this.announce();
  }

  announce(): void {
    for (const page of this.pages.values()) page.see(this.pages.keys());
  }

  deliver({ from, to, message }: Packet): void {
    this.pages.get(to)?.exchange.handleMessage(from, message, this.now);
  }

  run(ms: number): void {
    const end = this.now + ms;
    for (;;) {
      const times = [...this.pages.values()].map(({ exchange }) => exchange.pollTimeout());
      const next = Math.min(...times, ...this.#inFlight.map(({ at }) => at));
      this.now = Math.max(this.now, Math.min(next, end));
      if (next > end) return;
      const due = this.#inFlight.filter(({ at }) => at <= this.now);
      this.#inFlight = this.#inFlight.filter(({ at }) => at > this.now);
      for (const packet of due) this.deliver(packet);
      for (const { id: from, exchange } of this.pages.values()) {
        for (const { to, message } of exchange.pollMessages(this.now)) {
          const packet = { from, to, message };
          this.log.push({ ...packet, at: this.now });
          for (const delay of this.delays(packet)) this.#inFlight.push({ ...packet, at: this.now + delay });
        }
      }
    }
  }

  /** The media keys that were sent to a participant. */
  keysSentTo(id: string): string[] {
    return this.log.flatMap(({ to, message }) =>
      to === id && message.type === 'key' ? toBase64Url(message.baseKey) : [],
    );
  }

  /** The pairs in which the receiver can't decrypt what the sender sends now. */
  get broken(): string[] {
    const pages = [...this.pages.values()];
    return pages.flatMap((from) =>
      pages.filter((to) => to !== from && to.keyring.get(from.id) !== from.key).map((to) => `${from.id} to ${to.id}`),
    );
  }
}

function meet(...ids: string[]): Room {
  const room = new Room();
  room.load(...ids);
  room.run(1000);
  return room;
}

it("gives everyone the others' keys without waiting for a deadline, and then falls silent", () => {
  const room = new Room();
  room.load('ada', 'bob', 'cyd');
  expect([...room.page('ada').exchange.peers.values()]).toEqual(['connecting', 'connecting']);
  room.run(250);
  expect(room.broken).toEqual([]);
  expect([...room.page('ada').exchange.peers.values()]).toEqual(['secure', 'secure']);
  expect(room.page('ada').exchange.recipients).toEqual([
    ['bob', 'bob 2'],
    ['cyd', 'cyd 3'],
  ]);
  expect(room.page('ada').exchange.pollTimeout()).toBe(Infinity);
});

it('never gives a newcomer a key that was in use', () => {
  const room = meet('ada', 'bob');
  const used = room.page('ada').keys.map(({ value }) => value);
  room.load('cyd');
  room.run(1000);
  expect(room.broken).toEqual([]);
  expect(room.keysSentTo('cyd').filter((key) => used.includes(key))).toEqual([]);
});

it('stops using a key after a leave, even if nobody answers and no timer runs', () => {
  const room = meet('ada', 'bob', 'eve');
  room.leave('eve');
  expect(room.page('ada').keyring.has('eve')).toBe(false);
  room.now += SWITCH_MS;
  expect(room.keysSentTo('eve')).not.toContain(room.page('ada').key);
});

it('needs few keys for a burst of leaves', () => {
  const crowd = Array.from({ length: 20 }, (_, index) => `guest ${String(index)}`);
  const room = meet('ada', 'bob', ...crowd);
  const before = room.log.length;
  for (const id of crowd) {
    room.leave(id);
    room.run(20);
  }
  room.run(1000);
  const sent = room.log
    .slice(before)
    .filter(({ from, to, message }) => [from, to, message.type].join() === 'ada,bob,key');
  expect([room.broken, sent.length <= 3]).toEqual([[], true]);
});

it('is not moved by replayed messages, neither to an old key nor to an old page', () => {
  const room = meet('ada', 'bob', 'cyd');
  room.load('bob');
  room.run(1000);
  // Ada sees Bob leave and return, which he does not notice.
  room.page('ada').see(['cyd']);
  room.announce();
  room.leave('cyd');
  room.run(1000);
  const keys = [room.page('ada').key, room.page('bob').key];
  for (const packet of [...room.log, ...[...room.log].reverse()]) {
    room.deliver(packet);
    expect(room.broken).toEqual([]);
  }
  room.run(10_000);
  expect([room.broken, room.page('ada').key, room.page('bob').key]).toEqual([[], ...keys]);
});

it('gives no key to someone whom the page does not show in its room', () => {
  const room = meet('ada', 'bob');
  room.pages.set('eve', new Page('eve', 'eve', room));
  room.page('eve').see(['ada', 'bob']);
  room.run(10_000);
  expect(room.log.filter(({ to }) => to === 'eve')).toEqual([]);
});

it('reports someone with another secret until an authentic message arrives', () => {
  const room = new Room();
  room.load('ada', 'bob');
  const { exchange } = room.page('ada');
  exchange.handleMessage('bob', undefined, room.now);
  expect(exchange.peers.get('bob')).toBe('other-secret');
  room.run(100);
  expect(exchange.peers.get('bob')).toBe('secure');
});

it('reports everyone who gets our keys as a listener, even if they withhold theirs or send a bad message', () => {
  const room = new Room();
  room.delays = ({ from, message }) => (from === 'eve' && message.type !== 'hello' ? [] : [10]);
  room.load('ada', 'eve');
  room.run(1000);
  const { exchange, key } = room.page('ada');
  expect([room.page('eve').keyring.get('ada'), exchange.peers.get('eve')]).toEqual([key, 'secure']);
  exchange.handleMessage('eve', undefined, room.now);
  expect(exchange.peers.get('eve')).toBe('secure');
});

it('repeats a lost key right after a reconnect, however long the backoff is', () => {
  for (const reconnected of ['ada', 'bob']) {
    const room = meet('ada', 'bob', 'cyd');
    room.delays = () => [];
    room.leave('cyd');
    room.run(20_000);
    room.delays = () => [10];
    room.page(reconnected).exchange.handleReconnect();
    room.run(200);
    expect(room.broken).toEqual([]);
  }
});

it('keeps its promises while messages are lost, repeated and reordered, and rosters lag', () => {
  const ids = ['ada', 'bob', 'cyd', 'dan'];
  for (let seed = 1; seed <= 150; seed++) {
    const room = new Room(seededRandom(seed));
    const { random } = room;
    room.delays = () => Array.from({ length: random(3) }, () => (random(8) === 0 ? random(5000) : random(50)));
    const violations: string[] = [];
    const departures: { page: Page; at: number; known: string[] }[] = [];
    const arrivals: { to: string; from: number; used: string[] }[] = [];
    const see = (page: Page): void => {
      for (const id of page.members)
        if (!room.pages.has(id)) departures.push({ page, at: room.now, known: room.keysSentTo(id) });
      const used = page.keys.filter(({ usedFrom }) => usedFrom <= room.now).map(({ value }) => value);
      for (const to of room.pages.keys()) if (!page.members.has(to)) arrivals.push({ to, from: room.log.length, used });
      page.see(room.pages.keys());
    };
    for (let step = 0; step < 40; step++) {
      const id = ids[random(ids.length)] ?? '';
      const action = random(4);
      if (action === 0) room.pages.delete(id);
      else if (action === 1) room.pages.set(id, new Page(id, `${id} ${String(step)}`, room));
      for (const page of room.pages.values()) if (random(3) > 0) see(page);
      room.run(random(4) === 0 ? random(2000) : random(200));
      for (const { page, at, known } of departures)
        if (room.now >= at + SWITCH_MS && known.includes(page.key ?? '')) violations.push(`${page.id} kept a key`);
    }
    room.delays = () => [10];
    for (const page of room.pages.values()) see(page);
    room.run(30_000);
    for (const { to, from, used } of arrivals) {
      const isOld = ({ to: receiver, message }: Packet): boolean =>
        receiver === to && message.type === 'key' && used.includes(toBase64Url(message.baseKey));
      if (room.log.slice(from).some(isOld)) violations.push(`${to} got a used key`);
    }
    const busy = [...room.pages.values()].filter(({ exchange }) => exchange.pollTimeout() !== Infinity);
    expect({ seed, violations, broken: room.broken, busy: busy.length }).toEqual({
      seed,
      violations: [],
      broken: [],
      busy: 0,
    });
  }
});
