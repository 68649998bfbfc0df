// Floods a node of the test's own network with SIP messages, at a fixed rate. It runs in a thread, so that the callers keep their pace.
import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';

import { HAS_OWN_NETWORK } from './network.mjs';
import { bind, writeMessage } from './sip-caller.mjs';

/** Each burst has so many datagrams from each of the two senders, and one TCP connection. That makes 4,000 datagrams a second. */
const BURST_SIZE = 40;
const BURST_MS = 20;

/**
 * Sends valid requests from the address `stranger`, and invalid ones from the address `trunk`, to `node`. Resolves to the number of
 * `messages`, and the bytes that each sender has `sent` and `received`.
 */
export async function flood(options) {
  assert.ok(HAS_OWN_NETWORK, 'this test floods a network: start it with tests/browser/run');
  const [result] = await once(new Worker(new URL(import.meta.url), { workerData: options, execArgv: [] }), 'message');
  return result;
}

function request(method, { address, port }, node, headers = {}, body = '') {
  const id = randomUUID();
  const usual = { Via: `SIP/2.0/UDP ${address}:${port};branch=z9hG4bK${id};rport`, 'Max-Forwards': 70, From: `<sip:100@${address}>;tag=${id}`, To: `<sip:100@${node}>` };
  return writeMessage(`${method} sip:100@${node} SIP/2.0`, { ...usual, 'Call-ID': id, CSeq: `1 ${method}`, Contact: `<sip:100@${address}:${port}>`, ...headers }, body);
}

/** What scanners send. */
const FOREIGN = ['OPTIONS', 'REGISTER', 'INVITE'].map((method) => (from, node) => request(method, from, node));

const INVALID = [
  () => randomBytes(600),
  (from, node) => request('INVITE', from, node).slice(0, 150),
  (from, node) => request('INVITE', from, node, { 'Call-ID': undefined }),
  (from, node) => request('INVITE', from, node, { CSeq: '99999999999999999999 BYE' }),
  (from, node) => request('INVITE', from, node).replace('Content-Length: 0', 'Content-Length: 4000000000'),
  (from, node) => request('INVITE', from, node, { 'Content-Type': 'application/sdp' }, 'v=0\r\nm=audio 99999 RTP/AVP\r\nc=\r\n'),
  (from, node) => request('BYE', from, node, { To: `<sip:100@${node}>;tag=unknown` }),
  (from, node) => request('OPTIONS', from, node).replace(/^.*/u, 'SIP/2.0 200 OK'),
];

async function run({ node, stranger, trunk, seconds }) {
  const senders = await Promise.all([[stranger, FOREIGN], [trunk, INVALID]].map(async ([address, kinds]) => ({ socket: await bind(address), kinds, bytes: { sent: 0, received: 0 } })));
  for (const { socket, bytes } of senders) socket.on('message', ({ length }) => (bytes.received += length));
  const started = performance.now();
  let messages = 0;
  for (let burst = 0; burst < (1000 * seconds) / BURST_MS; burst++) {
    for (const { socket, kinds, bytes } of senders) {
      const next = (index) => {
        const message = kinds[index % kinds.length](socket.address(), node);
        [messages, bytes.sent] = [messages + 1, bytes.sent + message.length];
        return message;
      };
      for (let index = 0; index < BURST_SIZE; index++) socket.send(next(index), 5060, node);
      const connection = connect({ host: node, port: 5060, localAddress: socket.address().address }).unref();
      connection.on('error', () => undefined).on('data', ({ length }) => (bytes.received += length)).end(next(burst));
    }
    await sleep(Math.max(0, started + (burst + 1) * BURST_MS - performance.now()));
  }
  for (const { socket } of senders) socket.close();
  return { messages, stranger: senders[0].bytes, trunk: senders[1].bytes };
}

if (!isMainThread) parentPort.postMessage(await run(workerData));
