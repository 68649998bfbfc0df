import { Api, ApiError, type Webhook, type WebhookDelivery as Delivery, Webhooks } from '@plenary/client';
import { beforeEach, expect, it } from 'vitest';

import { text } from '../../text';
import { portalText } from '../../text/portal';
import { DeliveryLog } from './delivery-log.svelte';
import { stateOf, toggled, webhookError } from './webhooks';

const webhook = (change: Partial<Webhook> = {}): Webhook => ({
  id: 'webhook_1',
  url: 'https://app.example/',
  description: '',
  events: null,
  is_enabled: true,
  disabled_by: null,
  failing_since: null,
  paused_until: null,
  waiting_events: 0,
  failed_events: 0,
  lost_events: 0,
  created_at: '2027-01-31T09:00:00Z',
  created_by: null,
  ...change,
});
const delivery = (place: number, status: Delivery['status'] = 'accepted'): Delivery => ({
  id: `delivery_${String(place).padStart(3, '0')}`,
  type: 'meeting.started',
  timestamp: '2027-01-31T10:00:00Z',
  status,
  attempts: 1,
  meeting_id: null,
  last_attempt_at: null,
  next_attempt_at: null,
  response_status: 200,
  response: '',
});

/** The requests sent, with their bodies. */
let sent: unknown[][];
let answers: unknown[];
let webhooks: Webhooks;

beforeEach(() => {
  [sent, answers] = [[], []];
  const fetch = (url: string, { method, body }: RequestInit = {}): Promise<Response> => {
    sent.push([method, url, ...(typeof body === 'string' ? [JSON.parse(body) as unknown] : [])]);
    return Promise.resolve(new Response(JSON.stringify(answers.shift() ?? { success: true })));
  };
  webhooks = new Webhooks(new Api('/', { fetch }));
});

it('tells whether a webhook works', () => {
  const since = '2027-01-31T10:00:00Z';
  expect(
    [webhook(), webhook({ failing_since: since }), webhook({ is_enabled: false, failing_since: since })].map(stateOf),
  ).toEqual(['active', 'failing', 'disabled']);
});

it('keeps events that it has no name for', () => {
  expect(toggled(toggled(['meeting.new', 'poll.closed'], 'poll.closed'), 'file.shared')).toEqual([
    'meeting.new',
    'file.shared',
  ]);
});

it('says what is wrong with an address in the words of the server', () => {
  const details = 'url must begin with https://';
  expect(webhookError(new ApiError(400, 'VALIDATION_FAILED', details))).toContain(details);
  expect(webhookError(new ApiError(403, 'ACCESS_DENIED', 'only administrators can do this'))).toBe(
    portalText.administration.denied,
  );
  expect(webhookError(new ApiError(401, 'AUTHENTICATION_REQUIRED', 'authentication is required'))).toBe(
    portalText.administration.signedOut,
  );
  expect(webhookError(new ApiError(0, 'UNREACHABLE', ''))).toBe(text.errors.UNREACHABLE);
});

it('sends the requests of the REST interface', async () => {
  answers = [{ data: [webhook()] }, { data: webhook({ secret: 'whsec_1' }) }, { data: webhook({ is_enabled: false }) }];
  await expect(webhooks.list()).resolves.toEqual([webhook()]);
  const draft = { url: 'https://app.example/', description: '', events: ['poll.closed'] };
  await expect(webhooks.create(draft)).resolves.toMatchObject({ secret: 'whsec_1' });
  await expect(webhooks.update('webhook_1', { is_enabled: false })).resolves.toMatchObject({ is_enabled: false });
  await webhooks.rotateSecret('webhook_1');
  await webhooks.test('webhook_1');
  await webhooks.replay('webhook_1');
  await webhooks.replay('webhook_1', 'delivery_1');
  await webhooks.delete('webhook_1');
  expect(sent).toEqual([
    ['GET', '/api/webhooks'],
    ['POST', '/api/webhooks', draft],
    ['PATCH', '/api/webhooks/webhook_1', { is_enabled: false }],
    ['POST', '/api/webhooks/webhook_1/rotate-secret', {}],
    ['POST', '/api/webhooks/webhook_1/test', {}],
    ['POST', '/api/webhooks/webhook_1/replay', {}],
    ['POST', '/api/webhooks/webhook_1/deliveries/delivery_1/replay', {}],
    ['DELETE', '/api/webhooks/webhook_1', {}],
  ]);
});

it('keeps earlier events while it looks for new ones', async () => {
  const log = new DeliveryLog(webhooks, 'webhook_1');
  const places = (): number[] => (log.list ?? []).map(({ id }) => Number(id.slice(-3)));
  answers = [
    { data: [delivery(9, 'waiting'), delivery(8)], next_cursor: 'delivery_008' },
    { data: [delivery(7), delivery(6)], next_cursor: 'delivery_006' },
  ];
  await log.refresh();
  expect([places(), log.isWaiting, log.hasMore]).toEqual([[9, 8], true, true]);
  await log.more();
  expect(places()).toEqual([9, 8, 7, 6]);
  answers = [{ data: [delivery(10), delivery(9)], next_cursor: 'delivery_009' }, { data: [delivery(5)] }];
  await log.refresh();
  expect([places(), log.isWaiting]).toEqual([[10, 9, 8, 7, 6], false]);
  await log.more();
  expect([places(), log.hasMore, sent.at(-1)?.[1]]).toEqual([
    [10, 9, 8, 7, 6, 5],
    false,
    '/api/webhooks/webhook_1/deliveries?limit=20&cursor=delivery_006',
  ]);
});

it('shows only those events that were given up, also if an older answer comes late', async () => {
  const pending: ((deliveries: Delivery[]) => void)[] = [];
  const log = new DeliveryLog(
    {
      deliveries: () =>
        new Promise((resolve) => pending.push((deliveries) => resolve({ deliveries, next: undefined }))),
    },
    'webhook_1',
  );
  const all = log.refresh();
  const failed = log.filter(true);
  pending[1]?.([delivery(3, 'failed')]);
  await failed;
  pending[0]?.([delivery(4), delivery(3, 'failed')]);
  await all;
  expect(log.list?.map(({ status }) => status)).toEqual(['failed']);
});
