// Compares calls through Plenary with direct calls and LiveKit's over the same impaired links: `scripts/bench network`.
// docs/contributors/benchmarks/network.md explains the method.
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

import { startCall, startTestbed } from './network/calls.mjs';
import { liveKitVersion } from './network/livekit.mjs';
import { observe } from './network/observe.mjs';
import { DEFAULTS, directSettings, parseProfiles, PROFILES, suitsLiveKit } from './network/profiles.mjs';
import { printProgress, printReport } from './network/report.mjs';
import { DIRECT, isPlenary, isValid, LIVEKIT, Rows } from './network/rows.mjs';

const FOLDER = fileURLToPath(new URL('../../../.run/bench', import.meta.url));
const SETUP_TIMEOUT_S = 60;
const USAGE = `scripts/bench network [PROFILE[:KEY=VALUE,…]]… [KEY=VALUE]… [OPTION]…

Compares calls through Plenary with direct calls on bad networks. It needs root, and an hour for all profiles.
Example: scripts/bench network loss20:rtt_ms=200 --seeds 1
Manual: docs/contributors/benchmarks/network.md

  --binary FILE   measure this binary instead of building one
  --server FILE   also make the calls through this binary of LiveKit's server
  --seeds LIST    the random seeds, with one call for each; default: 1,2,3
  --via KIND      plenary, direct or livekit: only those calls
  --out FILE      JSON lines; calls that it has already are not repeated; default: .run/bench/network.jsonl
  --label NAME    the name of this build in the file; default: the binary's modification time
  --report        only print what the file has, for all builds or for --label

profiles (default: all): ${Object.keys(PROFILES).join(' ')}

keys (see tests/browser/measure/network/profiles.mjs): ${Object.keys(DEFAULTS).join(' ')}`;

function parseOptions() {
  const [text, flag] = [{ type: 'string' }, { type: 'boolean' }];
  const options = { server: text, seeds: text, via: text, out: text, label: text, report: flag, help: { ...flag, short: 'h' } };
  try {
    const { values, positionals } = parseArgs({ options, allowPositionals: true });
    const { seeds = '1,2,3', out = join(FOLDER, 'network.jsonl'), via, label, server } = values;
    if (!/^\d+(,\d+)*$/u.test(seeds)) throw new Error(`--seeds ${seeds}: expected numbers such as 1,2,3`);
    if (![undefined, 'plenary', DIRECT, LIVEKIT].includes(via)) throw new Error(`--via ${via}: expected plenary, ${DIRECT} or ${LIVEKIT}`);
    if (via === LIVEKIT && !server) throw new Error(`--via ${via} needs --server`);
    if (label && !isPlenary(label)) throw new Error(`the label '${label}' is reserved for calls without Plenary`);
    const peer = server && `${LIVEKIT} ${liveKitVersion(server)}`;
    const rows = new Rows(out);
    const profiles = values.report && positionals.length === 0 ? rows.profiles() : parseProfiles(positionals);
    return { ...values, seeds: seeds.split(',').map(Number), rows, profiles, peer };
  } catch (error) {
    console.error(`${error.message}\n\n${USAGE}`);
    process.exit(2);
  }
}

/** Makes one call, and returns its figures or an `error`. */
async function measure(testbed, row) {
  const cleanups = [];
  const { warm_s, impaired_s, after_s } = row.settings;
  const limit = SETUP_TIMEOUT_S + warm_s + impaired_s + after_s;
  try {
    const result = startCall(testbed, row, cleanups).then((call) => observe(call, row.settings));
    return await Promise.race([result, sleep(limit * 1000, { error: `no result in ${limit} s` })]);
  } catch (error) {
    return { error: error.message.split('\n')[0] };
  } finally {
    await Promise.allSettled(cleanups.map((cleanup) => cleanup()));
  }
}

/** Seeds are the outer loop, so that an interrupted run covers all profiles. */
function* plan({ seeds, profiles, via, peer }, label) {
  const wants = (kind) => !via || via === kind;
  for (const seed of seeds) {
    for (const { profile, settings } of profiles) {
      if (wants('plenary')) yield { profile, label, seed, settings };
      // A direct call would need a signalling service to survive a change of address.
      if (wants(DIRECT) && !settings.move) yield { profile, label: DIRECT, seed, settings: directSettings(settings) };
      if (wants(LIVEKIT) && peer && suitsLiveKit(settings)) yield { profile, label: peer, seed, settings };
    }
  }
}

async function run(options) {
  const { rows, profiles, label = statSync(process.env.PLENARY_BIN).mtime.toISOString().slice(0, 19) } = options;
  let testbed;
  for (const planned of plan(options, label)) {
    if (rows.of(planned.label, planned.settings).some((row) => row.seed === planned.seed && isValid(row))) continue;
    testbed ??= await startTestbed(FOLDER, options.server);
    const start = Date.now();
    const row = rows.add({ ...planned, ...(await measure(testbed, planned)), took_s: (Date.now() - start) / 1000 });
    printProgress(row);
    if (!isValid(row)) process.exitCode = 1;
  }
  printReport(rows, profiles, [label]);
}

const options = parseOptions();
if (options.help) console.log(USAGE);
else if (options.report) printReport(options.rows, options.profiles, options.label ? [options.label] : options.rows.builds());
else await run(options);
// The browsers and the switch end with the namespaces.
process.stdout.write('', () => process.exit());
