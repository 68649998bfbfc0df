// Chromium, Firefox and LiveKit's SDKs reach different nodes, directly or through a balancer, and are served by one.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { join, receivesMedia, reload, visit } from './lib/browser.mjs';
import { launchFirefox } from './lib/firefox.mjs';
import { inBrowser, inNode, receives, startAll, useLiveKit } from './lib/livekit.mjs';
import { startProxy } from './lib/proxy.mjs';

const shared = useLiveKit(3, ['--set', 'media.placement=room', '--set', 'http.warm_standby=true']);
let firefox;
before(async () => (firefox = await launchFirefox()));
after(async () => firefox?.close());

/** Before the page loads: lists each `join` in `window.joins`. */
const prepare = (page) =>
  page.addInitScript(() => {
    window.joins = [];
    window.WebSocket = class extends window.WebSocket {
      #isPrepared = false;
      send(text) {
        const { type } = JSON.parse(text);
        this.#isPrepared ||= type === 'offer';
        if (type === 'join') window.joins.push({ url: this.url, isPrepared: this.#isPrepared });
        super.send(text);
      }
    };
  });

test("pages prepare at their meeting's node and join once, also after a reload", { timeout: 180_000 }, async (t) => {
  const [first, second] = shared.cluster.nodes.map(({ url }) => new URL(url));
  const proxy = await startProxy([second.origin]);
  t.after(proxy.stop);
  const ada = await join(await visit(shared.browser, first.href, { prepare }), 'Ada');
  const fox = await visit(firefox, second.href.replace(second.origin, proxy.origin), { prepare });
  const joinsAt = async (page, name, url, enter = join) => {
    await enter(page, name);
    await Promise.all([receivesMedia(ada, 'Ada'), receivesMedia(fox, 'Fox')]);
    assert.deepEqual(await page.evaluate(() => window.joins), [{ url, isPrepared: true }]);
  };
  const forwarded = `ws://${new URL(proxy.origin).host}/node/1/ws`;
  await joinsAt(fox, 'Fox', forwarded);
  await joinsAt(fox, 'Fox', forwarded, reload);
  await ada.goto(second.href);
  await joinsAt(ada, 'Ada', `ws://${first.host}/ws`);
  assert.ok((await shared.cluster.relayedBytes()) < 20_000, 'no media is relayed');
  assert.deepEqual([...ada.faults, ...fox.faults], []);
  await Promise.all([ada.context().close(), fox.context().close()]);
});

test("LiveKit's clients are forwarded to their room's node", { timeout: 180_000 }, async (t) => {
  const { browser, site, origins, key, cluster } = shared;
  const { red, yellow } = await startAll(t, key, 'together', {
    yellow: (token) => inNode(origins[0], token),
    red: (token) => inBrowser(browser, site, origins[2], token),
  });
  await Promise.all([receives(red, 'red', ['yellow']), receives(yellow, 'yellow', ['red'])]);
  assert.equal(await cluster.relayedBytes(), 0);
});
