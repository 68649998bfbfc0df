// Servers behind 1:1 NAT, as cloud providers have them. The network namespace of the tests is the internet: it has the
// browsers, a DNS server, and Pebble in place of Let's Encrypt.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

import { until } from './browser.mjs';
import { addNamespace, ip } from './network.mjs';
import { createCertificates, DOMAIN, launchTrusting, startResolver } from './office.mjs';
import { folder } from './process.mjs';

const INTERNET = '192.0.2.1';
const GATEWAY = '10.0.0.1';
const AUTHORITY = `acme.${DOMAIN}`;

const runIn = ([command, ...words], more, input) => execFileSync(command, [...words, ...more], { input });

/** Creates the internet. `names` has the DNS records, which a test may change, and nodes need the `variables`. */
export async function startInternet() {
  const home = await folder('internet');
  // Without a fixed address, a bridge takes the lowest one of its ports.
  ip('link add internet address 02:00:00:00:00:01 up type bridge');
  ip(`address add ${INTERNET}/24 dev internet`);
  ip('route add default dev internet');
  const names = { [AUTHORITY]: [INTERNET] };
  await startResolver(names, INTERNET);
  await writeFile(join(home, 'resolv.conf'), `nameserver ${INTERNET}\n`);
  // This affects only the mount namespace of the test file.
  execFileSync('mount', ['--bind', join(home, 'resolv.conf'), '/etc/resolv.conf']);
  const roots = await startPebble(home);
  return {
    names,
    variables: [`SSL_CERT_FILE=${roots}`, `PLENARY__TLS__ACME__DIRECTORY=https://${AUTHORITY}:14000/dir`],
    request: (...args) => requestTrusting(roots, ...args),
    launchChromium: () => launchTrusting(home, roots),
  };
}

/** Returns a file with the root of the certificates that Pebble issues, followed by the root of its own certificate. */
async function startPebble(home) {
  const { authority, certificate, key } = await createCertificates(home);
  const [config, roots] = [join(home, 'pebble.json'), join(home, 'roots.pem')];
  const pebble = { listenAddress: ':14000', managementListenAddress: ':14001', certificate, privateKey: key, tlsPort: 443, certificateValidityPeriod: 90 * 86_400 };
  await writeFile(config, JSON.stringify({ pebble }));
  const env = { PATH: process.env.PATH, PEBBLE_VA_NOSLEEP: '1', PEBBLE_WFE_NONCEREJECT: '0' };
  spawn('pebble', ['-config', config, '-dnsserver', `${INTERNET}:53`], { env, stdio: 'ignore' });
  const root = await until('Pebble runs', () => requestTrusting(authority, `https://${AUTHORITY}:14001/roots/0`).catch(() => undefined));
  await writeFile(roots, root + (await readFile(authority, 'utf8')));
  return roots;
}

/** Returns the body of a successful response. */
async function requestTrusting(roots, url, options = {}, body = undefined) {
  const [response] = await once(request(url, { ...options, ca: await readFile(roots), agent: false }).end(body), 'response');
  const content = await text(response);
  if (response.statusCode >= 300) throw new Error(`${url}: ${response.statusCode} ${content}`);
  return content;
}

/** Adds a private network and returns its machines. `addresses` maps their public addresses to private ones. */
export async function addNetwork(addresses, { hairpinning }) {
  const router = await addNamespace();
  ip(`link add uplink${router.pid} up master internet type veth peer name wan netns ${router.pid}`);
  ip('link set wan up', router.there);
  runIn(router.there, ['tee', '/proc/sys/net/ipv4/ip_forward'], '1');
  const nft = (rules) => runIn(router.there, ['nft', rules]);
  nft(`add table router
    add chain router inbound { type nat hook prerouting priority -100; }
    add chain router outbound { type nat hook postrouting priority 100; }
    add chain router firewall { type filter hook forward priority 0; }`);
  const machines = [];
  for (const [address, own] of Object.entries(addresses)) {
    const { pid, there } = await addNamespace();
    const port = `port${pid}`;
    ip(`address add ${address}/24 dev wan`, router.there);
    ip(`link add ${port} up type veth peer name eth0 netns ${pid}`, router.there);
    ip(`address add ${GATEWAY} peer ${own} dev ${port}`, router.there);
    for (const words of ['link set eth0 up', `address add ${own} peer ${GATEWAY} dev eth0`, `route add default via ${GATEWAY}`]) ip(words, there);
    nft(`add rule router inbound ${hairpinning ? '' : 'iif wan'} ip daddr ${address} dnat to ${own}
      add rule router outbound ip saddr ${own} ct original ip daddr != 10.0.0.0/8 snat to ${address}`);
    // With a link that is down, the router would report the loss by ICMP. This way, the machine is silent.
    const cut = () => nft(`add rule router firewall iif ${port} drop; add rule router firewall oif ${port} drop`);
    machines.push({ address, there, cut });
  }
  return machines;
}
