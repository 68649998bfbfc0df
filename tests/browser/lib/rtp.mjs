// RTP with G.711 µ-law, and SRTP with AES_CM_128_HMAC_SHA1_80 (RFC 3711), for the scripted caller.
import { createCipheriv, createHmac } from 'node:crypto';

const HEADER_BYTES = 12;
const TAG_BYTES = 10;
const BIAS = 0x84;

/** Encodes a sample from -1 to 1. */
export function toMuLaw(sample) {
  const magnitude = Math.min(Math.round(Math.abs(sample) * 32_768) + BIAS, 0x7fff);
  const exponent = 24 - Math.clz32(magnitude);
  return ~((sample < 0 ? 0x80 : 0) | (exponent << 4) | ((magnitude >> (exponent + 3)) & 15)) & 0xff;
}

export function fromMuLaw(byte) {
  const magnitude = ((((~byte & 15) << 3) + BIAS) << ((~byte >> 4) & 7)) - BIAS;
  return (byte & 0x80 ? magnitude : -magnitude) / 32_768;
}

/** `index` is the sequence number with its rollovers. */
export function writePacket({ type, marker = false, index, timestamp, ssrc, payload }) {
  const header = Buffer.from([0x80, type | (marker ? 0x80 : 0), ...Buffer.alloc(10)]);
  header.writeUInt16BE(index % 2 ** 16, 2);
  header.writeUInt32BE(timestamp % 2 ** 32, 4);
  header.writeUInt32BE(ssrc, 8);
  return Buffer.concat([header, payload]);
}

/** Reads a packet without contributing sources or extensions. */
export const readPacket = (packet) => ({ type: packet[1] & 0x7f, sequence: packet.readUInt16BE(2), ssrc: packet.readUInt32BE(8), payload: packet.subarray(HEADER_BYTES) });

/** The index with this sequence number that is nearest to the last one (RFC 3711 §3.3.1). */
export const indexAfter = (last, sequence) => (last === undefined ? sequence : last + (((sequence - last) << 16) >> 16));

/** AES in counter mode. `bytes` are added to the salt, from the offset `at`. */
function crypt(key, salt, at, bytes, data) {
  const counter = Buffer.concat([salt], 16);
  bytes.forEach((byte, index) => (counter[at + index] ^= byte));
  return createCipheriv('aes-128-ctr', key, counter).update(data);
}

/** One direction of SRTP. */
export class Srtp {
  /** `master` has the key and the salt, as in SDES. */
  constructor(master) {
    const derive = (length, label) => crypt(master.subarray(0, 16), master.subarray(16), 7, [label], Buffer.alloc(length));
    [this.key, this.authenticationKey, this.salt] = [16, 20, 14].map(derive);
  }

  protect(packet, index) {
    const encrypted = this.#crypt(packet, index);
    return Buffer.concat([encrypted, this.#tag(encrypted, index)]);
  }

  /** Returns nothing if the packet is not authentic. */
  unprotect(packet, index) {
    const encrypted = packet.subarray(0, -TAG_BYTES);
    return index >= 0 && this.#tag(encrypted, index).equals(packet.subarray(-TAG_BYTES)) ? this.#crypt(encrypted, index) : undefined;
  }

  #crypt(packet, index) {
    const position = Buffer.concat([packet.subarray(8, 12)], 10);
    position.writeUIntBE(index, 4, 6);
    return Buffer.concat([packet.subarray(0, HEADER_BYTES), crypt(this.key, this.salt, 4, position, packet.subarray(HEADER_BYTES))]);
  }

  #tag(packet, index) {
    const rollovers = Buffer.alloc(4);
    rollovers.writeUInt32BE(Math.floor(index / 2 ** 16));
    return createHmac('sha1', this.authenticationKey).update(packet).update(rollovers).digest().subarray(0, TAG_BYTES);
  }
}
