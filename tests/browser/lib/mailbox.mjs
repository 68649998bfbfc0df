// A mail server on loopback, and the mails that it has received.
import { once } from 'node:events';
import { buffer } from 'node:stream/consumers';

import PostalMime from 'postal-mime';
import { SMTPServer } from 'smtp-server';

import { until } from './browser.mjs';

/** `url` is the value for `mail.smtp`. */
export async function startMailServer() {
  const mails = [];
  const server = new SMTPServer({
    disabledCommands: ['AUTH', 'STARTTLS'],
    disableReverseLookup: true,
    closeTimeout: 1,
    async onData(stream, { envelope }, done) {
      mails.push({ ...(await PostalMime.parse(await buffer(stream))), recipient: envelope.rcptTo[0].address });
      done();
    },
  });
  // Nodes that are stopped reset their connections.
  server.on('error', () => {});
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `smtp://127.0.0.1:${server.server.address().port}`,
    /** Waits for a mail to this address with a link that matches, and returns the link. */
    link: (address, pattern) =>
      until(`${address} gets a mail with ${pattern}`, () =>
        mails.filter(({ recipient }) => recipient === address).flatMap(({ text }) => text.match(/https?:\S+/gu) ?? []).find((link) => pattern.test(link)),
      ),
    /** The mails that this address has received. */
    to: (address) => mails.filter(({ recipient }) => recipient === address),
    close: () => new Promise((resolve) => server.close(resolve)),
  };
}
