// Firefox with fake devices, with the subset of Playwright's API that the tests use. Playwright itself only supports
// its own build of Firefox.
import puppeteer from 'puppeteer-core';

import { watchBrowser } from './results.mjs';

/** Fake devices, candidates on loopback, and no connections to other services. */
const PREFERENCES = {
  'media.navigator.streams.fake': true,
  'media.navigator.permission.disabled': true,
  'media.autoplay.default': 0,
  'media.peerconnection.ice.loopback': true,
  'media.peerconnection.ice.obfuscate_host_addresses': false,
  'media.gmp-manager.url': '',
  'network.captive-portal-service.enabled': false,
  'network.connectivity-service.enabled': false,
  'app.normandy.enabled': false,
  'extensions.update.enabled': false,
  // A call asks before it is left. Playwright answers that itself, but Puppeteer would wait forever.
  'dom.disable_beforeunload': true,
  // Pages in the background must continue to draw.
  'dom.min_background_timeout_value': 4,
  'dom.timeout.enable_budget_timer_throttling': false,
  // Spare processes, animations and drawing without a GPU take CPU time from the call.
  'dom.ipc.processPrelaunch.enabled': false,
  'browser.newtab.preload': false,
  'ui.prefersReducedMotion': 1,
  'layout.frame_rate': 30,
};

export const FIREFOX = process.env.FIREFOX ?? '/usr/bin/firefox-esr';

/** Starts Firefox, with these `options` of Puppeteer; the result has `newContext` and `close` like a Playwright browser. */
export async function launchFirefox(preferences = {}, options = {}) {
  const browser = await puppeteer.launch({
    browser: 'firefox',
    executablePath: FIREFOX,
    headless: true,
    // The size is that of the window, because Firefox ESR can't change the viewport.
    defaultViewport: null,
    args: ['--width=1280', '--height=720'],
    extraPrefsFirefox: { ...PREFERENCES, ...preferences },
    ...options,
  });
  watchBrowser('firefox', async () => (browser.connected ? (await browser.pages()).filter((page) => page.url() !== 'about:blank') : []));
  return { newContext: async () => new Context(await browser.createBrowserContext()), close: () => browser.close() };
}

class Context {
  constructor(context) {
    this.context = context;
  }

  /** For all pages that are opened from now on. */
  setDefaultTimeout(timeout) {
    this.timeout = timeout;
  }

  async newPage() {
    const page = await this.context.newPage();
    page.setDefaultTimeout(this.timeout);
    return new Page(this, page);
  }

  close() {
    return this.context.close();
  }
}

/** In the page: whether an element is enabled, and is where it was at the previous call. Parts that load later can move it. */
function isSteady(selector) {
  const element = document.querySelector(selector);
  if (element === null || element.disabled) return false;
  const before = element.lastPlace;
  element.lastPlace = JSON.stringify(element.getBoundingClientRect());
  return before === element.lastPlace;
}

class Page {
  constructor(context, page) {
    this.owner = context;
    this.page = page;
  }

  context() {
    return this.owner;
  }

  on(event, listener) {
    // Puppeteer's own objects in the page cause this error; the page itself has only one origin.
    const ofDriver = (thing) => event === 'pageerror' && String(thing).includes('Permission denied to access property');
    this.page.on(event, (thing) => void (ofDriver(thing) || listener(thing)));
  }

  async addInitScript(script, argument) {
    // After a reload, Firefox sometimes also runs the script in the previous document, whose `window` is the new one.
    await this.page.evaluateOnNewDocument(`if (document === window.document) (${script})(${JSON.stringify(argument)});`);
  }

  goto(url) {
    return this.page.goto(url);
  }

  url() {
    return this.page.url();
  }

  /** A frame has the methods that find elements and run scripts. */
  frames() {
    return this.page.frames().map((frame) => new Page(this.owner, frame));
  }

  get keyboard() {
    return this.page.keyboard;
  }

  get mouse() {
    return this.page.mouse;
  }

  bringToFront() {
    return this.page.bringToFront();
  }

  reload() {
    return this.page.reload();
  }

  evaluate(run, argument) {
    return this.page.evaluate(run, argument);
  }

  /** Puppeteer's implementation needs `eval`, which the page's content security policy forbids. */
  async waitForFunction(condition, argument, { timeout, polling }) {
    const until = performance.now() + timeout;
    // A page that is being replaced by the next one can't run scripts.
    const whileLoading = (error) => (/context.*destroyed|no such frame|Cannot find context/iu.test(error.message) ? false : Promise.reject(error));
    while (!(await this.page.evaluate(condition, argument).catch(whileLoading))) {
      if (performance.now() > until) throw new Error(`not within ${timeout} ms`);
      await new Promise((resolve) => setTimeout(resolve, polling));
    }
  }

  getByTestId(id) {
    return this.locator(`[data-testid=${id}]`);
  }

  locator(selector) {
    const find = async () => {
      const there = (selector) => document.querySelector(selector) !== null;
      await this.waitForFunction(there, selector, { timeout: this.owner.timeout, polling: 50 });
      return this.page.$(selector);
    };
    return {
      click: async () => {
        await this.waitForFunction(isSteady, selector, { timeout: this.owner.timeout, polling: 50 });
        await (await find()).click();
      },
      fill: async (value) => {
        const field = await find();
        await field.click();
        await field.evaluate((element) => element.select());
        await field.type(value);
      },
      press: async (key) => (await find()).press(key),
      selectOption: async (value) => (await find()).select(value),
      setInputFiles: async (path) => (await find()).uploadFile(path),
      boundingBox: async () => (await find()).boundingBox(),
      waitFor: find,
    };
  }

  screenshot(options) {
    return this.page.screenshot(options);
  }
}
