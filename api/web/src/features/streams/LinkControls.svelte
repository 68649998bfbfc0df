<script lang="ts">
  // Creates, copies and revokes the watch link.
  import type { WatchLink } from '@plenary/client';

  import { Requests } from '../../rest/requests.svelte';
  import ConfirmButton from '../../ui/ConfirmButton.svelte';
  import { Copier } from '../../ui/copier.svelte';
  import { streamsText } from './en';
  import type { StreamState } from './streams.svelte';
  import { texts } from './texts';

  let { liveStream, link = $bindable() }: { liveStream: StreamState; link: WatchLink | null } = $props();

  const words = texts.dialog.link;
  const requests = new Requests();
  const [address, embed] = [new Copier(words.copy), new Copier(words.embed)];
  const { client } = $derived(liveStream);
  const streamId = $derived(liveStream.current?.id);
  const url = $derived(link?.watch_url ?? '');
  const code = $derived(
    `<iframe src="${url}" title="${streamsText.title}" width="640" height="360" allow="autoplay; fullscreen"></iframe>`,
  );
  let heading: HTMLElement | undefined = $state();

  const show = (request: Promise<WatchLink | null>): Promise<boolean> =>
    requests.run(request.then((result) => void (link = result)));

  async function change(request: Promise<WatchLink | null>): Promise<void> {
    // The pressed button disappears.
    if (await show(request)) heading?.focus();
  }

  $effect(() => {
    // Starting a stream can create the link.
    void streamId;
    void show(client.link());
  });
</script>

<section class="small-stack">
  <h3 tabindex="-1" bind:this={heading}>{words.title}</h3>
  <p class="panel-hint">{words.hint}</p>
  {#if link}<a href={url} target="_blank" rel="noopener" dir="ltr" data-testid="watch-link">{url}</a>{/if}
  <div class="control-row" aria-live="polite">
    {#if link}
      <button type="button" class="button plain small" onclick={() => void address.copy(url)}>
        {address.isCopied ? words.copied : words.copy}
      </button>
      <button type="button" class="button plain small" data-testid="copy-embed" onclick={() => void embed.copy(code)}>
        {embed.isCopied ? words.copied : words.embed}
      </button>
    {:else}
      <button
        type="button"
        class="button plain small"
        data-testid="create-link"
        onclick={() => void change(client.createLink())}
      >
        {words.create}
      </button>
    {/if}
  </div>
  {#if link}
    <!-- In the row above, it would move when a label changes to "Copied". -->
    <div class="control-row" aria-live="polite">
      <ConfirmButton
        label={words.revoke}
        question={words.revokeQuestion}
        confirm={words.revoke}
        testid="revoke-link"
        confirmtestid="confirm-revoke-link"
        onconfirm={() => void change(client.revokeLink().then(() => null))}
      />
    </div>
  {/if}
  {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
</section>
