import { render, screen, waitFor } from '@testing-library/svelte/pure';
import { expect, it, vi } from 'vitest';

import { click, fill, isGone, shows, showsAlert, valueOf } from '../../testing/page';
import { server, signedIn } from '../../testing/server';
import Webhooks from './Webhooks.svelte';

const PATH = '/api/webhooks/hook_1';
const TIME = '2026-01-01T10:00:00Z';
const DRAFT = { url: 'https://example.org/events', description: '', events: null };
const WEBHOOK = {
  ...DRAFT,
  id: 'hook_1',
  is_enabled: true,
  disabled_by: null,
  failing_since: null,
  paused_until: null,
};
const DELIVERY = { id: 'event_1', type: 'webhook.test', timestamp: TIME, attempts: 1, next_attempt_at: null };

const hasState = (state: string) => waitFor(() => expect(screen.getByTestId('webhook').dataset['state']).toBe(state));

function renderWebhooks(...webhooks: object[]) {
  history.replaceState(null, '', '#hook_1');
  server.respond('GET /api/webhooks', webhooks);
  server.respond(`GET ${PATH}/deliveries`, []);
  render(Webhooks, { session: signedIn() });
}

it('says why a URL is refused, and shows the secret of a new webhook once', async () => {
  renderWebhooks();
  await screen.findByTestId('no-webhooks');
  server.refuse('POST /api/webhooks', 400, { code: 'VALIDATION_FAILED', message: 'url must begin with https://' });
  await click('add-webhook');
  await fill({ 'webhook-url': 'ftp://example.org/' });
  await click('save-webhook');
  expect(await server.received('POST /api/webhooks')).toEqual({ ...DRAFT, url: 'ftp://example.org/' });
  await showsAlert('must begin with https://');

  server.respond('POST /api/webhooks', { ...WEBHOOK, secret: 'whsec_1' });
  await fill({ 'webhook-url': DRAFT.url });
  await click('some-events', 'save-webhook');
  server.checkNothingElse();
  await click('event-meeting.ended', 'save-webhook');
  expect(await server.received('POST /api/webhooks')).toEqual({ ...DRAFT, events: ['meeting.ended'] });
  expect(await valueOf('secret')).toBe('whsec_1');
  await click('secret-done');
  await isGone('secret');
});

it('follows a failing delivery until it is accepted, and sends it again', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  renderWebhooks(WEBHOOK);
  await hasState('active');
  server.respond(`GET ${PATH}`, { ...WEBHOOK, failing_since: TIME });
  server.respond(`GET ${PATH}/deliveries`, [
    { ...DELIVERY, status: 'waiting', response_status: 500, response: '<b>no room</b>' },
  ]);
  await click('test-webhook');
  await server.received(`POST ${PATH}/test`);
  await shows('delivery', 'HTTP 500: <b>no room</b>');
  await hasState('failing');

  server.respond(`GET ${PATH}`, WEBHOOK);
  server.respond(`GET ${PATH}/deliveries`, [{ ...DELIVERY, status: 'accepted', response_status: 204, response: '' }]);
  await vi.advanceTimersToNextTimerAsync();
  await hasState('active');
  expect(screen.getByTestId('delivery').dataset['status']).toBe('accepted');

  server.respond(`GET ${PATH}`, { ...WEBHOOK, waiting_events: 1 });
  await click('replay');
  await server.received(`POST ${PATH}/deliveries/event_1/replay`);
  await shows('webhook', '1 event');
});

it('deletes a webhook after a confirmation', async () => {
  renderWebhooks(WEBHOOK);
  await click('delete-webhook');
  server.checkNothingElse();
  await click('delete-webhook-now');
  await server.received(`DELETE ${PATH}`);
  await screen.findByTestId('no-webhooks');
});
