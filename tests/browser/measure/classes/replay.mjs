// People who replay a browser's captures (`tests/bench/livekit/classes`), and what a class of them costs a server.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';

import { addHost, addInterface } from '../../lib/network.mjs';
import { folder } from '../../lib/process.mjs';
import { cpuSeconds } from './cpu.mjs';
import { ADDRESS } from './servers.mjs';

/** The window is as long as a capture, so that each frame counts once. */
const [SETTLE_MS, WINDOW_MS] = [10_000, 10_000];
export const onCore = (number) => ['taskset', '--cpu-list', String(number)];

/** Adds the veth pair to the replay's namespace. Returns the prefix of commands that run there. */
export async function addReplayHost() {
  addInterface(`${ADDRESS}/24`);
  const there = await addHost(['10.98.0.2/24']);
  // A batch of datagrams would otherwise cross the link as one, and the clients' receive path would run on the server's core.
  execFileSync('ethtool', ['-K', 'card0', 'tx-udp-segmentation', 'off']);
  const steer = 'mount -t sysfs none /sys && echo 2 | tee /sys/class/net/card0-peer/queues/rx-*/rps_cpus';
  execFileSync(there[0], [...there.slice(1), 'unshare', '--mount', 'sh', '-c', steer]);
  return there;
}

/** Returns when all have joined. `arrived()` gives the number of tracks that they have received since its last call. */
export async function startReplay(testbed, server, { people, ...plan }, cleanups) {
  const file = `${await folder('plan')}/plan.json`;
  const entered = [];
  for (const person of people) entered.push({ ...person, token: await server.token(person.room, `Student ${++testbed.students}`, person.isHost) });
  await writeFile(file, JSON.stringify({ ...server.replay, ...plan, people: entered }));
  const [command, ...words] = [...testbed.there, ...onCore(1), testbed.replay, file];
  const child = spawn(command, words, { stdio: ['pipe', 'pipe', 'inherit'], env: { GOGC: '400', PATH: process.env.PATH } });
  const ended = once(child, 'exit');
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const arrived = async () => {
    child.stdin.write('\n');
    const { value, done } = await lines.next();
    assert.ok(!done, 'the replay has ended');
    return Number(value);
  };
  const stop = () => child.stdin.end() && ended;
  cleanups.push(() => child.kill('SIGKILL') && ended);
  await arrived();
  return { pid: child.pid, arrived, stop };
}

/** The bytes and packets that have left the server's end of the veth pair, and the packets that have arrived there. */
function linkCounters() {
  const [, fields] = /card0:(.*)/u.exec(readFileSync('/proc/net/dev', 'utf8'));
  const numbers = fields.trim().split(/\s+/u).map(Number);
  return { bytes: numbers[8], packets: numbers[9], received: numbers[1] };
}

/** The datagrams that the sockets in a process's namespace have dropped. The server would send them again. */
function socketDrops(pid) {
  const [names, values] = readFileSync(`/proc/${pid}/net/snmp`, 'utf8').match(/^Udp:.*/gmu).map((line) => line.split(' '));
  return Number(values[names.indexOf('RcvbufErrors')]);
}

/** The figures of one class without browsers. Small classes run several times, so that the server's idle cost hardly counts. */
export async function measureServer({ server, testbed, kind, traffic, cleanups }) {
  const people = [];
  for (let count = 0; count < kind.rooms; count++) {
    const room = await server.createRoom(kind);
    people.push({ room, sources: Object.keys(traffic.captures), isHost: true, watches: !kind.isLecture });
    for (let number = 1; number < kind.people; number++) people.push({ room, sources: kind.isLecture ? [] : ['camera'], watches: true });
  }
  const tiles = traffic.tiles.slice(0, kind.people - 1);
  const replay = await startReplay(testbed, server, { people, captures: traffic.captures, tiles }, cleanups);
  await sleep(SETTLE_MS);
  const sample = async () => ({ tracks: await replay.arrived(), server: cpuSeconds([server.pid]), clients: cpuSeconds([replay.pid]), ...linkCounters(), drops: socketDrops(replay.pid), ms: performance.now() });
  const [before] = await Promise.all([sample(), sleep(WINDOW_MS)]);
  const after = await sample();
  const rate = (field) => (1000 * (after[field] - before[field])) / (after.ms - before.ms);
  const expected = kind.rooms * (kind.people - 1) + tiles.length * people.filter(({ watches }) => watches).length;
  assert.equal(after.tracks, expected, `only ${after.tracks} of ${expected} tracks have arrived`);
  assert.equal(after.drops, before.drops, "the clients' sockets have dropped datagrams");
  return { cores: rate('server') / kind.rooms, mbps: (8e-6 * rate('bytes')) / kind.rooms, pps: rate('packets') / kind.rooms, received_pps: rate('received') / kind.rooms, generator: rate('clients') };
}
