<script lang="ts">
  // An image in a message, which can be enlarged. It is loaded when it comes near the viewport.
  import type { FileInfo } from '@plenary/client';

  import Dialog from '../../ui/Dialog.svelte';
  import { filesText } from './en';
  import type { ImageCache } from './image-cache';
  import Picture from './Picture.svelte';

  let { images, file }: { images: ImageCache; file: FileInfo } = $props();

  /** An image starts loading at this distance from the viewport. */
  const MARGIN = '300px';

  let content: Blob | undefined = $state.raw();
  /** The file failed to load or is not an image. Its name is still listed. */
  let isBroken = $state(false);
  let isLarge = $state(false);

  function loadWhenVisible(element: HTMLElement): () => void {
    const observer = new IntersectionObserver(
      (changes) => {
        if (!changes.some(({ isIntersecting }) => isIntersecting)) return;
        observer.disconnect();
        images.load(file).then((loaded) => (content = loaded), fail);
      },
      { rootMargin: MARGIN },
    );
    observer.observe(element);
    return () => observer.disconnect();
  }

  function fail(): void {
    isBroken = true;
  }
</script>

{#if !isBroken}
  <button
    type="button"
    class="framed centred"
    aria-label={filesText.enlarge(file.name)}
    disabled={content === undefined}
    data-testid="picture"
    {@attach loadWhenVisible}
    onclick={() => (isLarge = true)}
  >
    {#if content}<Picture file={content} alt="" onerror={fail} />{/if}
  </button>
{/if}
{#if isLarge && content}
  <Dialog title={file.name} name="picture" onclose={() => (isLarge = false)}>
    <div><Picture file={content} alt={file.name} /></div>
  </Dialog>
{/if}

<style>
  /* A fixed height, so that the messages don't shift when the image loads. */
  button {
    min-width: 9rem;
    max-width: 100%;
    height: 9rem;
    padding: 0;
    overflow: hidden;
    background: var(--sunken);
    cursor: zoom-in;
  }

  button :global(img) {
    height: 9rem;
  }

  div {
    max-height: calc(100dvh - 8rem);
  }

  div :global(img) {
    max-height: calc(100dvh - 8rem);
  }
</style>
