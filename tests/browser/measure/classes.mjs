// What a class costs its browsers, its server and its network: `scripts/bench classes`.
// docs/contributors/benchmarks/classes.md explains the method.
import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

import { median, sum } from '../lib/numbers.mjs';
import { measureBrowsers } from './classes/browsers.mjs';
import { addReplayHost, measureServer, onCore } from './classes/replay.mjs';
import { startLiveKitServer, startPlenary } from './classes/servers.mjs';

const FOLDER = fileURLToPath(new URL('../../../.run/bench', import.meta.url));
const LECTURE = { isLecture: true, people: 101, rooms: 1 };
/** `kbps` limits the receiver's link. Such a class has only browsers. */
const CLASSES = {
  slides: { ...LECTURE, slides: true },
  text: { ...LECTURE, screen: 'text' },
  motion: { ...LECTURE, screen: 'motion', people: 51 },
  narrow: { ...LECTURE, screen: 'text', kbps: 300 },
  seminar: { people: 25, rooms: 1 },
  room: { people: 4, rooms: 12 },
};
const PARTS = ['Chromium', 'Firefox', 'server'];
const USAGE = `scripts/bench classes [CLASS]… [OPTION]…

Measures classes with real browsers, and replays their traffic to load a server. It needs root, and ten minutes for each server.
Manual: docs/contributors/benchmarks/classes.md

  --binary FILE   measure this binary instead of building one
  --before FILE   also measure this binary of Plenary, such as a release
  --server FILE   also measure this binary of LiveKit's server
  --parts LIST    default: ${PARTS}; the others use the captures of Chromium's last run
  --rounds N      measurements of each server's load; default: 1
  --out FILE      adds the results as JSON lines; default: .run/bench/classes.jsonl

classes (default: all): ${Object.keys(CLASSES).join(' ')}`;

function parseOptions() {
  const text = { type: 'string' };
  try {
    const { values, positionals } = parseArgs({ options: { before: text, server: text, parts: text, rounds: text, out: text, help: { type: 'boolean', short: 'h' } }, allowPositionals: true });
    const [parts, rounds] = [values.parts?.split(',') ?? PARTS, Number(values.rounds ?? 1)];
    const unknown = positionals.find((name) => !(name in CLASSES)) ?? parts.find((name) => !PARTS.includes(name));
    if (unknown) throw new Error(`'${unknown}' is no class or part`);
    if (!(rounds >= 1)) throw new Error(`--rounds ${values.rounds}: expected a number from 1`);
    return { out: `${FOLDER}/classes.jsonl`, ...values, parts, rounds, classes: positionals.length > 0 ? positionals : Object.keys(CLASSES) };
  } catch (error) {
    console.error(`${error.message}\n\n${USAGE}`);
    process.exit(2);
  }
}

/** Measures one part on a new server, and returns its figures or an `error`. */
async function measure(testbed, { name, part, label, start, binary }) {
  const [kind, cleanups] = [CLASSES[name], []];
  const [own, ofOurPage] = [label, 'Plenary'].map((server) => `${FOLDER}/classes/${name}-${server}.json`);
  const read = (file) => (existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : {});
  try {
    if (part !== 'Chromium' && !existsSync(own)) throw new Error('there are no captures yet: run the part Chromium first');
    const server = await start(resolve(binary), part === 'server' ? onCore(0) : ['env'], cleanups);
    if (part === 'server') return await measureServer({ server, testbed, kind, traffic: JSON.parse(readFileSync(own, 'utf8')), cleanups });
    const known = { tiles: read(ofOurPage).tiles, captures: read(own).captures };
    const { figures, traffic } = await measureBrowsers({ server, testbed, browserName: part, kind, known, cleanups });
    if (part === 'Chromium') writeFileSync(own, JSON.stringify(traffic));
    return figures;
  } catch (error) {
    process.exitCode = 1;
    return { error: error.message.split('\n')[0] };
  } finally {
    for (const cleanup of cleanups.reverse()) await Promise.allSettled([cleanup()]);
  }
}

function* plan({ classes, parts, rounds, before, server }) {
  const servers = [['Plenary', startPlenary, process.env.PLENARY_BIN], ['before', startPlenary, before], ['LiveKit', startLiveKitServer, server]];
  for (const name of classes) {
    for (const part of parts.flatMap((part) => (part === 'server' ? Array(rounds).fill(part) : part))) {
      for (const [label, start, binary] of servers) {
        const isSkipped = (label === 'LiveKit' && (part === 'Firefox' || CLASSES[name].kbps)) || (part === 'server' && CLASSES[name].kbps);
        if (binary && !isSkipped) yield { name, part, label, start, binary };
      }
    }
  }
}

const codecsOf = (streams) => [...new Set(streams.filter(({ width }) => width).map(({ codec }) => codec))].join(', ');
const COLUMNS = {
  browsers: {
    codecs: ({ received }) => codecsOf(received),
    'kbit/s sent': ({ sent }) => sum(sent, ({ kbps }) => kbps).toFixed(0),
    'kbit/s received': ({ received }) => sum(received, ({ kbps }) => kbps).toFixed(0),
    'packets/s': ({ received }) => sum(received, ({ pps }) => pps).toFixed(0),
    'screen, dB': ({ screen_db }) => screen_db?.toFixed(1) ?? '',
    'camera, dB': ({ camera_db }) => camera_db?.toFixed(1) ?? '',
    'first picture, current page, s': ({ picture_s, current_s }) => (picture_s ? `${picture_s.toFixed(0)}, ${current_s.toFixed(0)}` : ''),
    "sender's cores": ({ sender_cores }) => sender_cores.toFixed(2),
    "receiver's cores": ({ receiver_cores }) => receiver_cores.toFixed(2),
  },
  server: {
    cores: ({ cores }) => cores.toFixed(4),
    'Mbit/s': ({ mbps }) => mbps.toFixed(1),
    'packets/s': ({ pps }) => pps.toFixed(0),
    "clients' cores": ({ generator }) => generator.toFixed(2),
  },
};

/** Of several rounds, it prints the one with the median CPU time. */
function printReport(rows) {
  for (const [table, columns] of Object.entries(COLUMNS)) {
    const own = rows.filter(({ part }) => (part === 'server') === (table === 'server'));
    const rounds = (row) => own.filter(({ name, part, label, error }) => !error && [name, part, label].join() === [row.name, row.part, row.label].join());
    const cells = (row) => [row.name, row.part, row.label, ...(row.error ? [row.error] : Object.values(columns).map((cell) => cell(row)))];
    const shown = own.filter((row) => row.error || row.cores === median(rounds(row).map(({ cores }) => cores)));
    const head = ['class', 'part', 'server', ...Object.keys(columns)];
    if (own.length > 0) console.log([head, head.map(() => '---'), ...shown.map(cells)].map((line) => `| ${line.join(' | ')} |\n`).join(''));
  }
}

const options = parseOptions();
if (options.help) console.log(USAGE);
else {
  mkdirSync(`${FOLDER}/classes`, { recursive: true });
  const [testbed, rows] = [{ cache: FOLDER, replay: `${FOLDER}/class-load`, there: await addReplayHost(), students: 0 }, []];
  for (const planned of plan(options)) {
    const { name, part, label } = planned;
    rows.push({ name, part, label, ...(await measure(testbed, planned)) });
    appendFileSync(options.out, `${JSON.stringify(rows.at(-1))}\n`);
    console.error(`${name}, ${part}, ${label}: ${rows.at(-1).error ?? 'done'}`);
  }
  printReport(rows);
}
// The replay's namespace ends with this one.
process.stdout.write('', () => process.exit());
