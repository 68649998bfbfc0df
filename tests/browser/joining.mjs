// Events during a join: devices or a node that respond late, and participants who leave early.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { eventually, join, launch, leave, newPage, receivesMedia, until, visit } from './lib/browser.mjs';
import { openPanel } from './lib/panels.mjs';
import { startDev } from './lib/process.mjs';
import { click, says } from './lib/steps.mjs';

let node;
let browser;
before(async () => {
  node = await startDev();
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await node?.stop();
});

/** Calls `answered` instead of delivering the first SDP answer to the page. */
const atFirstAnswer = (answered) => (page) => {
  let first = true;
  return page.routeWebSocket('**/ws', (socket) => {
    const node = socket.connectToServer();
    // The answer has to follow the join.
    socket.onMessage((message) => (JSON.parse(message).type === 'prepare' ? socket.close() : node.send(message)));
    node.onMessage((message) => {
      if (!first || JSON.parse(message).type !== 'answer') return socket.send(message);
      first = false;
      answered(socket, node);
    });
  });
};

const recordsConnections = (page) =>
  page.addInitScript(() => {
    window.connections = [];
    window.RTCPeerConnection = class extends window.RTCPeerConnection {
      constructor(...args) {
        super(...args);
        window.connections.push(this);
      }
    };
  });

test('a participant can leave before the SDP answer, and join again', async () => {
  const ada = await join(await visit(browser, node.url, { prepare: atFirstAnswer(() => {}) }), 'Ada');
  await leave(ada);
  await ada.getByText('You left the meeting').waitFor();
  await ada.getByTestId('rejoin').click();
  await join(ada, 'Ada');
  await eventually('Ada is connected', ada, () => window.plenary.pc.connectionState === 'connected');
  assert.deepEqual(ada.faults, []);
  await ada.context().close();
});

test('a page reconnects if the connection is lost before the SDP answer', async () => {
  const lose = (socket, node) => {
    socket.close();
    node.close();
  };
  const ada = await join(await visit(browser, node.url, { prepare: atFirstAnswer(lose) }), 'Ada');
  await eventually('Ada is connected', ada, () => window.plenary.pc?.connectionState === 'connected');
  assert.equal(await ada.evaluate(() => window.plenary.debug().state), 'live');
  assert.deepEqual(ada.faults, []);
  await ada.context().close();
});

test('the preview connects unseen and without media, and the join uses that connection', async () => {
  const bob = await join(await visit(browser, node.url), 'Bob');
  const people = () => bob.evaluate(() => window.plenary.debug().tiles.map(({ name }) => name));
  const before = await people();
  const ada = await visit(browser, node.url, { prepare: recordsConnections });
  await eventually('the preview is connected', ada, () => window.connections[0]?.connectionState === 'connected');
  // Bob's node has something to forward while Ada waits.
  await until('Bob sends', () => bob.evaluate(async () => [...(await window.plenary.pc.getStats()).values()].some(({ type, packetsSent }) => type === 'outbound-rtp' && packetsSent > 50)));
  const packets = await ada.evaluate(async () => {
    const streams = [...(await window.connections[0].getStats()).values()].filter(({ type }) => type.endsWith('bound-rtp'));
    return streams.reduce((sum, { packetsSent = 0, packetsReceived = 0 }) => sum + packetsSent + packetsReceived, 0);
  });
  assert.equal(packets, 0);
  assert.deepEqual((await people()).filter((name) => !before.includes(name)), []);
  assert.equal(await ada.locator('[data-testid=call], [data-slot-mid]').count(), 0, "the call's view is outside the document");

  await join(ada, 'Ada');
  await Promise.all([receivesMedia(ada, 'Ada'), receivesMedia(bob, 'Bob')]);
  assert.deepEqual(await ada.evaluate(() => [window.connections.length, window.plenary.pc === window.connections[0]]), [1, true]);
  const players = await ada.locator('audio[data-slot-mid]').evaluateAll((all) => all.map(({ paused, muted }) => !paused && !muted));
  assert.deepEqual(players, [true, true, true], 'the players that started during the preview are audible');
  assert.deepEqual([...ada.faults, ...bob.faults], []);
  await Promise.all([leave(ada), leave(bob)]);
  await Promise.all([ada.context().close(), bob.context().close()]);
});

test('a join is retried until the cluster has a quorum', async () => {
  let refused = 0;
  const undecided = (page) =>
    page.route('**/api/meeting/*/join', (route) => {
      const body = JSON.stringify({ success: false, code: 'NO_QUORUM', message: 'the cluster cannot decide just now' });
      return refused++ < 2 ? route.fulfill({ status: 503, contentType: 'application/json', body }) : route.continue();
    });
  const ada = await join(await visit(browser, node.url, { prepare: undecided, devices: false }), 'Ada');
  assert.equal(refused, 3);
  await ada.context().close();
});

/** Joins with a page whose camera and microphone only open when it calls `allow`; their stream is then in `opened`. */
async function joinEarly() {
  const page = await newPage(browser);
  await page.addInitScript(() => {
    const devices = navigator.mediaDevices;
    const open = devices.getUserMedia.bind(devices);
    const allowed = new Promise((resolve) => (window.allow = resolve));
    devices.getUserMedia = async (wanted) => {
      await allowed;
      return (window.opened = await open(wanted));
    };
  });
  await page.goto(node.url);
  return join(page, 'Ada');
}

test('devices that open after the join are published to a host who came by the link for hosts', async () => {
  const bob = await join(await visit(browser, node.hostUrl), 'Bob');
  assert.equal(bob.url(), node.url, 'whoever copies the address does not give the role away');
  const ada = await joinEarly();
  await eventually('Ada sees a host', ada, () => document.querySelector('[data-testid=role]')?.textContent === 'Host');
  await ada.evaluate(() => window.allow());
  await receivesMedia(bob, 'Bob');
  await Promise.all([ada.context().close(), bob.context().close()]);
});

test('devices that open after leaving are closed', async () => {
  const ada = await joinEarly();
  await leave(ada);
  await ada.evaluate(() => window.allow());
  await eventually('all devices are closed', ada, () => window.opened?.getTracks().every(({ readyState }) => readyState === 'ended'));
  await ada.context().close();
});

test('hidden attendees join unseen, and ask only as the host allows', async (t) => {
  const own = await startDev();
  t.after(() => own.stop());
  const host = await join(await visit(browser, own.hostUrl), 'Tess');
  await openPanel(host, 'host');
  for (const name of ['see_attendees', 'ask_anonymously']) await host.getByTestId(`permit-${name}`).setChecked(false);
  await eventually('the host sees that attendees join muted', host, () => document.querySelector('[data-testid=permit-join_unmuted]').checked);

  const attend = async (name) => {
    const page = await visit(browser, own.url);
    await says(page, 'prejoin-status', 'Turning either on shows them your name.');
    return join(page, name);
  };
  const [kim, sam] = [await attend('Kim'), await attend('Sam')];
  await openPanel(kim, 'people');
  await says(kim, 'panel-people', 'Tess');
  await says(kim, 'webinar-privacy', 'turn on your microphone or camera');
  await sam.getByRole('button', { name: 'Unmute microphone' }).waitFor();
  assert.doesNotMatch(await kim.getByTestId('call').textContent(), /Sam/u);
  await sam.getByRole('button', { name: 'Turn on camera' }).click();
  await says(kim, 'panel-people', 'Sam');

  await openPanel(sam, 'activities');
  await click(sam, 'tab-questions');
  await says(sam, 'question-named', 'Everyone sees your name');
  await host.getByTestId('permit-ask_anonymously').setChecked(true);
  await sam.getByTestId('question-anonymous').waitFor();
  await host.getByTestId('permit-ask').setChecked(false);
  await says(sam, 'questions-denied', "doesn't let attendees ask");
  await Promise.all([host, kim, sam].map((page) => page.context().close()));
});
