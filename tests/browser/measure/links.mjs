// Measures meetings that span two zones while the link between them is impaired: `scripts/bench links`.
// docs/contributors/benchmarks/links.md explains the method.
import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdirSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

import { startBrowsers } from './links/browsers.mjs';
import { startLoad } from './links/load.mjs';
import { Observer } from './links/observe.mjs';
import { DEFAULTS, parseProfiles, PROFILES } from './links/profiles.mjs';
import { missed, printRow, printSummary } from './links/report.mjs';
import { startZones, ZONES } from './links/zones.mjs';

const FOLDER = fileURLToPath(new URL('../../../.run/bench', import.meta.url));
const PATIENCE_S = 20;
const USAGE = `scripts/bench links [PROFILE[:KEY=VALUE,…]]… [KEY=VALUE]… [OPTION]…

Measures meetings that span two zones on a narrow, lossy or shared link. It needs root, and five minutes for all profiles.
Example: scripts/bench links half lossy:loss=10,burst_ms=50
Manual: docs/contributors/benchmarks/links.md

  --binary FILE   measure this binary instead of building one
  --before FILE   an older binary for one zone
  --load FILE     the binary that runs \`plenary load\`; default: the measured one
  --seconds N     the duration of each profile; default: ${DEFAULTS.seconds}
  --meetings N    the number of replayed meetings; default: 3
  --kbps N        the rate of the largest layer of their cameras; default: 1500
  --no-browser    leave out the meeting in Chromium
  --out FILE      gets a JSON line for each profile; default: .run/bench/links.jsonl

profiles (default: all): ${Object.keys(PROFILES).join(' ')}

keys (see tests/browser/measure/links/profiles.mjs): ${Object.keys(DEFAULTS).join(' ')}`;

function parseOptions() {
  const [text, flag] = [{ type: 'string' }, { type: 'boolean' }];
  const options = {
    before: text, load: text, seconds: text, meetings: { ...text, default: '3' }, kbps: { ...text, default: '1500' },
    'no-browser': flag, out: { ...text, default: join(FOLDER, 'links.jsonl') }, help: { ...flag, short: 'h' },
  };
  try {
    const { values, positionals } = parseArgs({ options, allowPositionals: true });
    return { ...values, profiles: parseProfiles([...(values.seconds ? [`seconds=${values.seconds}`] : []), ...positionals]) };
  } catch (error) {
    console.error(`${error.message}\n\n${USAGE}`);
    process.exit(2);
  }
}

async function run({ before, load: generator, meetings, kbps, out, profiles, 'no-browser': isWithoutBrowser }) {
  const binary = process.env.PLENARY_BIN;
  // The older node starts the cluster, as before a rolling upgrade.
  const binaries = { west: resolve(before ?? binary), east: binary };
  const versions = Object.fromEntries(ZONES.map((zone) => [zone, execFileSync(binaries[zone], ['--version'], { encoding: 'utf8' }).trim()]));
  const zones = await startZones(binaries);
  const startMeetings = async () => ({
    browsers: isWithoutBrowser ? undefined : await startBrowsers(zones, FOLDER),
    load: await startLoad(resolve(generator ?? binary), zones, { meetings, kbps }),
  });
  const observer = new Observer({ zones, startMeetings, patienceS: PATIENCE_S });
  if (!(await observer.measureNeed())) console.log('not all cameras have reached their largest layer, so the rates are too low');
  const { need } = observer;
  for (const zone of ZONES) {
    console.log(`towards ${zone} (${versions[zone]}), the meetings need ${need[zone].carried_kbps.toFixed()} kbit/s for ${need[zone].decodable_kbps.toFixed()} kbit/s of media`);
  }
  mkdirSync(dirname(out), { recursive: true });
  const rows = [];
  for (const profile of profiles) {
    const row = { time: new Date(), binaries, versions, meetings: Number(meetings), kbps: Number(kbps), need, ...profile, ...(await observer.observe(profile)) };
    appendFileSync(out, `${JSON.stringify({ ...row, missed: missed(row) })}\n`);
    printRow(row);
    rows.push(row);
  }
  printSummary(rows);
  console.log(`\nresults: ${out}\nlogs and metrics of the nodes: ${process.env.FILE_RESULTS}`);
}

const options = parseOptions();
if (options.help) console.log(USAGE);
else await run(options);
// The nodes, the browser and the switch end with the namespaces.
process.stdout.write('', () => process.exit());
