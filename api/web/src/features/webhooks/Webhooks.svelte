<script lang="ts">
  // The page where administrators manage webhooks. The URL fragment can hold a webhook to open.
  import { type Webhook, type WebhookDraft, Webhooks } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import Empty from '../../portal/Empty.svelte';
  import Loaded from '../../portal/Loaded.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import type { Session } from '../../portal/session';
  import Icon from '../../ui/Icon.svelte';
  import { webhooksText as words } from './en-portal';
  import WebhookCard from './WebhookCard.svelte';
  import WebhookForm from './WebhookForm.svelte';

  let { session }: { session: Session } = $props();

  const named = location.hash;
  const webhooks = $derived(new Webhooks(session.api));

  let list = $state.raw<readonly Webhook[]>([]);
  let isAdding = $state(false);
  let addButton: HTMLButtonElement | undefined = $state();

  async function load(): Promise<void> {
    list = await webhooks.list();
  }

  async function create(draft: WebhookDraft): Promise<void> {
    const created = await webhooks.create(draft);
    list = [...list, created];
    isAdding = false;
  }

  function replace(webhook: Webhook): void {
    list = list.map((one) => (one.id === webhook.id ? webhook : one));
  }

  function stopAdding(): void {
    isAdding = false;
    addButton?.focus();
  }

  function forget(id: string): void {
    list = list.filter((one) => one.id !== id);
    addButton?.focus();
  }
</script>

<PageHeader title={words.title} description={words.intro}>
  <button
    type="button"
    class="button"
    data-testid="add-webhook"
    bind:this={addButton}
    onclick={() => (isAdding = true)}
  >
    <Icon name="plus" size={20} />{words.add}
  </button>
</PageHeader>
<Loaded promise={load()}>
  {#if isAdding}
    <Card title={words.add}><WebhookForm onsave={create} oncancel={stopAdding} /></Card>
  {:else if list.length === 0}
    <Card testid="no-webhooks"><Empty icon="link" title={words.none} hint={words.noneHint} /></Card>
  {/if}
  {#each list as webhook (webhook.id)}
    <WebhookCard
      {webhook}
      {webhooks}
      open={webhook.secret !== undefined || `#${webhook.id}` === named}
      onchange={replace}
      ondelete={() => forget(webhook.id)}
    />
  {/each}
</Loaded>
