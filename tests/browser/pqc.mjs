// Chromium's DTLS ClientHello can be post-quantum, which is too large for one datagram, or small. Both connect.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { join, launch, receivesMedia, visit } from './lib/browser.mjs';
import { recordHellos } from './lib/hellos.mjs';
import { startDev } from './lib/process.mjs';

let node;
before(async () => {
  node = await startDev();
});
after(async () => {
  await node?.stop();
});

/** The DTLS parameters of the page's connection, as far as Chromium reports them. */
function transport(page) {
  return page.evaluate(async () => {
    const all = [...(await window.plenary.pc.getStats()).values()];
    const { dtlsState, dtlsCipher, srtpCipher, tlsVersion, tlsGroup } = all.find(({ type }) => type === 'transport');
    return { dtlsState, dtlsCipher, srtpCipher, tlsVersion, tlsGroup };
  });
}

// The default differs between versions of Chromium.
for (const [shape, args, disabled, datagrams] of [
  ['post-quantum, in two datagrams', ['--enable-features=WebRtcPqcForDtls'], [], 2],
  ['small, in one datagram', [], ['WebRtcPqcForDtls'], 1],
]) {
  test(`a ClientHello that is ${shape} connects`, async (t) => {
    const hellos = await recordHellos();
    const browser = await launch(args, disabled);
    try {
      const ada = await join(await visit(browser, node.url), 'Ada');
      const bob = await join(await visit(browser, node.url), 'Bob');
      await Promise.all([receivesMedia(ada, 'Ada', 10), receivesMedia(bob, 'Bob', 10)]);
      const agreed = await transport(ada);
      t.diagnostic(JSON.stringify(agreed));
      assert.equal(agreed.dtlsState, 'connected');
      const seen = await hellos.stop();
      t.diagnostic(`ClientHello fragments [offset, length, whole]: ${JSON.stringify(seen)}`);
      const offsets = new Set(seen.map(([offset]) => offset));
      assert.equal(offsets.size, datagrams, JSON.stringify(seen));
    } finally {
      await hellos.stop();
      await browser.close();
    }
  });
}
