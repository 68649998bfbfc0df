// Records the RTP packets that a port sends over the loopback interface.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';

const RECORDER = fileURLToPath(new URL('packets.py', import.meta.url));

/**
 * Starts recording. `counts` tells for each SSRC how many packets have repeated a sequence number, and how many of those differ
 * from the first one.
 *
 * @param {number} port
 * @returns {Promise<{ counts(): Promise<Record<number, { repeated: number, changed: number }>>, stop(): Promise<unknown> }>}
 */
export async function recordPackets(port) {
  const child = spawn('python3', [RECORDER, String(port)], { stdio: ['pipe', 'pipe', 'inherit'] });
  const ended = once(child, 'exit');
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const counts = async () => {
    child.stdin.write('\n');
    return JSON.parse((await lines.next()).value);
  };
  const stop = () => {
    child.stdin.end();
    return ended;
  };
  // The first answer shows that it is recording.
  await counts();
  return { counts, stop };
}
