// Meetings of `plenary load`. Each has one person in each zone, so everything that they receive has crossed the link.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';

/** `sample` gives what each person has received. With 'measure', it first resets gaps, freezes and delays. */
export async function startLoad(binary, { origins, nodes }, { meetings, kbps }) {
  assert.ok(execFileSync(binary, ['load', '--help']).includes('--simulcast'), `${binary} can't send simulcast: name a newer binary with --load`);
  const options = { url: origins.join(), rooms: meetings, publishers: 2, pictures: 1, voices: 1, kbps, patience: 60 };
  const words = Object.entries(options).flatMap(([name, value]) => [`--${name}`, value]);
  const child = spawn(binary, ['load', '--simulcast', '--samples', ...words], { stdio: ['pipe', 'pipe', 'inherit'] });
  const ended = once(child, 'exit');
  // The missing answer reports that it has ended.
  child.stdin.on('error', () => undefined);
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const sample = async (command = '') => {
    child.stdin.write(`${command}\n`);
    const { value, done } = await lines.next();
    assert.ok(!done, 'plenary load has ended');
    const people = JSON.parse(value).map(({ node, slots, ...person }) => ({
      ...person,
      zone: nodes.find(({ id }) => id === node)?.zone,
      // A node asks for spare slots, but fills the first one.
      audio: slots.find(({ kind }) => kind === 'audio'),
      video: slots.find(({ kind }) => kind === 'video'),
    }));
    return { at: performance.now(), people };
  };
  await sample();
  return { sample, stop: () => child.stdin.end() && ended };
}
