// Reads the sender reports that Chromium received from its WebRTC event log (`--webrtc-event-logging`).
//
// The log is a protobuf stream (libwebrtc, logging/rtc_event_log/rtc_event_log2.proto): field 4 of EventStream is a
// batch of received RTCP packets. Field 2 has its first packet. Field 102 has the others: first all their lengths
// (varints), then all their bytes (encoder/blob_encoding.h).
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';

const INCOMING_RTCP = 4;
const FIRST_PACKET = 2;
const PACKETS = 3;
const OTHER_PACKETS = 102;
/** The maximum delay of the log: Chromium writes it every five seconds, and only starts when it is idle. */
const WRITTEN_WITHIN_MS = 30_000;
/** The difference between the epochs of NTP and Unix (RFC 5905 §6). */
const NTP_TO_UNIX_MS = 2_208_988_800_000;
/** RFC 3550 §12.1. */
const SENDER_REPORT = 200;

/**
 * The sender reports that a browser has received until now, from its logs in a folder, by SSRC: `{ ntp, rtp }` in
 * milliseconds and RTP units, in order. The connection must stay open until this returns: a connection that closes
 * before its log has started has none.
 */
export async function senderReports(folder) {
  const now = Date.now() + NTP_TO_UNIX_MS;
  for (const until = performance.now() + WRITTEN_WITHIN_MS; performance.now() < until; ) {
    const found = await written(folder);
    if ([...found.values()].some((reports) => reports.at(-1).ntp >= now)) return found;
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
  throw new Error(`no recent log within ${WRITTEN_WITHIN_MS} ms`);
}

/** The sender reports in the logs so far. */
async function written(folder) {
  const found = new Map();
  for (const file of (await readdir(folder)).sort()) {
    for (const [field, batch] of fields(await readFile(join(folder, file)))) {
      if (field !== INCOMING_RTCP) continue;
      for (const packet of packets(batch)) collect(packet, found);
    }
  }
  return found;
}

/** The maximum deviation of a source's reports from a straight line with `rate` RTP units per second, in milliseconds. */
export function drift(reports, rate) {
  const [first] = reports;
  const off = reports.map(({ ntp, rtp }) => (((rtp - first.rtp) | 0) * 1000) / rate - (ntp - first.ntp));
  return Math.max(...off) - Math.min(...off);
}

/** The fields of a message as [number, value]; values are numbers or bytes. */
function* fields(bytes) {
  for (let at = 0; at < bytes.length; ) {
    let key, value;
    [key, at] = varint(bytes, at);
    [value, at] = varint(bytes, at);
    const kind = key & 7;
    // A log that is still being written can end anywhere.
    if (kind === 2 && at + value > bytes.length) return;
    if (kind === 0) yield [key >>> 3, value];
    else if (kind === 2) yield [key >>> 3, bytes.subarray(at, (at += value))];
    else throw new Error(`not an event log: wire type ${kind} at ${at}`);
  }
}

function* packets(batch) {
  const { [FIRST_PACKET]: first, [PACKETS]: count = 0, [OTHER_PACKETS]: others } = Object.fromEntries(fields(batch));
  if (first !== undefined) yield first;
  if (others === undefined) return;
  const lengths = [];
  let at = 0;
  for (let index = 0; index < count; index++) {
    let length;
    [length, at] = varint(others, at);
    lengths.push(length);
  }
  for (const length of lengths) yield others.subarray(at, (at += length));
}

/** Collects the sender reports of a compound packet (RFC 3550 §6.4.1). */
function collect(compound, found) {
  for (let at = 0; at + 4 <= compound.length; at += 4 * (compound.readUInt16BE(at + 2) + 1)) {
    if (compound[at + 1] !== SENDER_REPORT) continue;
    const ssrc = compound.readUInt32BE(at + 4);
    const ntp = compound.readUInt32BE(at + 8) * 1000 + (compound.readUInt32BE(at + 12) / 2 ** 32) * 1000;
    if (!found.has(ssrc)) found.set(ssrc, []);
    found.get(ssrc).push({ ntp, rtp: compound.readUInt32BE(at + 16) });
  }
}

/** Decodes the varint at `at`; returns the value and where it ends. Values above 2^53 are inexact, which no test needs. */
function varint(bytes, at) {
  let value = 0;
  for (let shift = 1; ; shift *= 128) {
    const byte = bytes[at++];
    if (byte === undefined) return [value, bytes.length];
    value += (byte & 127) * shift;
    if (byte < 128) return [value, at];
  }
}
