// Builds networks in the namespace of a test file, which takes them with it when it ends.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';

/** Whether `run` has given this file a network namespace. */
export const HAS_OWN_NETWORK = process.env.OWN_NETWORK === 'yes';
const INTERFACE = 'card0';
const PEER = 'card0-peer';

/** Runs `ip`, after `prefix` if there is one. It blocks, so that no node or browser starts while the network changes. */
export function ip(words, prefix = []) {
  assert.ok(HAS_OWN_NETWORK, 'this test changes the network: start it with tests/browser/run');
  const [command, ...args] = [...prefix, 'ip', ...words.split(' ')];
  execFileSync(command, args);
}

/** Adds an interface beside loopback. With IPv4 it gets the default route, without which Firefox and libnice offer no candidates. */
export function addInterface(address = '10.98.0.1/24') {
  ip(`link add ${INTERFACE} type veth peer name ${PEER}`);
  for (const end of [INTERFACE, PEER]) ip(`link set ${end} up`);
  ip(`address add ${address} dev ${INTERFACE}`);
  if (!address.includes(':')) ip(`route add default dev ${INTERFACE}`);
}

/** Creates a network namespace, which the process `pid` keeps open. `there` is the prefix of commands that run in it. */
export async function addNamespace() {
  const { pid, stdout } = spawn('unshare', ['--net', 'sh', '-c', 'echo && exec sleep infinity']);
  await once(stdout, 'data');
  const there = ['nsenter', '--target', String(pid), '--net'];
  ip('link set lo up', there);
  return { pid, there };
}

/** Puts a host with these addresses at the other end of the interface. Returns the prefix of commands that run there. */
export async function addHost(addresses) {
  const { pid, there } = await addNamespace();
  ip(`link set ${PEER} netns ${pid}`);
  for (const address of addresses) ip(`address add ${address} dev ${PEER}`, there);
  ip(`link set ${PEER} up`, there);
  return there;
}
