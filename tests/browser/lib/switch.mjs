// Hosts whose links have delay, loss and a limited rate. tests/tun_switch.py emulates the links, and explains their settings.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { setPriority } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';

import { CHROMIUM } from './browser.mjs';
import { ip } from './network.mjs';
import { folder } from './process.mjs';

const SWITCH = fileURLToPath(new URL('../../tun_switch.py', import.meta.url));
/** Chromium takes a device called tun0 for a VPN. */
const DEVICE = 'eth0';
/** Removes an argument of `launch`. Candidates on loopback reach no other host, and would outlast a change of address. */
const WITHOUT_LOOPBACK = 'for word; do shift; [ "$word" = --allow-loopback-in-peer-connection ] || set -- "$@" "$word"; done';

/**
 * Connects hosts with these names, of which the first is the namespace of this process. Needs root. Each of `hosts` has its
 * `address`, the prefix `there` of commands that run on it, and the path `chromium` that starts the browser on it.
 */
export async function startSwitch(names) {
  const child = spawn(SWITCH, ['--name', `plenary-${process.pid}`, '--hosts', names.join()], { stdio: ['pipe', 'pipe', 'inherit'] });
  // Waiting for a core would add jitter.
  setPriority(child.pid, -15);
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const response = async () => {
    const { error, ...result } = JSON.parse((await lines.next()).value ?? '{"error": "it has ended"}');
    assert.ok(error === undefined, `the switch: ${error}`);
    return result;
  };
  const request = (command) => {
    child.stdin.write(`${JSON.stringify(command)}\n`);
    return response();
  };
  const home = await folder('switch');
  const hosts = {};
  for (const [name, { namespace, v4 }] of Object.entries((await response()).hosts)) {
    const isHere = name === names[0];
    const host = (hosts[name] = { there: isHere ? [] : ['ip', 'netns', 'exec', namespace], chromium: join(home, name) });
    ip(`-n ${namespace} link set tun0 ${isHere ? `netns ${process.pid}` : 'down'}`);
    for (const words of [`tun0 name ${DEVICE} addrgenmode none`, `${DEVICE} up`]) ip(`link set ${words}`, host.there);
    assign(host, v4);
    writeFileSync(host.chromium, `#!/bin/sh\n${WITHOUT_LOOPBACK}\nexec ${host.there.join(' ')} '${CHROMIUM}' "$@"\n`, { mode: 0o755 });
  }
  return {
    hosts,
    /** Changes `links`: 'all', or pairs of the sending and the receiving host. */
    set: (links, settings) => request({ links, set: settings }),
    seed: (seed) => request({ seed }),
    /** The counters of all links, by `FROM>TO`. */
    counters: async () => (await request({ stats: true })).links,
    /** Moves a host to another subnet. Packets to its previous address are lost. */
    async move(name) {
      const bytes = hosts[name].address.split('.').map(Number);
      const to = bytes.with(2, (bytes[2] + 1) % 256).join('.');
      await request({ move: name, to });
      assign(hosts[name], to);
    },
    /** Connects this process to a host by a veth pair, so that their packets cost the switch no CPU time. */
    bypass(name) {
      const [here, host] = [hosts[names[0]], hosts[name]];
      ip(`link add direct type veth peer name ${name} netns ${process.pid}`, host.there);
      for (const [from, to, device] of [[here, host, name], [host, here, 'direct']]) {
        ip(`link set ${device} addrgenmode none up`, from.there);
        ip(`route add ${to.address} src ${from.address} dev ${device}`, from.there);
      }
    },
    stop: () => child.stdin.end(),
  };
}

/** TCP gets CUBIC, so that results don't depend on the machine's default. */
function assign(host, address) {
  host.address = address;
  for (const words of ['address flush', `address add ${address}/24 noprefixroute`, 'route replace default congctl cubic']) {
    ip(`${words} dev ${DEVICE}`, host.there);
  }
}
