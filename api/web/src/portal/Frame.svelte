<script lang="ts">
  // A portal page that guests may open, too.
  import { onMount, type Snippet } from 'svelte';

  import { ignoreFailedRequest } from '../rest/errors';
  import { linkSession } from '../rest/join-link';
  import Layout from './Layout.svelte';
  import type { Section } from './sections';
  import { knownSession, type Session } from './session';

  interface Props {
    section?: Section;
    title: string;
    isOfPlatform?: boolean;
    children: Snippet;
  }

  let { section, title, isOfPlatform = false, children }: Props = $props();

  let session = $state.raw<Session | undefined>();
  let isVisitor = $state(false);

  onMount(async () => {
    // The browser's account may be another person's, and signing in would not change what the page shows.
    if (linkSession) return;
    session = (await knownSession().catch(ignoreFailedRequest)) ?? undefined;
    // The users of a learning platform have no account here.
    isVisitor = session === undefined && !isOfPlatform;
  });
</script>

<Layout {section} {title} {session} {isVisitor}>{@render children()}</Layout>
