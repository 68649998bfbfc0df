<script lang="ts">
  // The page where administrators connect learning platforms, and allow sites to embed calls.
  import PageHeader from '../../portal/PageHeader.svelte';
  import type { Session } from '../../portal/session';
  import { integrationsText as words } from './en-portal';
  import OriginsCard from './OriginsCard.svelte';
  import PlatformCard from './PlatformCard.svelte';

  let { session }: { session: Session } = $props();
</script>

<PageHeader title={words.title} description={words.intro} />
<PlatformCard api={session.api} platform="bigbluebutton" />
<PlatformCard api={session.api} platform="lti" />
<OriginsCard api={session.api} />
