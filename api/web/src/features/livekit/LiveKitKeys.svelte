<script lang="ts">
  // The card where administrators create and revoke the keys for LiveKit's SDKs.
  import { type Api, type CreatedLiveKitKey, type LiveKitKey, LiveKitKeys } from '@plenary/client';

  import { administrationError } from '../../portal/administration/errors';
  import NewSecret from '../../portal/administration/NewSecret.svelte';
  import Card from '../../portal/Card.svelte';
  import { Paged } from '../../portal/paged.svelte';
  import PagedView from '../../portal/PagedView.svelte';
  import Table from '../../portal/Table.svelte';
  import { ROOT } from '../../rest/link';
  import { Requests } from '../../rest/requests.svelte';
  import { portalText } from '../../text/portal';
  import { date } from '../../text/time';
  import ConfirmButton from '../../ui/ConfirmButton.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { keysText } from '../keys/en-portal';
  import { livekitText } from './en-portal';
  import { environmentOf } from './environment';

  let { api }: { api: Api } = $props();

  const words = { ...keysText, ...livekitText };
  const columns = [words.name, words.id, words.created, ''];
  const keys = $derived(new LiveKitKeys(api));
  const list = $derived(new Paged(() => keys.list()));
  const requests = new Requests(administrationError);

  let isAdding = $state(false);
  let name = $state('');
  let created = $state.raw<CreatedLiveKitKey | undefined>();
  let addButton: HTMLButtonElement | undefined = $state();

  function onsubmit(event: SubmitEvent): void {
    event.preventDefault();
    void requests.create(async () => {
      created = await keys.create(name);
      [isAdding, name] = [false, ''];
      await list.reload();
    });
  }

  async function revoke({ id }: LiveKitKey): Promise<void> {
    await keys.revoke(id);
    if (created?.id === id) created = undefined;
    await list.reload();
    addButton?.focus();
  }

  function cancel(): void {
    [isAdding, name, requests.error] = [false, '', ''];
    addButton?.focus();
  }

  function hideSecret(): void {
    created = undefined;
    addButton?.focus();
  }
</script>

<Card title={words.title} description={words.intro} testid="livekit">
  {#snippet actions()}
    <button
      type="button"
      class="button plain small"
      data-testid="add-livekit-key"
      bind:this={addButton}
      onclick={() => (isAdding = true)}
    >
      <Icon name="plus" size={18} />{words.add}
    </button>
  {/snippet}
  {#if created}
    {#key created}
      <NewSecret
        label={words.secret(created.name)}
        hint={words.secretHint}
        secret={environmentOf(created, location.origin + ROOT)}
        ondone={hideSecret}
      />
    {/key}
  {/if}
  {#if isAdding}
    <form class="stack" {onsubmit}>
      <label class="field">
        <span>{words.name}</span>
        <input
          required
          maxlength="100"
          pattern=".*\S.*"
          placeholder={words.namePlaceholder}
          data-testid="livekit-key-name"
          bind:value={name}
          {@attach (field) => field.focus()}
        />
      </label>
      <div class="button-row">
        <button type="submit" class="button small">{words.create}</button>
        <button type="button" class="button plain small" onclick={cancel}>{portalText.administration.cancel}</button>
      </div>
    </form>
  {/if}
  {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
  <PagedView {list}>
    {#snippet empty()}<p class="quiet">{words.none}</p>{/snippet}
    {#snippet children(rows)}
      <Table label={words.title} {columns} {rows} key={({ id }) => id} testid="livekit-keys">
        {#snippet row(key)}
          <td>{key.name}</td>
          <td><code>{key.id}</code></td>
          <td>{date(key.created_at)}</td>
          <td>
            <ConfirmButton
              label={words.revoke}
              question={words.revokeQuestion(key.name)}
              confirm={words.revoke}
              testid="revoke-livekit-key"
              confirmtestid="revoke-livekit-key-now"
              onconfirm={() => void requests.create(() => revoke(key))}
            />
          </td>
        {/snippet}
      </Table>
    {/snippet}
  </PagedView>
</Card>

<style>
  code {
    overflow-wrap: anywhere;
  }
</style>
