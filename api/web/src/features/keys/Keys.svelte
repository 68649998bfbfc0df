<script lang="ts">
  // The page where administrators create and revoke API keys.
  import { ApiKeys } from '@plenary/client';
  import type { Snippet } from 'svelte';

  import NewSecret from '../../portal/administration/NewSecret.svelte';
  import Card from '../../portal/Card.svelte';
  import Empty from '../../portal/Empty.svelte';
  import PagedTable from '../../portal/PagedTable.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import type { Session } from '../../portal/session';
  import { date } from '../../text/time';
  import Icon from '../../ui/Icon.svelte';
  import ApiKeyForm from './ApiKeyForm.svelte';
  import { keysText as words } from './en-portal';
  import { apiKeyList } from './key-list.svelte';
  import RevokeButton from './RevokeButton.svelte';
  import SecretReview from './SecretReview.svelte';

  /** `children` lists other kinds of keys. */
  let { session, children }: { session: Session; children?: Snippet } = $props();

  const { title } = words;
  const columns = [words.name, words.actsAs, words.created, words.expires, ''];
  const client = $derived(new ApiKeys(session.api));
  const keys = $derived(apiKeyList(client));

  /** Counts the revocations in the review, after which the other lists are outdated. */
  let reviewed = $state(0);

  function onrevoked(): void {
    reviewed += 1;
    void keys.list.reload();
    keys.addButton?.focus();
  }

  function close(): void {
    keys.closeForm();
    keys.hideSecret();
  }
</script>

<PageHeader {title} description={words.intro}>
  <button
    type="button"
    class="button"
    data-testid="add-key"
    bind:this={keys.addButton}
    onclick={() => (keys.isAdding = true)}
  >
    <Icon name="plus" size={20} />{words.add}
  </button>
</PageHeader>
{#if keys.created}
  {#key keys.created}
    <NewSecret
      label={words.secret(keys.created.name)}
      hint={words.secretHint}
      secret={keys.created.key}
      ondone={close}
    />
  {/key}
{/if}
{#if keys.isAdding}<Card title={words.add}>
    <ApiKeyForm api={session.api} onsave={(draft) => keys.add(client.create(draft))} oncancel={close} />
  </Card>{/if}
{#if keys.requests.error !== ''}<p class="error-text" role="alert">{keys.requests.error}</p>{/if}
<Card>
  <PagedTable list={keys.list} label={title} {columns} key={({ id }) => id} testid="keys">
    {#snippet empty()}<Empty icon="key" title={words.none} hint={words.noneHint} />{/snippet}
    {#snippet row(key)}
      <td>{key.name}</td>
      <td>
        {#if key.application}
          <code class="break-anywhere">{key.application}</code>
        {:else}
          {key.user_id === key.id ? words.itself : (key.user_name ?? key.user_id)}
        {/if}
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
        <RevokeButton kind="key" question={words.revokeQuestion(key.name)} onconfirm={() => keys.revoke(key)} />
      </td>
    {/snippet}
  </PagedTable>
</Card>
{#key reviewed}{@render children?.()}{/key}
<SecretReview api={session.api} {onrevoked} />
