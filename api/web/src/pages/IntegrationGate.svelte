<script lang="ts">
  // Comes before a meeting's pages if the user has a join link, or the page is in a frame. Nobody else loads this code.
  import type { ApiError } from '@plenary/client';

  import { Embedded } from '../call/embedded.svelte';
  import { embeddingText } from '../features/embedding/en';
  import { openLinksInTabs } from '../features/embedding/frame-links';
  import { openLinkSession } from '../features/embedding/link-session';
  import { ParentPage } from '../features/embedding/parent-page';
  import { errorMessage } from '../rest/errors';
  import { usesJoinLink } from '../rest/join-link';
  import { isFramed } from '../storage/store';
  import { text } from '../text';
  import Message from '../ui/Message.svelte';

  let { meeting, onready }: { meeting: string; onready: (embedded: Embedded | undefined) => void } = $props();

  let failure = $state.raw<ApiError | undefined>();

  async function enter(): Promise<void> {
    const parent = isFramed ? new ParentPage() : undefined;
    if (isFramed) openLinksInTabs();
    try {
      const [state] = await Promise.all([
        parent?.greet(),
        usesJoinLink(meeting) ? openLinkSession(meeting) : undefined,
      ]);
      onready(parent && new Embedded(parent, meeting, state));
    } catch (error) {
      failure = error as ApiError;
      parent?.send({ plenary: 'event', type: 'error', detail: { code: failure.code, message: failure.message } });
    }
  }

  void enter();
</script>

<!-- A new link to this meeting changes only the fragment. -->
<svelte:window onhashchange={() => location.reload()} />

{#if failure}
  <Message title={embeddingText.notOpened} details={errorMessage(failure)}>
    {#if failure.code !== 'LINK_EXPIRED'}
      <button type="button" class="button" onclick={() => location.reload()}>{text.app.reload}</button>
    {/if}
  </Message>
{/if}
