// Prints the figures of each profile beside their goals.

/** The label and the decimals of each figure. */
const FIGURES = {
  speech_lost_pct: ['speech lost, %', 2],
  speech_p95_ms: ['speech delay p95, ms', 0],
  speech_p99_ms: ['speech delay p99, ms', 0],
  speech_gap_ms: ['longest speech gap, ms', 0],
  frozen_pct: ['video frozen or paused, %', 1],
  paused_pct: ['video paused, %', 1],
  video_p95_ms: ['video delay p95, ms', 0],
  fps: ['frames per second', 1],
  top_layer_pct: ['largest layer, %', 0],
  media_pct: ['media, % of a clean link', 0],
  used_pct: ['link used, %', 0],
  added_pct: ['added bytes, %', 0],
  adapted_s: ['adapted after, s', 1],
  back_s: ['back after, s', 1],
  media_share_pct: ['share of media, %', 0],
  tcp_share_pct: ['share of TCP, %', 0],
  browser_concealed_pct: ['Chromium: concealed, %', 1],
  browser_missing_pct: ['Chromium: audio missing, %', 1],
  browser_frozen_pct: ['Chromium: frozen, %', 1],
  elections: ['elections', 0],
  failovers: ['failovers', 0],
  probations: ['nodes on probation', 0],
  cpu_pct: ['CPU of the machine, %', 0],
  cores: ['cores of the benchmark', 2],
  node_cores: ['cores of its nodes', 2],
};

/** The figures of a row that miss their goals. */
export const missed = (row) => Object.keys(row.goals).filter((name) => {
  const { min = -Infinity, max = Infinity } = row.goals[name];
  return !(row[name] >= min && row[name] < max);
});

function goalText({ min, max }, decimals) {
  if (min !== undefined) return `at least ${min}`;
  return max === 1 && decimals === 0 ? 'none' : `under ${max}`;
}

export function printRow(row) {
  console.log(`\n== ${[row.profile, ...row.flags].join(', ')}`);
  for (const [name, [label, decimals]] of Object.entries(FIGURES).filter(([name]) => name in row)) {
    const value = row[name] === Infinity ? 'never' : row[name].toFixed(decimals);
    const goal = row.goals[name] ? `${goalText(row.goals[name], decimals).padEnd(12)} ${missed(row).includes(name) ? 'MISSED' : 'ok'}` : '';
    console.log(`${label.padEnd(29)} ${value.padStart(7)}   ${goal}`.trimEnd());
  }
}

export function printSummary(rows) {
  console.log('\n== summary');
  const width = Math.max(...rows.map(({ profile }) => profile.length));
  for (const row of rows) {
    const result = missed(row).length > 0 ? `MISSED: ${missed(row).map((name) => FIGURES[name][0]).join('; ')}` : 'ok';
    console.log(`${row.profile.padEnd(width)}  ${[result, ...row.flags.map((flag) => `(${flag})`)].join(' ')}`);
  }
}
