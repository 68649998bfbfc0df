// A course page with its own video meeting. ../tutorial.md explains how to run it.
import { createHmac, timingSafeEqual } from 'node:crypto';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

const { URL: PLENARY = 'http://127.0.0.1:4500', KEY, MEETING, WEBHOOK_SECRET, PORT = 3000 } = process.env;
if (!KEY) throw new Error('set KEY to the API key that scripts/up prints');

// Anyone can be either user here. A real application takes the user from its own sign-in.
const USERS = new Map([
  ['/ada', { user_id: 'ada', name: 'Ada', role: 'host' }],
  ['/bob', { user_id: 'bob', name: 'Bob', role: 'attendee' }],
]);

/** Calls the REST API. The key must stay on the server. */
async function plenary(method, path, body) {
  const headers = { authorization: `Bearer ${KEY}`, 'content-type': 'application/json' };
  const response = await fetch(`${PLENARY}/api/${path}`, { method, headers, body: JSON.stringify(body) });
  const { data, message } = await response.json();
  if (!response.ok) throw new Error(message);
  return data;
}

const meeting = MEETING ?? (await plenary('POST', 'meeting', { meeting_name: 'Algebra' })).id;

const page = (content) => `<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Algebra</title>
<body style="font-family: sans-serif">
<h1>Algebra</h1>
${content}`;

const call = (link) => `
<p><button id="mute">Mute</button> <button id="leave">Leave</button> <output></output></p>
<plenary-meeting src="${link}" style="height: calc(100dvh - 9rem)"></plenary-meeting>
<script type="module">
  import '${PLENARY}/client/embed.js';

  const meeting = document.querySelector('plenary-meeting');
  const show = (status) => (document.querySelector('output').textContent = status);
  meeting.addEventListener('participants', ({ detail }) => show(detail.participants.map(({ name }) => name).join(', ')));
  meeting.addEventListener('left', () => show('You have left'));
  meeting.addEventListener('error', ({ detail }) => console.error(detail.code, detail.message));
  document.querySelector('#mute').onclick = () => meeting.mute();
  document.querySelector('#leave').onclick = () => meeting.leave();
</script>`;

/** Verifies a webhook's signature and age, as https://www.standardwebhooks.com describes. */
function isAuthentic(headers, body) {
  const { 'webhook-id': id, 'webhook-timestamp': time, 'webhook-signature': signatures = '' } = headers;
  const isRecent = Math.abs(Date.now() / 1000 - Number(time)) < 300;
  if (!WEBHOOK_SECRET?.startsWith('whsec_') || !isRecent) return false;
  const key = Buffer.from(WEBHOOK_SECRET.slice('whsec_'.length), 'base64');
  const expected = Buffer.from(`v1,${createHmac('sha256', key).update(`${id}.${time}.${body}`).digest('base64')}`);
  // There are two signatures while the secret is being rotated.
  const received = signatures.split(' ').map((one) => Buffer.from(one));
  return received.some((one) => one.length === expected.length && timingSafeEqual(one, expected));
}

/** Returns the status, type and body of the response. */
async function respond(request) {
  if (USERS.has(request.url)) {
    // Links expire after ten minutes, so each page view gets a new one.
    const { url } = await plenary('POST', `meeting/${meeting}/join-links`, USERS.get(request.url));
    return [200, 'text/html', page(call(url))];
  }
  if (request.url === '/webhook') {
    const body = await text(request);
    if (!isAuthentic(request.headers, body)) return [401, 'text/plain', 'wrong signature'];
    const { type, data } = JSON.parse(body);
    console.log(type, data.participant?.name ?? '');
    return [200, 'text/plain', 'ok'];
  }
  if (request.url === '/attendance') {
    const { people } = await plenary('GET', `meeting/${meeting}/attendance`);
    return [200, 'text/plain', people.map((one) => `${one.name}: ${one.attended_seconds} s\n`).join('')];
  }
  const users = 'Join as <a href="/ada">Ada</a> or <a href="/bob">Bob</a>.';
  return [200, 'text/html', page(`${users} After the meeting, see the <a href="/attendance">attendance</a>.`)];
}

createServer(async (request, response) => {
  const [status, type, body] = await respond(request).catch((error) => [502, 'text/plain', error.message]);
  response.writeHead(status, { 'content-type': `${type}; charset=utf-8`, 'cache-control': 'no-store' }).end(body);
}).listen(PORT, '127.0.0.1', () => console.log(`open http://localhost:${PORT}`));
