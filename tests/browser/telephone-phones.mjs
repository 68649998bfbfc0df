// baresip and Linphone call three nodes, directly and through Kamailio, and talk to people in Chromium and Firefox.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { launch, until } from './lib/browser.mjs';
import { launchFirefox } from './lib/firefox.mjs';
import { Baresip, Linphone } from './lib/phones.mjs';
import { startSoundServer } from './lib/signals.mjs';
import { hearEachOther, Meeting, startTelephony, uriAt } from './lib/telephony.mjs';
import { TONES } from './lib/tones.mjs';

const TRANSPORTS = ['udp', 'tcp', 'tls'];
const CODECS = ['PCMU', 'PCMA', 'G722'];

/** These are far from the tones of keys, which Linphone plays to its user. */
const [CHROMIUM, FIREFOX, ...PHONES] = [0, 1, 2, 6, 7].map((index) => TONES[index]);
const speakersHeardBy = (phone) => phone.tonesSince(0).filter((tone) => [CHROMIUM, FIREFOX, ...PHONES].includes(tone));

/** Each has a call over each transport. The codecs and nodes rotate, so that every codec meets every transport. */
const ROUTES = [[Baresip, 'directly'], [Baresip, 'through Kamailio'], [Linphone, 'directly'], [Linphone, 'through Kamailio']];

test('callers and people in browsers hear each other, and nobody hears themselves', { timeout: 600_000 }, async (t) => {
  const [site, chromium, firefox] = await Promise.all([startTelephony({ providers: TRANSPORTS }), launch(), launchFirefox({}, { env: await startSoundServer(t) })]);
  t.after(() => Promise.all([chromium.close(), firefox.close()]).then(() => site.stop()));
  const meeting = await Meeting.start(site.nodes[0]);
  const people = [
    await meeting.join(t, chromium, site.nodes[1], { name: 'Chromium', tone: CHROMIUM, isHost: true }),
    await meeting.join(t, firefox, site.nodes[2], { name: 'Firefox', tone: FIREFOX }),
  ];
  await hearEachOther(people);

  // Linphone takes a second for each key. So three callers dial together, and are admitted one by one.
  await meeting.ask('PATCH', '', { waiting_room_enabled: true });
  for (const [round, [Phone, route]] of ROUTES.entries()) {
    const phones = await Promise.all(TRANSPORTS.map((transport, index) => {
      const turn = (index + round) % 3;
      const phone = site.phone(t, Phone, { tone: PHONES[index], transport, codec: CODECS[turn], srtp: transport === 'tls' });
      return meeting.dial(phone, route === 'directly' ? site.nodes[turn].uri(transport) : uriAt(site.providers[transport]), 'waiting_room');
    }));
    assert.deepEqual(await Promise.all(site.nodes.map((node) => node.metric('plenary_telephone_calls'))), route === 'directly' ? [1, 1, 1] : [3, 0, 0]);

    for (const phone of phones) {
      await t.test(`${phone.name}, ${route}, over ${phone.transport} with ${phone.codec}${phone.srtp ? ' and SRTP' : ''}`, async () => {
        const { id, telephone } = await meeting.entryOf(phone, undefined, '/waiting-room');
        assert.equal(telephone, true);
        await phone.update();
        assert.deepEqual(speakersHeardBy(phone), [], 'a caller who waits hears nobody');
        await meeting.ask('POST', '/waiting-room/admit', { participant_ids: [id] });
        await hearEachOther([phone, ...people]);
        assert.deepEqual(speakersHeardBy(phone), [CHROMIUM, FIREFOX], 'the caller has no echo');
        await phone.hangUp();
        await phone.stop();
      });
    }
    await until('no node has a call', async () => (await site.metric('plenary_telephone_calls')) === 0);
  }
  await hearEachOther(people);
  for (const person of people) assert.ok(!person.tonesSince(0).includes(person.tone), `${person.name} has no echo`);
});
