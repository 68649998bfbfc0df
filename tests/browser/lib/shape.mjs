// Limits the bandwidth to one page, identified by its media port. Only for tests in their own network namespace.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

const run = promisify(execFile);
const tc = (...words) => run('tc', words.join(' ').split(' '));

/** The port on which a page receives media. */
const port = (page) =>
  page.evaluate(async () => {
    const stats = await window.plenary.pc.getStats();
    const { selectedCandidatePairId: pair } = [...stats.values()].find(({ type }) => type === 'transport');
    return stats.get(stats.get(pair).localCandidateId).port;
  });

/** The small burst separates datagrams that were sent together, as a real link does. */
const bucket = ({ kbps, queue }) => `dev lo parent 1:2 handle 2: tbf rate ${kbps}kbit burst 2000 limit ${queue}`;

/** Limits the bandwidth to a page to `kbps` kbit/s, with a queue of `queue` bytes. */
export async function limitBandwidth(page, limit) {
  await tc('qdisc add dev lo root handle 1: htb default 1');
  for (const one of [1, 2]) await tc(`class add dev lo parent 1: classid 1:${one} htb rate 10gbit quantum 60000`);
  await tc(`qdisc add ${bucket(limit)}`);
  await tc(`filter add dev lo parent 1: protocol ip u32 match ip dport ${await port(page)} 0xffff flowid 1:2`);
}

/** Changes the limit. */
export const changeLimit = (limit) => tc(`qdisc change ${bucket(limit)}`);

/** Removes the limit. */
export const removeLimit = () => tc('qdisc del dev lo root');

/**
 * Drops this share of the UDP packets from a port.
 *
 * @param {number} from
 * @param {number} share
 */
export const losePackets = (from, share) => run('iptables', `-A INPUT -p udp --sport ${from} -m statistic --mode random --probability ${share} -j DROP`.split(' '));

/**
 * Drops this share of the media packets that a page sends. Returns a function that extends the loss to the page's
 * present connection, since a page on a busy machine may move to another node.
 *
 * @param {import('playwright-core').Page} page
 * @param {number} share
 * @returns {Promise<() => Promise<void>>}
 */
export async function loseUplink(page, share) {
  const ports = new Set();
  const follow = async () => {
    const now = await port(page).catch(() => undefined);
    if (now === undefined || ports.has(now)) return;
    ports.add(now);
    await losePackets(now, share);
  };
  await follow();
  return follow;
}

/** Ends all loss. */
export const removeLoss = () => run('iptables', ['-F', 'INPUT']);
