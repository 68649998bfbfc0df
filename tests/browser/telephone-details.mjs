// A host opens a meeting to callers, passes on its number and code, and moderates a caller.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { eventually, launch, newPage, reload, until } from './lib/browser.mjs';
import { smallCamera } from './lib/devices.mjs';
import { launchFirefox } from './lib/firefox.mjs';
import { inspect } from './lib/inspect.mjs';
import { addInterface } from './lib/network.mjs';
import { hasFocus } from './lib/panels.mjs';
import { runCommand, startNode } from './lib/process.mjs';
import { ScriptedCaller } from './lib/sip-caller.mjs';
import { byId, click, says, submit } from './lib/steps.mjs';
import { fromMore, has, HOST, isGone, joinAsHost, schedule, showPanel } from './lib/stories.mjs';

/** The port is free, since the test has its own network namespace. */
const SIP = '127.0.0.1:5060';
const CONFIGURATION = `[telephone]
listen = "${SIP}"
advertise = "127.0.0.1"
[[telephone.trunks]]
name = "campus"
addresses = ["127.0.0.1"]
numbers = [{ number = "+1 555 0100", label = "Campus" }]`;

/** In the page: `window.copied` has the last text that it copied. */
function keepCopies() {
  navigator.clipboard.writeText = async (text) => void (window.copied = text);
}

async function copy(page, id) {
  await page.evaluate(() => delete window.copied);
  await click(page, id);
  return until(`${id} has copied a text`, () => page.evaluate(() => window.copied));
}

const textOf = (page, selector) => page.evaluate((selector) => document.querySelector(selector)?.textContent, selector);
const switches = (page, isOn) =>
  eventually(`the switch is ${isOn ? 'on' : 'off'}`, page, (isOn) => document.querySelector('[data-testid=allow-telephone]')?.checked === isOn, isOn);

/** Waits for the number and the code in an element, checks the link that dials both, and returns the code. */
async function codeIn(page, within) {
  const code = await until(`${within} has a code`, () => textOf(page, `${within} [data-testid=dial-in-code]`));
  assert.match(code, /^\d{4} \d{4} \d{4}$/u);
  assert.ok(await has(page, `${within} a[href="tel:+15550100,,${code.replaceAll(' ', '')}%23"]`));
  return code;
}

async function replaceCode(page, within) {
  const old = await codeIn(page, within);
  await click(page, 'replace-code');
  await hasFocus(page, '[data-testid=replace-code-now]');
  await page.keyboard.press('Enter');
  await says(page, 'dial-in', 'The code was replaced.');
  await hasFocus(page, '[data-testid=replace-code]');
  const code = await codeIn(page, within);
  assert.notEqual(code, old);
  return code;
}

addInterface();
for (const [name, launchBrowser] of Object.entries({ Chromium: launch, Firefox: launchFirefox })) {
  test(`a host opens a meeting to callers in ${name}`, { timeout: 600_000 }, async (t) => {
    const [node, browser] = await Promise.all([startNode(CONFIGURATION), launchBrowser()]);
    const caller = new ScriptedCaller({ address: '127.0.0.1', number: '+15557771234', tone: 440 });
    t.after(async () => {
      await Promise.all([caller.stop(), browser.close()]);
      await node.stop();
    });
    const host = await newPage(browser, { reducedMotion: 'reduce', deviceScaleFactor: process.env.SCREENSHOTS ? 1 : 0.5 });
    const problems = [];
    const look = async (view) => void (name === 'Chromium' && problems.push(...(await inspect(host, `telephone-${view}`))));
    await smallCamera(host);
    await host.addInitScript(keepCopies);
    const { pathname, hash } = new URL(JSON.parse(await runCommand('init', '--data-dir', node.data, '--json')).link, node.origin);
    await host.goto(node.origin + pathname + hash);
    await submit(host, { name: HOST, email: 'tess@school.example', password: 'correct horse' });

    await schedule({ host }, 'meeting', async () => {
      await switches(host, false);
      await byId(host, 'schedule-who').selectOption('false');
      await says(host, 'schedule-form', 'this meeting admits none');
      await byId(host, 'schedule-who').selectOption('true');
      await click(host, 'allow-telephone');
      await switches(host, true);
      await look('form');
    });
    const planned = await replaceCode(host, 'main');
    await look('details');
    for (const id of ['copy-invitation', 'copy-dial-in']) {
      const text = await copy(host, id);
      for (const part of [planned, '+1 555 0100 (Campus): tel:+15550100,,', '*6', '*9']) assert.ok(text.includes(part), `${part} in ${text}`);
    }

    await joinAsHost({ host });
    assert.equal(await codeIn(host, '[data-testid=alone]'), planned);
    await look('alone');
    await showPanel(host, 'host');
    await switches(host, true);
    await click(host, 'allow-telephone');
    await isGone(host, 'dial-in');
    await click(host, 'allow-telephone');
    const code = await replaceCode(host, '[data-testid=panel-host]');
    await look('host-controls');
    await fromMore(host, 'invite');
    assert.equal(await codeIn(host, 'dialog'), code);
    await look('invitation');
    await host.keyboard.press('Escape');

    await showPanel(host, 'people');
    await caller.call(`sip:+15550100@${SIP}`);
    await caller.press(`${code.replaceAll(' ', '')}#`);
    await byId(host, 'waiting-room', ' [role=img][aria-label="Telephone caller"]').waitFor();
    await look('waiting-room');
    await click(host, 'waiting-room', ' [aria-label^=Admit]');
    await byId(host, 'tile', '[aria-label^="•••• 1234 (Telephone caller)"]').waitFor();
    await look('caller');
    await click(host, 'people-list', ' [data-participant]:has([data-testid=caller-mark]) [data-testid=menu]');
    await click(host, 'action-stop-microphone');
    await byId(host, 'tile', '[aria-label^="•••• 1234"][aria-label*=muted]').waitFor();

    await reload(host, 'the host');
    await byId(host, 'tile', '[aria-label^="•••• 1234 (Telephone caller)"][aria-label*=muted]').waitFor();
    await showPanel(host, 'host');
    assert.equal(await codeIn(host, '[data-testid=panel-host]'), code);

    // Firefox reports the connections of a page that it leaves as errors.
    assert.deepEqual([...problems, ...(name === 'Chromium' ? host.faults : [])], []);
  });
}
