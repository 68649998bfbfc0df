<script lang="ts">
  // An administrator's page for the branding of their tenant.
  import { readBranding } from '@plenary/client';

  import Loaded from '../../portal/Loaded.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import type { Session } from '../../portal/session';
  import BrandingForm from './BrandingForm.svelte';
  import { brandingText } from './en-portal';

  let { session }: { session: Session } = $props();
</script>

<PageHeader title={brandingText.title} description={brandingText.description} />
<Loaded promise={readBranding(session.api)}>
  {#snippet children(stored)}<BrandingForm api={session.api} {stored} />{/snippet}
</Loaded>
