// A caller that is cheap enough to run hundreds of times: all share one SIP socket and one clock, and none decodes.
import { randomInt, randomUUID } from 'node:crypto';

import { until } from '../../lib/browser.mjs';
import { writePacket } from '../../lib/rtp.mjs';
import { bind, writeMessage } from '../../lib/sip-caller.mjs';

export const PACKET_MS = 20;
export const PACKET_BYTES = 160;
export const PAYLOAD_TYPES = { PCMU: 0, G722: 9 };
const ADDRESS = '127.0.0.1';
const TELEPHONE_EVENT = 101;
/** A phone's jitter buffer hides shorter gaps between packets. */
const AUDIBLE_GAP_MS = 60;

export class Trunk {
  callers = new Map();

  static async connect(port) {
    const trunk = Object.assign(new Trunk(), { port, socket: await bind(ADDRESS) });
    trunk.socket.on('message', (data) => trunk.callers.get(/^Call-ID: (\S+)/mu.exec(data)?.[1])?.handleMessage(String(data)));
    // Each millisecond has a twentieth of the callers, as their clocks are independent.
    const started = performance.now();
    let step = 0;
    trunk.timer = setInterval(() => {
      for (; step < performance.now() - started; step++) {
        for (const caller of trunk.callers.values()) if (caller.phase === step % PACKET_MS) caller.tick();
      }
    }, 1);
    return trunk;
  }

  /** Calls and enters the code. Returns the caller, whose `status` is that of the node's response. `sound` is sent in a loop. */
  async dial(code, codec, sound) {
    const caller = new Caller(this, await bind(ADDRESS), codec, sound);
    this.callers.set(caller.id, caller);
    caller.invite(code);
    await until('the node responds', () => caller.status);
    return caller;
  }

  close() {
    clearInterval(this.timer);
    for (const socket of [this.socket, ...[...this.callers.values()].map(({ media }) => media)]) socket.close();
  }
}

class Caller {
  id = randomUUID();
  phase = randomInt(PACKET_MS);
  sent = 0;
  received = 0;
  gaps = 0;
  hasEnded = false;
  /** Gets each packet and the function that sends it. */
  line = (packet, send) => send(packet);
  /** Gets each received payload. */
  listen = () => {};
  #keys = [];

  constructor(trunk, media, codec, sound) {
    Object.assign(this, { trunk, media, codec, sound, offset: randomInt(sound.length / PACKET_BYTES) });
    media.on('message', (packet) => {
      const now = performance.now();
      if (now - this.receivedAt > AUDIBLE_GAP_MS) this.gaps += 1;
      [this.received, this.receivedAt] = [this.received + 1, now];
      this.listen(packet.subarray(12));
    });
  }

  invite(code) {
    this.#keys = [...code].map(Number);
    const media = `m=audio ${this.media.address().port} RTP/AVP ${PAYLOAD_TYPES[this.codec]} ${TELEPHONE_EVENT}`;
    const sdp = ['v=0', `o=- 1 1 IN IP4 ${ADDRESS}`, `c=IN IP4 ${ADDRESS}`, media, `a=rtpmap:${TELEPHONE_EVENT} telephone-event/8000`, ''];
    this.#request('INVITE', `<sip:1@${ADDRESS}>`, { 'Content-Type': 'application/sdp' }, sdp.join('\r\n'));
  }

  handleMessage(text) {
    if (text.startsWith('BYE ')) this.hasEnded = true;
    if (!text.startsWith('SIP/2.0 ')) return;
    this.status = Number(text.split(' ')[1]);
    this.#request('ACK', /^To: (.*)\r/mu.exec(text)[1]);
    if (this.status === 200) this.remotePort = Number(/^m=audio (\d+)/mu.exec(text)[1]);
  }

  tick() {
    if (this.remotePort === undefined || this.hasEnded) return;
    const [key, start] = [this.#keys.shift(), ((this.offset + this.sent) * PACKET_BYTES) % this.sound.length];
    const sound = { type: PAYLOAD_TYPES[this.codec], payload: this.sound.subarray(start, start + PACKET_BYTES) };
    const content = key === undefined ? sound : { type: TELEPHONE_EVENT, payload: Buffer.from([key, 0x80, 0, PACKET_BYTES]) };
    const packet = writePacket({ ...content, index: this.sent, timestamp: this.sent * PACKET_BYTES, ssrc: 1 });
    this.sent += 1;
    this.line(packet, (one) => this.media.send(one, this.remotePort, ADDRESS));
  }

  #request(method, to, headers = {}, body = '') {
    const own = `${ADDRESS}:${this.trunk.socket.address().port}`;
    const common = { Via: `SIP/2.0/UDP ${own};branch=z9hG4bK${randomUUID()}`, From: `<sip:+15550100@${own}>;tag=1`, Contact: `<sip:${own}>` };
    const text = writeMessage(`${method} sip:1@${ADDRESS} SIP/2.0`, { ...common, To: to, 'Call-ID': this.id, CSeq: `1 ${method}`, ...headers }, body);
    this.trunk.socket.send(text, this.trunk.port, ADDRESS);
  }
}
