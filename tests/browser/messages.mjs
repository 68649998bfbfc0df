// Applications exchange messages on data channels, between pages on two nodes.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { eventually, join, receivesMedia, visit } from './lib/browser.mjs';
import { useCluster } from './lib/stage.mjs';

const shared = useCluster(2);

/** Before the page loads: opens both data channels on each of its connections, like an application. */
const withChannels = (page) =>
  page.addInitScript(() => {
    window.heard = [];
    const listen = (channel) => {
      channel.binaryType = 'arraybuffer';
      channel.onmessage = ({ data }) => {
        const header = new DataView(data);
        const hex = [...new Uint8Array(data, 1, 16)].map((byte) => byte.toString(16).padStart(2, '0')).join('');
        const text = new TextDecoder().decode(new Uint8Array(data, 21));
        window.heard.push({ label: channel.label, version: header.getUint8(0), from: `participant_${hex}`, number: header.getUint32(17), text });
      };
      return channel;
    };
    window.RTCPeerConnection = class extends window.RTCPeerConnection {
      constructor(...args) {
        super(...args);
        window.reliable = listen(this.createDataChannel('reliable'));
        window.lossy = listen(this.createDataChannel('lossy', { ordered: false, maxRetransmits: 0 }));
      }
    };
  });

const isOpen = () => [window.reliable, window.lossy].every(({ readyState }) => readyState === 'open');

test('data channel messages reach the others with the id of the sender', async () => {
  const [first, second] = shared.cluster.nodes;
  const ada = await join(await visit(shared.browser, first.url, { prepare: withChannels }), 'Ada');
  const bob = await join(await visit(shared.browser, second.url, { prepare: withChannels }), 'Bob');
  const cleo = await join(await visit(shared.browser, second.url, { prepare: withChannels, devices: false }), 'Cleo');
  const pages = [ada, bob, cleo];
  for (const page of pages) await eventually('the channels of the page are open', page, isOpen);
  await receivesMedia(bob, 'Bob');

  const ids = await Promise.all(pages.map((page) => page.evaluate(() => window.plenary.debug().participant)));
  const COUNT = 50;
  for (const page of [ada, bob]) {
    await page.evaluate(() => {
      window.sendTimer = setInterval(() => window.lossy.send('here'), 100);
    });
  }
  // A channel is open in the page before the node knows it, so counting begins with the first message that arrives.
  // Nothing else is sent meanwhile, because lossy messages are dropped while much data is queued for a page.
  for (const [index, page] of pages.entries()) {
    for (const speaker of ids.slice(0, 2).filter((id) => id !== ids[index])) {
      await eventually('ten more messages were sent', page, (id) => {
        const heard = window.heard.filter(({ from }) => from === id);
        return heard.length > 0 && heard.at(-1).number >= heard[0].number + 10;
      }, speaker);
      const [first, ...more] = await page.evaluate((id) => window.heard.filter(({ from }) => from === id).map(({ number }) => number), speaker);
      assert.ok(more.filter((number) => number < first + 10).length >= 8, 'without congestion, almost no message may be lost');
    }
  }
  await Promise.all([ada, bob].map((page) => page.evaluate((count) => {
    for (let number = 0; number < count; number++) window.reliable.send(`${number} ${'ä'.repeat(number * 10)}`);
  }, COUNT)));
  const said = Array.from({ length: COUNT }, (_, number) => `${number} ${'ä'.repeat(number * 10)}`);
  for (const [index, page] of pages.entries()) {
    const speakers = ids.slice(0, 2).filter((id) => id !== ids[index]);
    await eventually('all reliable and some lossy messages have arrived', page, ([speakers, count]) => {
      const heard = (from, label) => window.heard.filter((message) => message.from === from && message.label === label).length;
      return speakers.every((speaker) => heard(speaker, 'reliable') === count && heard(speaker, 'lossy') >= 10);
    }, [speakers, COUNT]);
    const heard = await page.evaluate(() => window.heard);
    for (const speaker of speakers) {
      const of = (label) => heard.filter((message) => message.from === speaker && message.label === label);
      assert.deepEqual(of('reliable').map(({ text }) => text), said);
      assert.deepEqual(of('reliable').map(({ number }) => number), said.map((_, number) => number));
      const lossy = of('lossy');
      assert.ok(lossy.every(({ version, text }) => version === 1 && text === 'here'));
      assert.ok(lossy.every(({ number }, index) => index === 0 || number > lossy[index - 1].number), 'lossy messages must be in order and without duplicates');
    }
  }

  await Promise.all([ada, bob].map((page) => page.evaluate(() => clearInterval(window.sendTimer))));
  assert.equal(await ada.evaluate(() => window.plenary.pc.sctp.maxMessageSize), 15_000, 'applications must be able to read the limit');
  for (const page of pages) assert.deepEqual(page.faults, []);
  await Promise.all(pages.map((page) => page.context().close()));
});

test('a channel is closed after too many messages, and can be reopened', async () => {
  const [first, second] = shared.cluster.nodes;
  const dora = await join(await visit(shared.browser, first.url, { prepare: withChannels, devices: false }), 'Dora');
  const emil = await join(await visit(shared.browser, second.url, { prepare: withChannels, devices: false }), 'Emil');
  for (const page of [dora, emil]) await eventually('the channels of the page are open', page, isOpen);
  await dora.evaluate(() => {
    window.sendTimer = setInterval(() => window.lossy.send('here'), 100);
  });
  await eventually('Emil receives the messages of Dora', emil, () => window.heard.some(({ text }) => text === 'here'));
  await dora.evaluate(() => clearInterval(window.sendTimer));
  const from = performance.now();
  await dora.evaluate(() => {
    for (let count = 0; count < 1_000; count++) window.reliable.send('flood');
  });
  await eventually('the channel is closed', dora, () => window.reliable.readyState === 'closed');
  const allowed = 500 + (performance.now() - from) / 10;
  await dora.evaluate(() => {
    window.reliable = window.plenary.pc.createDataChannel('reliable');
  });
  await eventually('the channel is open again', dora, isOpen);
  // The rate limit allows one message every 10 ms.
  await eventually('Emil receives the first messages', emil, () => window.heard.some(({ text }) => text === 'flood'));
  await dora.evaluate(() => window.reliable.send('sorry'));
  await eventually('the last message arrives', emil, () => window.heard.at(-1)?.text === 'sorry');
  const numbers = await emil.evaluate(() => window.heard.filter(({ label }) => label === 'reliable').map(({ number }) => number));
  assert.deepEqual(numbers, numbers.map((_, index) => index), 'no message before the limit may be missing');
  assert.ok(numbers.length < allowed, `${numbers.length} of 1000 arrived`);
});
