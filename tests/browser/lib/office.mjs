// An office network with a firewall, a DNS server and a certificate authority that its browsers trust. The office is the
// network namespace of the tests. The servers are in another one, on the other side of the firewall.
import { execFile } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { CHROMIUM, launch } from './browser.mjs';
import { FIREFOX, launchFirefox } from './firefox.mjs';
import { addHost, addInterface } from './network.mjs';

const run = promisify(execFile);

export const DOMAIN = 'meet.test';
export const SERVERS = ['192.0.2.11', '192.0.2.12', '192.0.2.13'];
const OFFICE = '192.0.2.1';
const RESOLVER = '127.0.0.53';

/** What the firewall passes on TCP port 443. It drops all other ports, and UDP. */
const PASSES = {
  anything: 'tcp dport 443 accept',
  // The first bytes must be those of a TLS handshake record. Packets without data match neither rule for `@ih`.
  tls: `ct mark 1 accept
    tcp dport 443 @ih,0,16 0x1603 ct mark set 1 accept
    tcp dport 443 @ih,0,8 >= 0 drop
    tcp dport 443 accept`,
};

/** Creates the network. `names` maps DNS names to their addresses, which are always returned in this order. */
export async function startOffice(names) {
  const folder = await mkdtemp(join(tmpdir(), `plenary-${process.pid}-office-`));
  addInterface(`${OFFICE}/24`);
  const outside = await addHost(SERVERS.map((address) => `${address}/24`));
  const resolver = await startResolver(names);
  const certificates = await createCertificates(folder);
  await writeFile(join(folder, 'resolv.conf'), `nameserver ${RESOLVER}\n`);
  return {
    folder,
    ...certificates,
    /** The start of a command that runs on the servers' side of the firewall. */
    outside,
    /** Makes the firewall pass only `tls`, or `anything`, on port 443. It refuses connections to the `refused` addresses. */
    async pass(what, refused = []) {
      const refusals = refused.map((address) => `ip daddr ${address} meta l4proto tcp reject with tcp reset\n`).join('');
      const rules = `flush ruleset\ntable inet firewall { chain out {\ntype filter hook output priority 0; policy drop\noif lo accept\n${refusals}${PASSES[what]}\n}\n}\n`;
      await writeFile(join(folder, 'firewall'), rules);
      await run('nft', ['-f', join(folder, 'firewall')]);
    },
    launchChromium: () => launchTrusting(folder, certificates.authority),
    async launchFirefox() {
      const userDataDir = join(folder, 'profile');
      await trust(userDataDir, certificates.authority);
      return launchFirefox({}, { userDataDir, executablePath: await withOfficeSettings(folder, 'firefox', FIREFOX) });
    },
    async stop() {
      resolver.close();
      await rm(folder, { recursive: true, force: true });
    },
  };
}

/** Starts a Chromium that trusts the authority, and uses the `resolv.conf` in the folder. */
export async function launchTrusting(folder, authority) {
  await trust(join(folder, '.pki', 'nssdb'), authority);
  return launch([], [], await withOfficeSettings(folder, 'chromium', CHROMIUM));
}

/** Answers DNS queries for IPv4 addresses (RFC 1035 §4.1). */
export async function startResolver(names, listen = RESOLVER) {
  const socket = createSocket('udp4');
  socket.on('message', (query, { address, port }) => {
    const labels = [];
    let at = 12;
    for (; query[at] > 0; at += query[at] + 1) labels.push(query.toString('ascii', at + 1, at + 1 + query[at]));
    const found = names[labels.join('.').toLowerCase()];
    const addresses = query.readUInt16BE(at + 1) === 1 ? (found ?? []) : [];
    const header = [query[0], query[1], 0x81, found === undefined ? 0x83 : 0x80, 0, 1, 0, addresses.length, 0, 0, 0, 0];
    // Each record points to the name in the question, and is valid for 300 s.
    const records = addresses.flatMap((one) => [0xc0, 12, 0, 1, 0, 1, 0, 0, 1, 44, 0, 4, ...one.split('.').map(Number)]);
    socket.send(Buffer.from([...header, ...query.subarray(12, at + 5), ...records]), port, address);
  });
  socket.bind(53, listen);
  await once(socket, 'listening');
  return socket;
}

/** Creates an authority, and a certificate for the domain and the names below it. Returns the paths of the files. */
export async function createCertificates(folder) {
  const [authority, authorityKey, certificate, key] = ['authority.pem', 'authority.key', 'site.pem', 'site.key'].map((name) => join(folder, name));
  const create = (...args) => run('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-noenc', '-days', '60', ...args]);
  await create('-subj', '/CN=Office', '-out', authority, '-keyout', authorityKey);
  const extensions = ['basicConstraints=CA:FALSE', `subjectAltName=DNS:${DOMAIN},DNS:*.${DOMAIN}`].flatMap((extension) => ['-addext', extension]);
  await create('-subj', `/CN=${DOMAIN}`, '-out', certificate, '-keyout', key, '-CA', authority, '-CAkey', authorityKey, ...extensions);
  return { authority, certificate, key };
}

/** Creates a certificate database, as both browsers use it, that trusts the authority. */
async function trust(folder, authority) {
  await mkdir(folder, { recursive: true });
  await run('certutil', ['-N', '-d', `sql:${folder}`, '--empty-password']);
  await run('certutil', ['-A', '-d', `sql:${folder}`, '-n', 'Office', '-t', 'C,,', '-i', authority]);
}

/** Writes a script that runs a browser with the office's DNS server and home folder, and returns its path. */
async function withOfficeSettings(folder, name, browser) {
  const script = join(folder, name);
  const inside = 'mount --bind "$HOME/resolv.conf" /etc/resolv.conf && exec "$0" "$@"';
  await writeFile(script, `#!/bin/sh\nHOME='${folder}' exec unshare --mount sh -c '${inside}' '${browser}' "$@"\n`, { mode: 0o755 });
  return script;
}
