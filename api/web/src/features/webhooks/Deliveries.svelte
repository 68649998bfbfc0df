<script lang="ts">
  // A webhook's recent deliveries and the endpoint's responses. Deliveries can be resent.
  import type { Webhook, WebhookDelivery as Delivery, Webhooks } from '@plenary/client';
  import { onMount } from 'svelte';

  import { Requests } from '../../rest/requests.svelte';
  import { portalText } from '../../text/portal';
  import { shortDateTime } from '../../text/time';
  import { DeliveryLog } from './delivery-log.svelte';
  import { webhooksText } from './en-portal';
  import { webhookError } from './webhooks';

  interface Props {
    webhook: Webhook;
    webhooks: Webhooks;
    /** Called after an event was sent, which can change the webhook's state. */
    onchange: () => Promise<void>;
  }

  let { webhook, webhooks, onchange }: Props = $props();

  /** The polling interval while deliveries are pending. */
  const EVERY_MS = 4000;

  const words = webhooksText.deliveries;
  // `webhooks` and `webhook.id` never change while this component is shown.
  // svelte-ignore state_referenced_locally
  const log = new DeliveryLog(webhooks, webhook.id);
  const requests = new Requests(webhookError);
  /** The loaded payloads, by delivery id. */
  let payloads = $state.raw<Partial<Record<string, string>>>({});

  const look = async (): Promise<void> => {
    await log.refresh();
    await onchange();
  };
  onMount(() => void requests.run(log.refresh()));
  $effect(() => {
    if (!log.isWaiting || !webhook.is_enabled) return;
    const timer = setInterval(() => void look().catch(() => undefined), EVERY_MS);
    return () => clearInterval(timer);
  });

  /** Loads newly queued deliveries. */
  export async function reload(): Promise<void> {
    await log.reload();
    await onchange();
  }

  async function replay(delivery?: string): Promise<void> {
    await webhooks.replay(webhook.id, delivery);
    await reload();
  }

  async function show(delivery: string): Promise<void> {
    payloads = { ...payloads, [delivery]: await webhooks.payload(webhook.id, delivery) };
  }

  function resultOf({ status, attempts, next_attempt_at: next, response_status: code, response }: Delivery): string {
    const parts = [
      words.status[status],
      ...(attempts > 1 ? [words.attempts(attempts)] : []),
      ...(status === 'waiting' && attempts > 0 && next !== null ? [words.next(shortDateTime(next))] : []),
    ];
    const answer = attempts === 0 ? '' : words.response(code, response);
    return [parts.join(', '), ...(answer === '' ? [] : [answer])].join(' · ');
  }
</script>

<div class="deliveries one-column">
  <div class="bar control-row" role="group" aria-label={words.show}>
    {#each [false, true] as onlyFailed (onlyFailed)}
      <button
        type="button"
        class="button plain small"
        aria-pressed={log.onlyFailed === onlyFailed}
        data-testid={onlyFailed ? 'show-failed' : 'show-all'}
        onclick={() => void requests.run(log.filter(onlyFailed))}
      >
        {onlyFailed ? words.failed : words.every}
      </button>
    {/each}
    {#if webhook.failed_events > 0 && webhook.is_enabled}
      <button
        type="button"
        class="button small"
        data-testid="replay-all"
        onclick={() => void requests.create(() => replay())}
      >
        {words.replayAll(webhook.failed_events)}
      </button>
    {/if}
  </div>
  {#if requests.error !== ''}<p class="error" role="alert">{requests.error}</p>{/if}
  {#if log.list === undefined}
    <p role="status">{portalText.portal.loading}</p>
  {:else if log.list.length === 0}
    <p>{log.onlyFailed ? words.noneFailed : words.none}</p>
  {/if}
  <ul class="bare-list" data-testid="deliveries">
    {#each log.list ?? [] as one (one.id)}
      {@const at = shortDateTime(one.timestamp)}
      {@const name = webhooksText.events[one.type] ?? one.type}
      <li data-testid="delivery" data-status={one.status} data-type={one.type}>
        <div>
          <strong>{name}</strong> <time datetime={one.timestamp}>{at}</time>
          <p class:error={one.status === 'failed'}>{resultOf(one)}</p>
        </div>
        {#if webhook.is_enabled && one.status !== 'waiting'}
          <button
            type="button"
            class="button plain small"
            aria-label={words.replayOf(name, at)}
            data-testid="replay"
            onclick={() => void requests.create(() => replay(one.id))}
          >
            {words.replay}
          </button>
        {/if}
        <details ontoggle={({ currentTarget }) => currentTarget.open && void requests.run(show(one.id))}>
          <summary>{words.content}</summary>
          {#if payloads[one.id] !== undefined}<pre data-testid="payload">{payloads[one.id]}</pre>{/if}
        </details>
      </li>
    {/each}
  </ul>
  {#if log.hasMore}
    <button
      type="button"
      class="button plain small"
      data-testid="more-deliveries"
      onclick={() => void requests.create(() => log.more())}
    >
      {words.earlier}
    </button>
  {/if}
</div>

<style>
  .deliveries {
    justify-items: start;
    gap: 0.7rem;
    padding: 0.3rem 1rem 1rem;
  }

  [aria-pressed='true'] {
    border-color: var(--accent);
    box-shadow: inset 0 0 0 1px var(--accent);
  }

  ul {
    width: 100%;
  }

  li {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
    align-items: center;
    gap: 0 1rem;
    padding: 0.6rem 0;
    border-top: 1px solid var(--line);
    overflow-wrap: anywhere;
  }

  time,
  p,
  summary {
    color: var(--quiet);
    font-size: 0.88rem;
  }

  details {
    grid-column: 1 / -1;
    min-width: 0;
  }

  summary {
    width: fit-content;
    min-height: 28px;
    cursor: pointer;
  }

  pre {
    max-height: 24rem;
    margin: 0;
    padding: 0.7rem;
    border-radius: var(--radius-s);
    background: var(--sunken);
    font-size: 0.8rem;
    white-space: pre-wrap;
    overflow: auto;
  }

  .error {
    color: var(--danger);
  }
</style>
