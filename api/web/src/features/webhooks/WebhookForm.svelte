<script lang="ts">
  // The form to create or edit a webhook.
  import type { Webhook, WebhookDraft } from '@plenary/client';

  import { Requests } from '../../rest/requests.svelte';
  import { webhooksText as words } from './en-portal';
  import { toggled, webhookError } from './webhooks';

  interface Props {
    webhook?: Webhook;
    onsave: (draft: WebhookDraft) => Promise<void>;
    oncancel?: () => void;
  }

  let { webhook, onsave, oncancel }: Props = $props();

  const id = $props.id();
  /** Omits the test event, which has its own button. */
  const NAMES = Object.keys(words.events).filter((name) => name !== 'webhook.test');

  // The form starts from the webhook's values at the time it was opened.
  // svelte-ignore state_referenced_locally
  let url = $state(webhook?.url ?? '');
  // svelte-ignore state_referenced_locally
  let description = $state(webhook?.description ?? '');
  // svelte-ignore state_referenced_locally
  let getsAll = $state((webhook?.events ?? null) === null);
  // svelte-ignore state_referenced_locally
  let events = $state.raw<readonly string[]>(webhook?.events ?? []);
  const requests = new Requests(webhookError);

  async function submit(event: SubmitEvent): Promise<void> {
    event.preventDefault();
    if (!getsAll && events.length === 0) requests.error = words.noneChosen;
    else await requests.create(() => onsave({ url, description, events: getsAll ? null : [...events] }));
  }
</script>

<form class="loose-stack" data-testid="webhook-form" onsubmit={(event) => void submit(event)}>
  <label class="field">
    <span>{words.url}</span>
    <input
      bind:value={url}
      required
      maxlength="2000"
      inputmode="url"
      autocomplete="off"
      spellcheck="false"
      placeholder={words.urlPlaceholder}
      data-testid="webhook-url"
    />
  </label>
  <label class="field">
    <span>{words.description}</span>
    <input
      bind:value={description}
      maxlength="500"
      autocomplete="off"
      placeholder={words.descriptionPlaceholder}
      data-testid="webhook-description"
    />
  </label>
  <fieldset class="bare-box">
    <legend class="field-hint">{words.which}</legend>
    <label class="flex-row">
      <input type="radio" name="events-{id}" bind:group={getsAll} value={true} data-testid="all-events" />{words.all}
    </label>
    <label class="flex-row">
      <input type="radio" name="events-{id}" bind:group={getsAll} value={false} data-testid="some-events" />{words.some}
    </label>
    {#if !getsAll}
      <div class="events">
        {#each NAMES as name (name)}
          <label class="flex-row">
            <input
              type="checkbox"
              checked={events.includes(name)}
              data-testid="event-{name}"
              onchange={() => (events = toggled(events, name))}
            />
            <span>{words.events[name]}<br /><code class="small-print break-anywhere">{name}</code></span>
          </label>
        {/each}
      </div>
    {/if}
  </fieldset>
  {#if requests.error !== ''}<p class="error-text break-anywhere" role="alert">{requests.error}</p>{/if}
  <div class="actions">
    <button class="button small" data-testid="save-webhook">{webhook === undefined ? words.create : words.save}</button>
    {#if oncancel}<button type="button" class="button plain small" onclick={oncancel}>{words.cancel}</button>{/if}
  </div>
</form>

<style>
  fieldset {
    display: grid;
    gap: 0.2rem;
  }

  legend {
    padding: 0 0 0.2rem;
    font-weight: 550;
  }

  fieldset label {
    gap: 0.7rem;
    min-height: 44px;
    line-height: 1.3;
  }

  [type='radio'],
  [type='checkbox'] {
    flex: none;
    width: 22px;
    height: 22px;
    margin: 0;
    accent-color: var(--accent);
  }

  .events {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(100%, 15rem), 1fr));
    gap: 0.2rem 1rem;
    padding-inline-start: 2rem;
  }

  .actions {
    display: flex;
    flex-wrap: wrap;
    gap: 0.6rem;
  }
</style>
