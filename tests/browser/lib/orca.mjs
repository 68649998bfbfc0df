// The screen reader Orca on a desktop of its own, with a Chromium window. Tests press real keys, and read what Orca speaks.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';

import { launch, until } from './browser.mjs';
import { saveLog } from './results.mjs';

/**
 * Orca's own option for a log buffers it. Without a speech server, Orca still logs each utterance, and would read a new page
 * aloud in no time.
 */
const CUSTOMIZATIONS = `
import sys
import orca.debug
import orca.settings
orca.settings.enableKeyEcho = orca.settings.sayAllOnLoad = False
sys.stdout.reconfigure(line_buffering=True)
orca.debug.debugFile = sys.stdout
orca.debug.debugLevel = orca.debug.eventDebugLevel = orca.debug.LEVEL_INFO
`;
const UTTERANCE = /SPEECH OUTPUT: '(.*?)' ?(?:voice=\w+)?(?:\{.*|None)?$/u;
const MAX_STEPS = 60;

/** Starts the desktop. `browser` has its only window, so open one page in it. */
export async function startOrca() {
  const home = await mkdtemp(join(tmpdir(), 'orca-'));
  await mkdir(join(home, '.local/share/orca'), { recursive: true });
  await writeFile(join(home, '.local/share/orca/orca-customizations.py'), CUSTOMIZATIONS);
  const env = { PATH: process.env.PATH, TMPDIR: tmpdir(), HOME: home, XDG_RUNTIME_DIR: home, LANG: 'C.UTF-8', ACCESSIBILITY_ENABLED: '1', GSETTINGS_BACKEND: 'memory', SPEECHD_CMD: '/bin/false' };
  const [children, log, spoken] = [[], [], []];
  const start = (command, ...args) => {
    const child = spawn(command, args, { env, stdio: ['ignore', 'pipe', 'pipe'] });
    children.unshift(child);
    createInterface({ input: child.stderr }).on('line', (line) => log.push(`${command}: ${line}`));
    const lines = createInterface({ input: child.stdout });
    const ended = once(child, 'close').then(([code]) => assert.fail(`${command} ended with ${code}:\n${log.slice(-20).join('\n')}`));
    return { lines, firstLine: Promise.race([once(lines, 'line').then(([line]) => line), ended]) };
  };
  // Only the abstract socket, which belongs to the test's network namespace.
  env.DISPLAY = `:${await start('Xvfb', '-displayfd', '1', '-screen', '0', '1400x900x24', '-nolisten', 'unix', '-noreset').firstLine}`;
  env.DBUS_SESSION_BUS_ADDRESS = await start('dbus-daemon', '--session', '--nofork', '--print-address', `--address=unix:dir=${home}`).firstLine;
  const orca = start('orca');
  orca.lines.on('line', (line) => {
    log.push(line);
    const [, words] = UTTERANCE.exec(line) ?? [];
    if (words !== undefined) spoken.push(words.trim());
  });
  await orca.firstLine;
  const xdotool = (...args) => promisify(execFile)('xdotool', args, { env });
  /** The utterances before this index have been checked, or came before the last key. */
  let heard = 0;
  const news = () => spoken.slice(heard).join(' ');
  const matches = (words) => (typeof words === 'string' ? news().includes(words) : words.test(news()));
  const listen = (what, condition) => until(what, condition).catch(({ message }) => assert.fail(`${message}\nOrca has said:\n${spoken.slice(-30).join('\n')}`));

  const reader = {
    /** All utterances so far. */
    spoken,
    /** Gives the browser's window the keyboard, which a window manager would do. */
    focusWindow: () => xdotool('search', '--sync', '--onlyvisible', '--class', 'chrom', 'windowfocus', '--sync'),
    /** Presses a key, named as for xdotool: `Tab`, `ctrl+shift+1`. */
    async press(key) {
      heard = spoken.length;
      // xdotool alone would release the modifiers first, and Orca would take the rest for one of its own keys.
      const keys = key.split('+');
      await xdotool(...keys.flatMap((one) => ['keydown', one]), ...keys.toReversed().flatMap((one) => ['keyup', one]));
    },
    type: (text) => xdotool('type', '--delay', '50', text),
    /** Waits until Orca has said all of these strings or patterns, since the last key or call. Returns what it has said. */
    async says(...expected) {
      await listen(`Orca says ${expected.join(' and ')}`, () => expected.every(matches));
      const said = news();
      heard = spoken.length;
      return said;
    },
    /** Presses a key, such as `Tab` or `Down`, until Orca says these words. Returns what it has said at that place. */
    async moveTo(words, key = 'Tab') {
      for (let step = 0; step < MAX_STEPS && (step === 0 || !matches(words)); step++) {
        const from = log.length;
        await this.press(key);
        await listen(`Orca reads the place after ${key}`, () => hasReadPlace(log.slice(from)));
      }
      return this.says(words);
    },
    async stop() {
      await reader.browser?.close();
      saveLog('orca', log.join('\n'));
      for (const child of children) child.kill(child.spawnfile === 'orca' ? 'SIGKILL' : 'SIGTERM');
      await rm(home, { recursive: true, force: true, maxRetries: 5 });
    },
  };
  await reader.says('Screen reader on');
  reader.browser = await launch(['--force-renderer-accessibility', '--ozone-platform=x11'], [], undefined, { headless: false, env });
  return reader;
}

/** Whether Orca has got a key, and has since finished an event during which it spoke. A live region doesn't count. */
function hasReadPlace(lines) {
  const sinceKey = lines.join('\n').split('ATSPI_KEY_PRESSED_EVENT').slice(1).join('');
  const events = sinceKey.split(/^vvvvv /mu).filter((event) => !event.startsWith('PRESENT LIVE REGION'));
  return events.some((event) => /SPEECH OUTPUT.*^\^{5} /msu.test(event));
}
