<script lang="ts">
  // The card with the secrets whose maker is unknown. It appears only if there are any.
  import { type Api, type UnattributedSecret, UnattributedSecrets } from '@plenary/client';
  import { onMount } from 'svelte';

  import { administrationError } from '../../portal/administration/errors';
  import FirstItems from '../../portal/administration/FirstItems.svelte';
  import Card from '../../portal/Card.svelte';
  import Table from '../../portal/Table.svelte';
  import { Requests } from '../../rest/requests.svelte';
  import { portalText } from '../../text/portal';
  import { date } from '../../text/time';
  import { keysText } from './en-portal';
  import RevokeButton from './RevokeButton.svelte';

  let { api, onrevoked }: { api: Api; onrevoked: () => void } = $props();

  const words = { ...keysText, ...keysText.review };
  const columns = [words.name, words.kind, words.created, ''];
  const secrets = $derived(new UnattributedSecrets(api));
  const requests = new Requests(administrationError);
  let items = $state.raw<readonly UnattributedSecret[]>([]);

  async function load(): Promise<void> {
    ({ items } = await secrets.list());
  }

  async function revoke(secret: UnattributedSecret): Promise<void> {
    await secrets.revoke(secret);
    onrevoked();
    await load();
  }

  onMount(() => void requests.create(load));
</script>

{#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
{#if items.length > 0}
  <Card title={words.title} description={words.intro} testid="secret-review">
    <FirstItems {items}>
      {#snippet children(rows)}
        <Table label={words.title} {columns} {rows} key={({ path }) => path} testid="unattributed-secrets">
          {#snippet row(secret)}
            <td><bdi class="break-anywhere">{secret.name || portalText.portal.noValue}</bdi></td>
            <td>{words.kinds[secret.kind]}</td>
            <td>{date(secret.created_at)}</td>
            <td>
              <RevokeButton
                kind="secret"
                question={words.revokeQuestion}
                onconfirm={() => void requests.create(() => revoke(secret))}
              />
            </td>
          {/snippet}
        </Table>
      {/snippet}
    </FirstItems>
  </Card>
{/if}
