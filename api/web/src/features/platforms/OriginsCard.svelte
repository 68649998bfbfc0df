<script lang="ts">
  // The origins that may show calls in a frame.
  import type { Api } from '@plenary/client';

  import { administrationError } from '../../portal/administration/errors';
  import Card from '../../portal/Card.svelte';
  import { Paged } from '../../portal/paged.svelte';
  import PagedTable from '../../portal/PagedTable.svelte';
  import { Requests } from '../../rest/requests.svelte';
  import ConfirmButton from '../../ui/ConfirmButton.svelte';
  import { integrationsText } from './en-portal';

  let { api }: { api: Api } = $props();

  const words = integrationsText.origins;
  const requests = new Requests(administrationError);
  const read = async (): Promise<string[]> => (await api.request('GET', 'api/embedding')).origins;
  const list = new Paged(async () => ({ items: await read(), next: undefined }));
  let entered = $state('');
  let field: HTMLInputElement | undefined = $state();

  /** Reads the list again, so that an old page doesn't restore an origin that another administrator has removed. */
  const setAllowed = (origin: string, isAllowed: boolean): Promise<boolean> =>
    requests.create(async () => {
      const others = (await read()).filter((one) => one !== origin);
      await api.request('PUT', 'api/embedding', { origins: isAllowed ? [...others, origin] : others });
      await list.reload();
      field?.focus();
    });

  async function onsubmit(event: SubmitEvent): Promise<void> {
    event.preventDefault();
    // Browsers add a slash to an address that is copied from them.
    if (await setAllowed(entered.replace(/\/$/u, ''), true)) entered = '';
  }
</script>

<Card title={words.title} description={words.intro} testid="embedding">
  <PagedTable {list} label={words.title} columns={[words.origin, '']} key={(origin) => origin} testid="origins">
    {#snippet empty()}<p class="quiet">{words.none}</p>{/snippet}
    {#snippet row(origin)}
      <td><code class="break-anywhere">{origin}</code></td>
      <td>
        <ConfirmButton
          label={words.remove}
          confirm={words.remove}
          question={words.removeQuestion(origin)}
          testid="remove-origin"
          confirmtestid="remove-origin-now"
          onconfirm={() => void setAllowed(origin, false)}
        />
      </td>
    {/snippet}
  </PagedTable>
  <form class="form-row" {onsubmit}>
    <label class="field">
      <span>{words.origin}</span>
      <input
        required
        type="url"
        dir="ltr"
        placeholder={words.originPlaceholder}
        data-testid="origin"
        bind:this={field}
        bind:value={entered}
      />
    </label>
    <div><button type="submit" class="button plain" data-testid="add-origin">{words.add}</button></div>
  </form>
  {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
</Card>
