// The CPU time of process trees, from /proc.
import { readdirSync, readFileSync } from 'node:fs';

import { sum } from '../../lib/numbers.mjs';

const TICKS_PER_SECOND = 100;

function processes() {
  return readdirSync('/proc').filter(Number).flatMap((pid) => {
    try {
      // proc_pid_stat(5), from the third field on.
      const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1).split(' ');
      return { pid: Number(pid), parent: Number(fields[1]), ticks: sum(fields.slice(11, 15)) };
    } catch {
      // The process has just ended.
      return [];
    }
  });
}

export const childProcesses = () => processes().filter(({ parent }) => parent === process.pid).map(({ pid }) => pid);

/** The CPU time of these processes and their descendants. */
export function cpuSeconds(pids) {
  const all = processes();
  const ticksOf = (one) => one.ticks + sum(all.filter(({ parent }) => parent === one.pid), ticksOf);
  return sum(all.filter(({ pid }) => pids.includes(pid)), ticksOf) / TICKS_PER_SECOND;
}
