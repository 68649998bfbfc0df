<script lang="ts">
  // An administrator's page for the policy of their tenant.
  import { readPolicy } from '@plenary/client';

  import Loaded from '../../portal/Loaded.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import type { Session } from '../../portal/session';
  import { policiesText } from './en-portal';
  import PolicyForm from './PolicyForm.svelte';

  let { session }: { session: Session } = $props();
</script>

<PageHeader title={policiesText.title} description={policiesText.description} />
<Loaded promise={readPolicy(session.api)}>
  {#snippet children(details)}<PolicyForm
      api={session.api}
      {details}
      hasTelephone={session.me.has_telephone === true}
    />{/snippet}
</Loaded>
