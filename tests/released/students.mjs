// Joins a meeting with a released client library, once for each link, and tries again whenever the server is full.
// Prints the number of refusals when all are in. Exits with 1 on any other error, or if a call ends.
//
//   node students.mjs LIBRARY LINK…
import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';

const RETRY_MS = 2000;

const [library, ...links] = process.argv.slice(2);
const { Meeting } = await import(library);
let refusals = 0;

async function attend(link) {
  const meeting = new Meeting(link);
  meeting.on('ended', (close) => assert.fail(`a call has ended: ${JSON.stringify(close)}`));
  for (;;) {
    try {
      return await meeting.join({ name: 'Student' });
    } catch (error) {
      if (error.code !== 'NODE_FULL') throw error;
      refusals++;
      await setTimeout(RETRY_MS);
    }
  }
}

await Promise.all(links.map(attend));
console.log(refusals);
