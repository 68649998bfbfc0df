<script lang="ts">
  // The page where administrators create and revoke API keys.
  import { type ApiKeyDraft, ApiKeys, type CreatedApiKey, type ListedApiKey } from '@plenary/client';
  import type { Snippet } from 'svelte';

  import { administrationError } from '../../portal/administration/errors';
  import NewSecret from '../../portal/administration/NewSecret.svelte';
  import Card from '../../portal/Card.svelte';
  import Empty from '../../portal/Empty.svelte';
  import { Paged } from '../../portal/paged.svelte';
  import PagedView from '../../portal/PagedView.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import type { Session } from '../../portal/session';
  import Table from '../../portal/Table.svelte';
  import { Requests } from '../../rest/requests.svelte';
  import { date } from '../../text/time';
  import ConfirmButton from '../../ui/ConfirmButton.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { keysText as words } from './en-portal';
  import KeyForm from './KeyForm.svelte';
  import SecretReview from './SecretReview.svelte';

  /** `children` lists other kinds of keys. */
  let { session, children }: { session: Session; children?: Snippet } = $props();

  const { title } = words;
  const columns = [words.name, words.actsAs, words.created, words.expires, ''];
  const keys = $derived(new ApiKeys(session.api));
  const list = $derived(new Paged((cursor) => keys.list({ cursor })));
  const requests = new Requests(administrationError);

  /** Counts the revocations in the review, after which the other lists are outdated. */
  let reviewed = $state(0);
  let isAdding = $state(false);
  let created = $state.raw<CreatedApiKey | undefined>();
  let addButton: HTMLButtonElement | undefined = $state();

  async function create(draft: ApiKeyDraft): Promise<void> {
    created = await keys.create(draft);
    isAdding = false;
    await list.reload();
  }

  async function revoke({ id }: ListedApiKey): Promise<void> {
    await keys.revoke(id);
    if (created?.id === id) created = undefined;
    await list.reload();
    addButton?.focus();
  }

  function onrevoked(): void {
    reviewed += 1;
    void list.reload();
    addButton?.focus();
  }

  function close(): void {
    [isAdding, created] = [false, undefined];
    addButton?.focus();
  }
</script>

<PageHeader {title} description={words.intro}>
  <button type="button" class="button" data-testid="add-key" bind:this={addButton} onclick={() => (isAdding = true)}>
    <Icon name="plus" size={20} />{words.add}
  </button>
</PageHeader>
{#if created}
  {#key created}
    <NewSecret label={words.secret(created.name)} hint={words.secretHint} secret={created.key} ondone={close} />
  {/key}
{/if}
{#if isAdding}<Card title={words.add}><KeyForm api={session.api} onsave={create} oncancel={close} /></Card>{/if}
{#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
<Card>
  <PagedView {list}>
    {#snippet empty()}<Empty icon="key" title={words.none} hint={words.noneHint} />{/snippet}
    {#snippet children(rows)}
      <Table label={title} {columns} {rows} key={({ id }) => id} testid="keys">
        {#snippet row(key)}
          <td>{key.name}</td>
          <td>
            {key.user_id === key.id ? words.itself : (key.user_name ?? key.user_id)}
            {#if key.user_type === 'admin'}<span class="badge warn">{words.administrator}</span>{/if}
          </td>
          <td>{words.createdBy(date(key.created_at), key.creator_name)}</td>
          <td>
            {#if key.expires_at === null}
              {words.never}
            {:else if Date.parse(key.expires_at) <= Date.now()}
              <span class="badge danger">{words.expired}</span>
            {:else}
              {date(key.expires_at)}
            {/if}
          </td>
          <td>
            <ConfirmButton
              label={words.revoke}
              question={words.revokeQuestion(key.name)}
              confirm={words.revoke}
              testid="revoke-key"
              confirmtestid="revoke-key-now"
              onconfirm={() => void requests.create(() => revoke(key))}
            />
          </td>
        {/snippet}
      </Table>
    {/snippet}
  </PagedView>
</Card>
{#key reviewed}{@render children?.()}{/key}
<SecretReview api={session.api} {onrevoked} />
