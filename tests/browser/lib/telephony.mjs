// Nodes with SIP trunks, their meetings, and those who join them by telephone or in a browser.
//
// Each node has a network namespace of its own, so it listens on the default ports and sends from its own address. A bridge joins them
// to the namespace of the test, which has the phones, the providers and the browsers.
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { join as joinCall, newPage, signedIn, until } from './browser.mjs';
import { ACCOUNT, startKamailio } from './kamailio.mjs';
import { addNamespace, ip } from './network.mjs';
import { errorLines, folder, runCommand, startProcess } from './process.mjs';
import { startProxy } from './proxy.mjs';
import { ask, post } from './rest.mjs';
import { PageListener, writeTonePrompts } from './tones.mjs';

const run = promisify(execFile);

/** The address of the phones. It is the trunk `campus`, and the providers' address for media. */
export const CAMPUS = '192.0.2.1';
/** An address of the test that belongs to no trunk. */
export const STRANGER = '192.0.2.99';
/** The providers' addresses. Each is a trunk, which is named after its transport. */
const PROVIDERS = { udp: '192.0.2.5', tcp: '192.0.2.6', tls: '192.0.2.7' };
const NODES = ['192.0.2.11', '192.0.2.12', '192.0.2.13'];
/** The addresses above are not private, so the HTTP port serves them no metrics. */
const METRICS_PORT = 4502;
const BRIDGE = 'bridge0';
const DOMAIN = 'meet.test';

/** The numbers of the trunks. Tones replace only the English prompts. */
export const NUMBERS = { campus: '+15550100', german: '+15550101', udp: '+15550102', tcp: '+15550103', tls: '+15550104' };
/** The start of all callers' numbers. */
const CALLERS = '+1555777';

/**
 * Starts `nodes` nodes, and a Kamailio for each transport in `providers`, at which they register. `settings` are lines for `[telephone]`.
 * Call this once in a file.
 */
export async function startTelephony({ nodes = 3, providers = [], settings = '' } = {}) {
  const site = new Site();
  try {
    await site.start(NODES.slice(0, nodes), providers, settings);
    return site;
  } catch (error) {
    await site.stop();
    throw error;
  }
}

class Site {
  nodes = [];
  providers = {};
  #callers = 0;

  async start(addresses, transports, settings) {
    ip(`link add ${BRIDGE} type bridge`);
    for (const address of [CAMPUS, STRANGER, ...Object.values(PROVIDERS)]) ip(`address add ${address}/24 dev ${BRIDGE}`);
    ip(`link set ${BRIDGE} up`);
    // Firefox offers no candidates without it.
    ip(`route add default dev ${BRIDGE}`);
    const home = await folder('telephony');
    this.tls = await createCertificates(home);
    await writeTonePrompts(home);
    for (const transport of transports) this.providers[transport] = await startKamailio({ address: PROVIDERS[transport], transport, ...this.tls });
    for (const address of addresses) this.nodes.push(await Node.create(address, this.tls, this.#configuration(home, settings)));

    const [first, ...others] = this.nodes;
    await first.start('--init');
    for (const node of others) await node.start('--join', `${first.address}:4510`, '--token', /plenary-join_\S+/u.exec(await first.run('token'))[0]);
    await this.untilSettled();
  }

  #configuration(prompts, settings) {
    const accounts = Object.values(this.providers).map(({ host, transport }) => `[[telephone.trunks]]
      name = "${transport}"
      server = "sip:${host};transport=${transport}"
      username = "${ACCOUNT.username}"
      password = "${ACCOUNT.password}"
      media_addresses = ["${CAMPUS}"]
      ca_file = "${this.tls.authority}"
      numbers = [{ number = "${NUMBERS[transport]}", label = "Provider", language = "en" }]`);
    return `[telephone]
      tls_listen = "0.0.0.0:5061"
      prompts = "${prompts}"
      ${settings}
      [[telephone.trunks]]
      name = "campus"
      addresses = ["${CAMPUS}"]
      ca_file = "${this.tls.authority}"
      numbers = [{ number = "${NUMBERS.campus}", label = "Campus", language = "en" }, { number = "${NUMBERS.german}", label = "Berlin", language = "de" }]
      ${accounts.join('\n')}`;
  }

  /** Waits until all nodes are ready and vote, and the first one holds all registrations. */
  async untilSettled() {
    for (const node of this.nodes) {
      await until(`node ${node.id} is ready`, () => fetch(`${node.origin}/readyz`).then(({ ok }) => ok));
      await until('all nodes are voters', async () => (await node.status()).raft.voters.length === this.nodes.length);
    }
    await this.untilRegistered(this.nodes[0]);
  }

  async untilRegistered(node) {
    for (const [name, provider] of Object.entries(this.providers)) {
      const holds = async () => provider.registrant() === node.address && (await node.metric('plenary_telephone_registered', `trunk="${name}"`)) === 1;
      await until(`node ${node.id} holds the registration of the trunk ${name}`, holds);
    }
  }

  /** The sum of a metric over these nodes. */
  async metric(name, nodes = this.nodes) {
    return (await Promise.all(nodes.map((node) => node.metric(name)))).reduce((sum, value) => sum + value);
  }

  /** Creates a caller of this class with a number of their own. They are disconnected when the test ends. */
  phone(t, Phone, options = {}) {
    const phone = new Phone({ address: CAMPUS, number: `${CALLERS}${1000 + this.#callers++}`, authority: this.tls.authority, ...options });
    t.after(() => phone.stop());
    return phone;
  }

  /** Also checks the nodes' logs. */
  async stop() {
    await Promise.all([...this.nodes.map((node) => node.kill('SIGKILL')), ...Object.values(this.providers).map((provider) => provider.stop())]);
    const log = this.nodes.map((node) => node.log).join('');
    assert.deepEqual(errorLines(log), []);
    assert.deepEqual(log.split('\n').filter((line) => line.includes(CALLERS.slice(1)) || line.includes(ACCOUNT.password)), [], 'numbers and passwords stay out of the log');
  }
}

/** Creates an authority, and one certificate for all servers. Returns the paths of the files. */
async function createCertificates(home) {
  const [authority, authorityKey, certificate, key] = ['authority.pem', 'authority.key', 'server.pem', 'server.key'].map((name) => join(home, name));
  const create = (...args) => run('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-noenc', '-days', '60', ...args]);
  await create('-subj', '/CN=Campus', '-out', authority, '-keyout', authorityKey);
  // Linphone looks for an address only among the DNS names.
  const names = [`DNS:${DOMAIN}`, ...[PROVIDERS.tls, ...NODES].flatMap((address) => [`IP:${address}`, `DNS:${address}`])];
  const extensions = ['basicConstraints=CA:FALSE', `subjectAltName=${names}`].flatMap((extension) => ['-addext', extension]);
  await create('-subj', `/CN=${DOMAIN}`, '-out', certificate, '-keyout', key, '-CA', authority, '-CAkey', authorityKey, ...extensions);
  return { authority, certificate, key };
}

class Node {
  #processes = [];

  static async create(address, { certificate, key }, telephone) {
    const { pid, there } = await addNamespace();
    ip(`link add node${pid} type veth peer name card0 netns ${pid}`);
    ip(`link set node${pid} master ${BRIDGE} up`);
    for (const words of [`address add ${address}/24 dev card0`, 'link set card0 up', 'route add default dev card0']) ip(words, there);
    const home = await folder(address);
    await writeFile(join(home, 'plenary.toml'), `data_dir = "${home}/data"
      http = { listen = "${address}:4500", metrics_listen = "${address}:${METRICS_PORT}", warm_standby = false }
      tls = { domain = "${DOMAIN}", certificate = "${certificate}", key = "${key}" }
      control.listen = "${address}:4510"
      media_link.listen = "${address}:4511"
      media = { listen = "${address}:4520", workers = 1, placement = "arrival" }
      limits = { requests = 0, meetings = 0, joins = 0 }
      auth.guest_users = true
      ${telephone}\n`);
    return Object.assign(new Node(), { address, home, there, origin: `http://${address}:4500` });
  }

  get log() {
    return this.#processes.map(({ log }) => log()).join('');
  }

  get pid() {
    return this.#processes.at(-1).pid;
  }

  /** Starts the node with these options, and waits until it is ready. */
  async start(...options) {
    const started = await startProcess(['node', '--config', join(this.home, 'plenary.toml'), ...options], this.home, /^ready .* node=(\d+)/u, { prefix: this.there });
    this.#processes.push(started);
    this.id = Number(started.found[1]);
  }

  /** Sends a signal, and waits until the process has ended. */
  async kill(signal) {
    await this.#processes.at(-1)?.kill(signal);
  }

  /** Runs a command that talks to this node, and returns its output. */
  run(...words) {
    return runCommand(...words, '--data-dir', join(this.home, 'data'));
  }

  /** Makes the node's firewall drop the incoming packets that match this expression of nftables. */
  block(match) {
    this.#nft(`table inet firewall { chain in { type filter hook input priority 0; ${match} drop; }; }`);
  }

  unblock() {
    this.#nft('flush ruleset');
  }

  #nft(rules) {
    execFileSync(this.there[0], [...this.there.slice(1), 'nft', rules]);
  }

  async status() {
    return JSON.parse(await this.run('cluster', 'status', '--json'));
  }

  /** What `plenary doctor` finds about the telephone, as far as it needs a fix. */
  async diagnose() {
    const [command, ...words] = [...this.there, process.env.PLENARY_BIN, 'doctor', '--json', '--config', join(this.home, 'plenary.toml')];
    const { stdout } = await run(command, words).catch((error) => (error.code === 1 ? error : Promise.reject(error)));
    return JSON.parse(stdout).findings.filter(({ check, fix }) => check === 'telephone' && fix);
  }

  /** The sum of the series that have this label. */
  async metric(name, label = '') {
    const lines = (await (await fetch(`http://${this.address}:${METRICS_PORT}/metrics`)).text()).split('\n');
    return lines.filter((line) => line.split(/[{ ]/u)[0] === name && line.includes(label)).reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
  }

  /** The SIP URI at which the campus reaches this node. */
  uri(transport = 'udp', number = NUMBERS.campus) {
    return `sip:${number}@${this.address}:${transport === 'tls' ? 5061 : 5060}`;
  }
}

/** The SIP URI that a provider forwards to the node that has registered. */
export const uriAt = ({ host, transport }) => `sip:${NUMBERS[transport]}@${host}`;

/** A meeting that is open to callers. Its host acts through the REST API of one node. */
export class Meeting {
  static async create(node, settings = {}) {
    const { token } = await post(node.origin, '/api/auth/guest', { name: 'Host' });
    const body = { meeting_name: 'Dial-in', meeting_type: 'instant', guests_allowed: true, telephone_enabled: true, ...settings };
    const { id, telephone } = await post(node.origin, '/api/meeting', body, token);
    return Object.assign(new Meeting(), { node, token, id, code: telephone?.code });
  }

  static async start(node, settings) {
    const meeting = await Meeting.create(node, settings);
    await meeting.ask('POST', '/start', {});
    return meeting;
  }

  /** Sends a request for a path below the meeting. */
  ask(method, path, body) {
    return ask(method, this.node.origin, `/api/meeting/${this.id}${path}`, { body, token: this.token });
  }

  /** Calls, enters the code, and waits for the prompt that follows. */
  async dial(phone, uri, prompt = 'joined') {
    await phone.call(uri);
    await phone.hearsPrompt('welcome');
    await phone.press(`${this.code}#`);
    await phone.hearsPrompt(prompt);
    return phone;
  }

  /** Waits until a list of participants has the caller, with their masked number, and `condition` holds. Returns the entry. */
  entryOf(phone, condition = () => true, list = '/participants') {
    return until(`${list} has ${phone.name} with ${condition}`, async () => {
      const { participants } = await this.ask('GET', list);
      return participants.find((entry) => entry.name === `•••• ${phone.number.slice(-4)}` && condition(entry));
    });
  }

  /** Opens a breakout room with these participants. Needs the feature. */
  async openBreakoutRoom(participants) {
    const { rooms } = await this.ask('POST', '/breakout-rooms', { rooms: ['Ideas'] });
    await this.ask('POST', '/breakout-rooms/assign', { room_id: rooms[0].id, participant_ids: participants });
    await this.ask('PATCH', '/breakout-rooms', { open: true });
  }

  /** Joins in a browser, on a node. Returns a listener, who is in the call until the test ends. */
  async join(t, browser, node, { name, tone, isHost = false }) {
    // Only a page from loopback gets a microphone without TLS.
    const proxy = await startProxy([node.origin]);
    t.after(() => proxy.stop());
    const person = new PageListener(name, await newPage(browser, { reducedMotion: 'reduce', deviceScaleFactor: 0.5 }), tone);
    await person.prepare();
    if (isHost) await signedIn(this.token)(person.page);
    await person.page.goto(`${proxy.origin}/m/${this.id}`);
    await person.page.getByTestId('meter').waitFor();
    await joinCall(person.page, name);
    return person;
  }
}

/** Waits until each of these hears the tones of all the others, and neither their own nor any other. `silent` are heard by nobody. */
export function hearEachOther(speakers, silent = []) {
  return Promise.all([...speakers, ...silent].map((one) => one.hears(...speakers.filter((other) => other !== one).map(({ tone }) => tone))));
}

export const untilEnded = (phone) => until(`the call of ${phone.name} has ended`, () => phone.hasEnded);
