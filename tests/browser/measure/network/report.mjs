// Prints medians and ranges over the seeds, and the goals that are missed.
import { goals } from './goals.mjs';
import { directSettings } from './profiles.mjs';
import { DIRECT, isValid, NEVER } from './rows.mjs';

/** The heading, figure and decimals of each column. A table has the calls that have its first figure. */
const TABLES = [
  [['missing%', 'missing_pct', 1], ['buffer', 'audio_buffer_ms'], ['frozen%', 'frozen_pct', 1], ['gap_sd', 'frame_gap_sd_ms'], ['fps', 'fps'],
    ['height', 'height'], ['kbit/s', 'kbps']],
  [['video_ms', 'video_delay_ms'], ['audio_ms', 'audio_delay_ms'], ['sync', 'lip_sync_ms'], ['sync_p90', 'lip_sync_p90_ms']],
  [['audio_s', 'audio_back_s', 1], ['video_s', 'video_back_s', 1], ['full_s', 'full_back_s', 1]],
  [['up%', 'uplink_traffic_pct', 1], ['down%', 'downlink_traffic_pct', 1]],
  [['download kbit/s', 'download_kbps']],
];
TABLES.push(TABLES[0].map(([heading, figure, decimals]) => [`healthy ${heading}`, `healthy_${figure}`, decimals]));

function text(value, decimals = 0) {
  if (value === Infinity) return NEVER;
  return Number.isFinite(value) ? value.toFixed(decimals) : '-';
}

export function printProgress(row) {
  const columns = [...TABLES[0], ...TABLES[1], ['cpu%', 'cpu_pct']];
  const result = row.error ? [`failed: ${row.error}`] : [...columns.map(([heading, figure, decimals]) => `${heading} ${text(row[figure], decimals)}`), ...row.flags];
  console.error(`${row.profile}, ${row.label}, seed ${row.seed}, ${text(row.took_s)} s: ${result.join(', ')}`);
}

/** Invalid calls count only if there is no other, and are then marked. */
function summarise(rows, profile, label, settings) {
  const all = rows.of(label, settings);
  const calls = all.some(isValid) ? all.filter(isValid) : all;
  const notes = new Set([...calls.flatMap(({ flags = [] }) => flags), ...(all.some(({ error }) => error) ? ['failed'] : [])]);
  const spread = (figure) => {
    const values = calls.map((row) => row[figure]).filter((value) => typeof value === 'number').sort((a, b) => a - b);
    const middle = (values.length - 1) / 2;
    return { median: (values[Math.floor(middle)] + values[Math.ceil(middle)]) / 2, min: values[0] ?? NaN, max: values.at(-1) ?? NaN };
  };
  return { profile, label, count: calls.length, notes, spread };
}

function printTable(columns, summaries) {
  const lines = summaries.filter(({ spread }) => !Number.isNaN(spread(columns[0][1]).median)).map(({ profile, label, count, notes, spread }) => {
    const cells = columns.map(([, figure, decimals]) => {
      const [median, min, max] = Object.values(spread(figure)).map((value) => text(value, decimals));
      return min === max ? median : `${median} (${min}…${max})`;
    });
    return [profile, label, [count, ...notes].join(' '), ...cells];
  });
  if (lines.length === 0) return;
  const headings = ['profile', 'via', 'seeds', ...columns.map(([heading]) => heading)];
  const widths = headings.map((heading, index) => Math.max(heading.length, ...lines.map((line) => line[index].length)));
  const format = (line) => `| ${line.map((cell, index) => cell.padEnd(widths[index])).join(' | ')} |\n`;
  console.log([headings, widths.map((width) => '-'.repeat(width)), ...lines].map(format).join(''));
}

/** Figures are compared as they are printed. */
function verdict(all, failures) {
  const [missed, unknown] = [[...failures], new Set()];
  for (const goal of all) {
    const [value, min, max] = [goal.value, goal.min ?? -Infinity, goal.max ?? Infinity].map((number) => Math.round(10 * number) / 10);
    if ([value, min, max].some(Number.isNaN)) unknown.add(goal.figure);
    else if (value > max || value === Infinity) missed.push(`${goal.figure} ${text(value, 1)} > ${text(max, 1)}`);
    else if (value < min) missed.push(`${goal.figure} ${text(value, 1)} < ${text(min, 1)}`);
  }
  const parts = [['MISSED', missed], ['not compared', [...unknown]]].filter(([, figures]) => figures.length > 0);
  return parts.map(([what, figures]) => `${what}: ${figures.join(', ')}`).join('; ') || `all ${all.length} goals met`;
}

export function printReport(rows, profiles, labels) {
  const [summaries, verdicts] = [[], []];
  for (const { profile, settings } of profiles) {
    const builds = labels.map((label) => summarise(rows, profile, label, settings)).filter(({ count }) => count > 0);
    const direct = summarise(rows, profile, DIRECT, directSettings(settings));
    summaries.push(...builds, direct, ...rows.peers().map((label) => summarise(rows, profile, label, settings)));
    for (const { label, count, notes, spread } of builds) {
      const result = verdict(goals({ profile, settings }, spread, direct.spread), notes.has('failed') ? ['a call failed'] : []);
      verdicts.push(`${[profile, label, `seeds ${count}`, ...notes].join(', ')}: ${result}`);
    }
  }
  for (const columns of TABLES) printTable(columns, summaries);
  console.log(verdicts.join('\n'));
}
