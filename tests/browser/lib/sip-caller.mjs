// A scripted caller, for what real phones can't do on order or don't report. It has SIP over UDP without a proxy, and G.711 µ-law.
import assert from 'node:assert/strict';
import { randomBytes, randomInt, randomUUID } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';

import { until } from './browser.mjs';
import { saveLog } from './results.mjs';
import { fromMuLaw, indexAfter, readPacket, Srtp, toMuLaw, writePacket } from './rtp.mjs';
import { AMPLITUDE, amplitudes, Listener, sampleOf } from './tones.mjs';

const RATE = 8000;
const PACKET_MS = 20;
const PACKET_SAMPLES = (RATE * PACKET_MS) / 1000;
const PCMU = 0;
const TELEPHONE_EVENT = 101;
const KEYS = '0123456789*#';
/** T1 of RFC 3261. */
const RETRANSMIT_MS = 500;

/** Headers whose value is undefined are left out. A list is a repeated header. */
export function writeMessage(firstLine, headers, body = '') {
  const lines = Object.entries({ ...headers, 'Content-Length': Buffer.byteLength(body) }).flatMap(([name, values]) => [values ?? []].flat().map((value) => `${name}: ${value}`));
  return [firstLine, ...lines, '', body].join('\r\n');
}

function readMessage(text) {
  const end = text.indexOf('\r\n\r\n');
  const [firstLine, ...lines] = text.slice(0, end).split('\r\n');
  const all = (name) => lines.filter((line) => line.toLowerCase().startsWith(`${name.toLowerCase()}:`)).map((line) => line.slice(name.length + 1).trim());
  const [first, second] = firstLine.split(' ');
  return { ...(first === 'SIP/2.0' ? { status: Number(second) } : { method: first }), all, header: (name) => all(name)[0], body: text.slice(end + 4) };
}

/** Resolves to a UDP socket on a free port. */
export async function bind(address) {
  const socket = createSocket('udp4').bind(0, address);
  await once(socket, 'listening');
  return socket;
}

export class ScriptedCaller extends Listener {
  /** The requests that it has received, without retransmissions. */
  requests = [];
  /** The audio packets that it has received: `at`, the address `from`, the own `port`, `ssrc`, `index` and `samples`. */
  packets = [];
  /** The number of packets that failed SRTP's authentication. */
  unauthentic = 0;
  /** Whether it sends RTP. */
  isSending = true;
  hasEnded = false;

  #id = randomUUID();
  #masterKey = randomBytes(30);
  #ssrc = randomInt(2 ** 32);
  #sockets = [];
  #responses = [];
  #indexes = new Map();
  /** The packets of key presses that are still to be sent, in place of audio. */
  #events = [];
  #sequence = 0;
  #sdpVersion = 1;
  #log = '';

  /** `index` is the first sequence number of RTP. */
  constructor({ name = 'the caller', address, number, tone, srtp = false, index = randomInt(2 ** 15) }) {
    super(name);
    Object.assign(this, { address, number, tone, srtp, index });
  }

  /** Calls a SIP URI with a port, and returns the final response. With `offers: false`, the INVITE has no SDP, and the ACK has the answer. */
  async invite(uri, { headers = {}, offers = true } = {}) {
    this.sip = await bind(this.address);
    this.#sockets.push(this.sip.on('message', (data, source) => this.#handleMessage(String(data), source)));
    await this.#openMediaPort();
    Object.assign(this, { target: uri, to: `<${uri}>` });
    const response = await this.#invite(headers, offers);
    if (response.status === 200) this.#startSending();
    else this.hasEnded = true;
    return response;
  }

  /** Like `invite`, for a call that must be answered. */
  async call(uri, options) {
    const response = await this.invite(uri, options);
    assert.equal(response.status, 200, `the call of ${this.name}`);
    return response;
  }

  /** Continues on a new RTP port, which a re-INVITE announces. Returns the response. */
  async moveMedia(address = this.address) {
    await this.#openMediaPort(address);
    this.#sdpVersion += 1;
    return this.#invite({}, true);
  }

  /** Sends a request in the dialog, and returns the final response. */
  async request(method, headers = {}, body = '', branch = randomUUID()) {
    const sequence = (this.#sequence += 1);
    const [text, target] = [this.#writeRequest(method, sequence, branch, headers, body), this.target];
    const responses = () => this.#responses.filter(({ header }) => header('CSeq') === `${sequence} ${method}`);
    const timer = setInterval(() => responses().length === 0 && this.#send(text, target), RETRANSMIT_MS);
    this.#send(text, target);
    return until(`${this.name} gets a response to ${method}`, () => responses().find(({ status }) => status >= 200)).finally(() => clearInterval(timer));
  }

  /** Presses keys by RFC 4733. Only the timestamp tells two presses apart, unless they have a `marker`. */
  async press(keys, { marker = true } = {}) {
    for (const key of keys) {
      // §2.5.1.4: The last packet is sent three times.
      const steps = [1, 2, 3, 3, 3].map((packets, step) => ({ key, step, marker: marker && step === 0, isEnd: packets === 3, duration: packets * PACKET_SAMPLES }));
      this.#events.push(...steps, undefined);
    }
    await until(`${this.name} has pressed ${keys}`, () => this.#events.length === 0 || this.hasEnded);
  }

  async pressByInfo(keys) {
    for (const key of keys) {
      const { status } = await this.request('INFO', { 'Content-Type': 'application/dtmf-relay' }, `Signal=${key}\r\nDuration=100\r\n`);
      assert.equal(status, 200);
    }
  }

  /** The longest time in ms without a packet that has this tone, since a time of `performance.now`. */
  longestSilence(since, tone) {
    const audible = this.packets.filter(({ at, samples }) => at > since && amplitudes(samples, RATE, [tone])[0] > AMPLITUDE / 2);
    const times = [since, ...audible.map(({ at }) => at), performance.now()];
    return Math.max(...times.slice(1).map((at, index) => at - times[index]));
  }

  async hangUp() {
    assert.equal((await this.request('BYE')).status, 200);
    this.hasEnded = true;
  }

  /** Hangs up without waiting for the response. */
  async stop() {
    if (this.timer !== undefined && !this.hasEnded) await this.#send(this.#writeRequest('BYE', this.#sequence + 1, randomUUID()), this.target);
    clearInterval(this.timer);
    for (const socket of this.#sockets.splice(0)) socket.close();
    saveLog(`caller-${this.name.replaceAll(/\W+/gu, '-')}-${this.#id.slice(0, 8)}`, this.#log);
  }

  async #invite(headers, offers) {
    const [branch, sequence] = [randomUUID(), this.#sequence + 1];
    const sdp = [{ 'Content-Type': 'application/sdp' }, this.#sdp()];
    const response = await this.request('INVITE', { ...headers, ...(offers && sdp[0]) }, offers ? sdp[1] : '', branch);
    this.to = response.header('To');
    const isAccepted = response.status === 200;
    if (isAccepted) this.#follow(response);
    // RFC 3261 §17.1.1.3: The ACK of a refusal belongs to the INVITE's transaction.
    this.#send(this.#writeRequest('ACK', sequence, isAccepted ? randomUUID() : branch, ...(isAccepted && !offers ? sdp : [])), this.target);
    return response;
  }

  #sdp() {
    const { address, port } = this.media.address();
    return [
      'v=0', `o=- 1 ${this.#sdpVersion} IN IP4 ${this.address}`, 's=-', `c=IN IP4 ${address}`, 't=0 0',
      `m=audio ${port} RTP/${this.srtp ? 'SAVP' : 'AVP'} ${PCMU} ${TELEPHONE_EVENT}`,
      `a=rtpmap:${PCMU} PCMU/8000`, `a=rtpmap:${TELEPHONE_EVENT} telephone-event/8000`, `a=fmtp:${TELEPHONE_EVENT} 0-15`,
      ...(this.srtp ? [`a=crypto:1 AES_CM_128_HMAC_SHA1_80 inline:${this.#masterKey.toString('base64')}`] : []),
      'a=sendrecv', '',
    ].join('\r\n');
  }

  /** Takes the other side's contact and media address from a message. */
  #follow({ header, body }) {
    this.target = /sip:[^>;]+/u.exec(header('Contact'))?.[0] ?? this.target;
    if (body === '') return;
    this.remote = { address: /^c=IN IP4 (\S+)/mu.exec(body)[1], port: Number(/^m=audio (\d+)/mu.exec(body)[1]) };
    // Like baresip, it keeps the first key.
    if (this.srtp) this.keys ??= { own: new Srtp(this.#masterKey), remote: new Srtp(Buffer.from(/inline:([\w+/]+)/u.exec(body)[1], 'base64')) };
  }

  get #contact() {
    return `<sip:${this.number}@${this.address}:${this.sip.address().port}>`;
  }

  #writeRequest(method, sequence, branch, headers = {}, body = '') {
    return writeMessage(`${method} ${this.target} SIP/2.0`, {
      Via: `SIP/2.0/UDP ${this.address}:${this.sip.address().port};branch=z9hG4bK${branch};rport`,
      'Max-Forwards': 70,
      From: `<sip:${this.number}@${this.address}>;tag=${this.#id.slice(0, 8)}`,
      To: this.to,
      'Call-ID': this.#id,
      CSeq: `${sequence} ${method}`,
      Contact: this.#contact,
      ...headers,
    }, body);
  }

  #send(text, uri) {
    const [, address, port = 5060] = /([\d.]+)(?::(\d+))?$/u.exec(uri);
    this.#log += `${new Date().toISOString()} to ${address}:${port}\n${text}\n`;
    return new Promise((resolve) => (this.#sockets.length > 0 ? this.sip.send(text, Number(port), address, resolve) : resolve()));
  }

  #handleMessage(text, { address, port }) {
    this.#log += `${new Date().toISOString()} from ${address}:${port}\n${text}\n`;
    const message = readMessage(text);
    const { method, header, all } = message;
    if (method === undefined) this.#responses.push(message);
    if (method === undefined || method === 'ACK') return;
    const respond = (status, headers, body) => {
      const copied = Object.fromEntries(['Via', 'From', 'To', 'Call-ID', 'CSeq'].map((name) => [name, all(name)]));
      this.#send(writeMessage(`SIP/2.0 ${status}`, { ...copied, ...headers }, body), `${address}:${port}`);
    };
    if (!this.requests.some((known) => known.header('Via') === header('Via'))) {
      // RFC 3261 §12.2.2
      if (this.hasEnded) return respond('481 Call Does Not Exist');
      if (this.requests.some((known) => parseInt(known.header('CSeq')) >= parseInt(header('CSeq')))) return respond('500 Out of Order');
      this.requests.push({ ...message, from: address });
      if (['INVITE', 'UPDATE'].includes(method)) this.#follow(message);
      if (method === 'BYE') this.hasEnded = true;
    }
    const headers = { Contact: this.#contact, 'Session-Expires': header('Session-Expires') };
    if (method === 'INVITE') respond('200 OK', { ...headers, 'Content-Type': 'application/sdp' }, this.#sdp());
    else respond('200 OK', headers);
  }

  async #openMediaPort(address = this.address) {
    this.media = await bind(address);
    const { port } = this.media.address();
    this.#sockets.push(this.media.on('message', (data, source) => this.#handlePacket(data, source.address, port)));
  }

  #handlePacket(data, from, port) {
    const { type, sequence, ssrc } = readPacket(data);
    if (type !== PCMU) return;
    const index = indexAfter(this.#indexes.get(ssrc), sequence);
    const packet = this.srtp ? this.keys?.remote.unprotect(data, index) : data;
    // Before the answer has arrived, there is no key.
    if (packet === undefined) return void (this.unauthentic += Number(this.keys !== undefined));
    this.#indexes.set(ssrc, index);
    const samples = Float32Array.from(readPacket(packet).payload, fromMuLaw);
    this.packets.push({ at: performance.now(), from, port, ssrc, index, samples });
    this.addSamples(samples, RATE);
  }

  #startSending() {
    const started = performance.now();
    let sent = 0;
    this.timer = setInterval(() => {
      for (; sent < (performance.now() - started) / PACKET_MS; sent++) {
        if (this.isSending && !this.hasEnded) this.#sendPacket(sent * PACKET_SAMPLES);
      }
    }, PACKET_MS / 4);
  }

  #sendPacket(timestamp) {
    const event = this.#events.shift();
    const content = event === undefined ? this.#audio(timestamp) : eventPacket(event, timestamp);
    const packet = writePacket({ ...content, index: this.index, ssrc: this.#ssrc });
    this.media.send(this.keys?.own.protect(packet, this.index) ?? packet, this.remote.port, this.remote.address);
    this.index += 1;
  }

  #audio(timestamp) {
    const payload = Uint8Array.from({ length: PACKET_SAMPLES }, (_, index) => toMuLaw(sampleOf(this.tone ?? 0, timestamp + index, RATE)));
    return { type: PCMU, timestamp, payload };
  }
}

/** All packets of an event have the timestamp of its start. */
function eventPacket({ key, step, marker, isEnd, duration }, now) {
  const volume = 10;
  const payload = Buffer.from([KEYS.indexOf(key), (isEnd ? 0x80 : 0) | volume, duration >> 8, duration & 0xff]);
  return { type: TELEPHONE_EVENT, marker, timestamp: now - step * PACKET_SAMPLES, payload };
}
