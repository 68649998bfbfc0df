<script lang="ts">
  // A webhook's status and the administrator's actions.
  import type { Webhook, WebhookDraft, Webhooks } from '@plenary/client';

  import NewSecret from '../../portal/administration/NewSecret.svelte';
  import { Requests } from '../../rest/requests.svelte';
  import { shortDateTime } from '../../text/time';
  import ConfirmButton from '../../ui/ConfirmButton.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Section from '../../ui/Section.svelte';
  import Switch from '../../ui/Switch.svelte';
  import Deliveries from './Deliveries.svelte';
  import { webhooksText as words } from './en-portal';
  import WebhookForm from './WebhookForm.svelte';
  import { stateOf, webhookError } from './webhooks';

  interface Props {
    webhook: Webhook;
    webhooks: Webhooks;
    open: boolean;
    onchange: (webhook: Webhook) => void;
    ondelete: () => void;
  }

  let { webhook, webhooks, open, onchange, ondelete }: Props = $props();

  const requests = new Requests(webhookError);
  // `open` is only the initial state; afterwards, the browser toggles the card.
  // svelte-ignore state_referenced_locally
  let isOpen = $state(open);
  // The secret is present only in the response that creates or rotates it.
  // svelte-ignore state_referenced_locally
  let secret = $state(webhook.secret);
  let deliveries: Deliveries | undefined = $state();

  const condition = $derived(stateOf(webhook));
  const problems = $derived([
    ...(webhook.disabled_by === null ? [] : [words.disabledBy[webhook.disabled_by] ?? '']),
    ...(condition === 'failing' && webhook.failing_since !== null
      ? [words.failingSince(shortDateTime(webhook.failing_since))]
      : []),
    ...(condition === 'failing' && webhook.paused_until !== null
      ? [words.nextAttempt(shortDateTime(webhook.paused_until))]
      : []),
  ]);
  const counts = $derived([
    ...(webhook.waiting_events > 0 ? [words.waiting(webhook.waiting_events)] : []),
    ...(webhook.failed_events > 0 ? [words.givenUp(webhook.failed_events)] : []),
    ...(webhook.lost_events > 0 ? [words.lost(webhook.lost_events)] : []),
  ]);

  const change = async (draft: Partial<WebhookDraft> & { is_enabled?: boolean }): Promise<void> =>
    onchange(await webhooks.update(webhook.id, draft));
  const look = async (): Promise<void> => onchange(await webhooks.read(webhook.id));

  async function test(): Promise<void> {
    await webhooks.test(webhook.id);
    await deliveries?.reload();
  }

  async function rotate(): Promise<void> {
    const rotated = await webhooks.rotateSecret(webhook.id);
    secret = rotated.secret;
    onchange(rotated);
  }

  async function remove(): Promise<void> {
    if (await requests.run(webhooks.delete(webhook.id))) ondelete();
  }
</script>

<details class="webhook outlined" bind:open={isOpen} data-testid="webhook" data-state={condition}>
  <summary class="hover-fill">
    <Icon name={condition === 'failing' ? 'warning' : condition === 'disabled' ? 'pause' : 'check'} />
    <h2>{webhook.description === '' ? webhook.url : webhook.description}</h2>
    <span class="state {condition}" data-testid="webhook-state">{words.states[condition]}</span>
    {#if webhook.description !== ''}<small>{webhook.url}</small>{/if}
    {#if problems.length > 0 || counts.length > 0}
      <small class:failing={condition === 'failing'}>
        {`${problems.join(' ')} ${counts.join(' · ')}`}
      </small>
    {/if}
  </summary>
  {#if isOpen}
    <div class="content">
      {#if secret !== undefined}
        {#key secret}<NewSecret
            label={words.secret}
            hint={words.secretHint}
            {secret}
            ondone={() => (secret = undefined)}
          />{/key}
      {/if}
      <Switch
        label={words.enabled}
        on={webhook.is_enabled}
        testid="webhook-enabled"
        onchange={(on) => requests.run(change({ is_enabled: on }))}
      />
      <p>{words.enabledHint}</p>
      <div class="actions">
        {#if webhook.is_enabled}
          <button
            type="button"
            class="button small"
            data-testid="test-webhook"
            onclick={() => void requests.create(test)}
          >
            {words.test}
          </button>
        {/if}
        <ConfirmButton
          label={words.rotate}
          question={words.rotateQuestion}
          confirm={words.rotateNow}
          testid="rotate-secret"
          confirmtestid="rotate-secret-now"
          onconfirm={() => void requests.create(rotate)}
        />
        <ConfirmButton
          label={words.delete}
          question={words.deleteQuestion}
          confirm={words.deleteNow}
          testid="delete-webhook"
          confirmtestid="delete-webhook-now"
          onconfirm={() => void remove()}
        />
      </div>
      {#if requests.error !== ''}<p class="error" role="alert">{requests.error}</p>{/if}
    </div>
    <Section title={words.deliveries.title} testid="webhook-deliveries">
      <Deliveries {webhook} {webhooks} onchange={look} bind:this={deliveries} />
    </Section>
    <Section title={words.settings} testid="webhook-settings" open={false}>
      <div class="content"><WebhookForm {webhook} onsave={change} /></div>
    </Section>
  {/if}
</details>

<style>
  .webhook {
    overflow: hidden;
  }

  summary {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr) auto;
    align-items: center;
    gap: 0 0.9rem;
    min-height: 64px;
    padding: 0.7rem 1rem;
    cursor: pointer;
    list-style: none;
    overflow-wrap: anywhere;
  }

  summary::-webkit-details-marker {
    display: none;
  }

  summary:focus-visible {
    outline-offset: -3px;
    border-radius: var(--radius-m);
  }

  h2 {
    font-size: 1rem;
    font-weight: 600;
  }

  .state {
    padding: 0.1rem 0.7rem;
    border: 1px solid currentColor;
    border-radius: 1rem;
    color: var(--quiet);
    font-size: 0.84rem;
    font-weight: 600;
  }

  .state.active {
    color: var(--good);
  }

  .failing,
  .error {
    color: var(--danger);
  }

  small {
    grid-column: 2 / -1;
  }

  small:not(.failing),
  p:not(.error) {
    color: var(--quiet);
  }

  .content {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 0.7rem;
    padding: 0.5rem 1rem 1rem;
  }

  p {
    font-size: 0.9rem;
  }

  .actions {
    display: flex;
    flex-wrap: wrap;
    gap: 0.6rem;
  }
</style>
