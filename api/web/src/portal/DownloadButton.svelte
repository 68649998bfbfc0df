<script lang="ts">
  // A button that fetches and saves a file.
  import { errorMessage } from '../rest/errors';
  import { Requests } from '../rest/requests.svelte';
  import { portalText } from '../text/portal';
  import Icon from '../ui/Icon.svelte';

  interface Props {
    label: string;
    testid: string;
    isPrimary?: boolean;
    save: () => Promise<void>;
  }

  let { label, testid, isPrimary = false, save }: Props = $props();

  const requests = new Requests(errorMessage);
  let isBusy = $state(false);

  async function onclick(): Promise<void> {
    if (isBusy) return;
    isBusy = true;
    await requests.run(save());
    isBusy = false;
  }
</script>

<button type="button" class="button small" class:plain={!isPrimary} data-testid={testid} {onclick}>
  <Icon name={isBusy ? 'clock' : 'download'} size={18} />{label}
</button>
<span class="visually-hidden" role="status">{isBusy ? portalText.portal.preparing : ''}</span>
{#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
