<script lang="ts">
  // The card where administrators create and revoke the keys for LiveKit's SDKs.
  import { type Api, type CreatedLiveKitKey, type LiveKitKey, LiveKitKeys } from '@plenary/client';

  import NewSecret from '../../portal/administration/NewSecret.svelte';
  import Card from '../../portal/Card.svelte';
  import { Paged } from '../../portal/paged.svelte';
  import PagedTable from '../../portal/PagedTable.svelte';
  import { ROOT } from '../../rest/link';
  import { date } from '../../text/time';
  import Icon from '../../ui/Icon.svelte';
  import { keysText } from '../keys/en-portal';
  import { KeyList } from '../keys/key-list.svelte';
  import KeyForm from '../keys/KeyForm.svelte';
  import RevokeButton from '../keys/RevokeButton.svelte';
  import { livekitText } from './en-portal';
  import { environmentOf } from './environment';

  let { api }: { api: Api } = $props();

  const words = { ...keysText, ...livekitText };
  const columns = [words.name, words.id, words.created, ''];
  const client = $derived(new LiveKitKeys(api));
  const keys = $derived(new KeyList<LiveKitKey, CreatedLiveKitKey>(new Paged(() => client.list()), client));
  let autoCreate = $state(true);

  function openForm(): void {
    autoCreate = true;
    keys.isAdding = true;
  }

  const save = (name: string): Promise<void> => keys.add(client.create(name, autoCreate ? {} : { auto_create: false }));
</script>

<Card title={words.title} description={words.intro} testid="livekit">
  {#snippet actions()}
    <button
      type="button"
      class="button plain small"
      data-testid="add-livekit-key"
      bind:this={keys.addButton}
      onclick={openForm}
    >
      <Icon name="plus" size={18} />{words.add}
    </button>
  {/snippet}
  {#if keys.created}
    {#key keys.created}
      <NewSecret
        label={words.secret(keys.created.name)}
        hint={words.secretHint}
        secret={environmentOf(keys.created, location.origin + ROOT)}
        ondone={() => keys.hideSecret()}
      />
    {/key}
  {/if}
  {#if keys.isAdding}
    <KeyForm kind="livekit-key" onsave={save} oncancel={() => keys.closeForm()}>
      <label class="control-label">
        <input type="checkbox" data-testid="auto-create" bind:checked={autoCreate} />{words.autoCreate}
      </label>
    </KeyForm>
  {/if}
  {#if keys.requests.error !== ''}<p class="error-text" role="alert">{keys.requests.error}</p>{/if}
  <PagedTable list={keys.list} label={words.title} {columns} key={({ id }) => id} testid="livekit-keys">
    {#snippet empty()}<p class="quiet">{words.none}</p>{/snippet}
    {#snippet row(key)}
      <td>
        {key.name}
        {#if key.auto_create === false}<br /><span class="small-print">{words.noAutoCreate}</span>{/if}
      </td>
      <td><code class="break-anywhere">{key.id}</code></td>
      <td>{date(key.created_at)}</td>
      <td>
        <RevokeButton kind="livekit-key" question={words.revokeQuestion(key.name)} onconfirm={() => keys.revoke(key)} />
      </td>
    {/snippet}
  </PagedTable>
</Card>
