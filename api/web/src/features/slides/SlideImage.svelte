<script lang="ts">
  // The image of a page. The previous page stays until the new one can be painted, so that a turn never flashes.
  import { untrack } from 'svelte';

  import { ignoreFailedRequest } from '../../rest/errors';
  import type { SlideImages, SlideSize } from './slide-images';
  import { slideTexts } from './texts.svelte';

  interface Props {
    images: Pick<SlideImages, 'load'>;
    page: number;
    pages: number;
    /** The screen has more pixels for the page than its small image. */
    needsLarge: boolean;
    /** The requests of an audience for the large image are spread over this time after a turn. */
    spreadMs?: number;
    /** Called when another page appears. */
    onshown: (shown: { page: number; ratio: number }) => void;
  }

  let { images, page, pages, needsLarge, spreadMs = 0, onshown }: Props = $props();

  /** Pages that are only passed through don't need their large image. */
  const LARGE_AFTER_MS = 300;
  const FIRST_RETRY_MS = 250;
  const LAST_RETRY_MS = 8000;

  const words = $derived(slideTexts.slides);
  let shown = $state.raw<{ page: number; size: SlideSize; url: string } | undefined>();
  let hasFailed = $state(false);
  /** The earliest time for the large image of this page. */
  let largeAt = 0;
  const isOnPage = $derived(shown?.page === page);
  /** The image to load, if any. These are derived, so that a change of other props doesn't restart the download. */
  const wantedPage = $derived(page);
  const wantedSize = $derived(!isOnPage ? 'small' : needsLarge && shown?.size === 'small' ? 'large' : undefined);

  $effect(() => {
    const [number, size] = [wantedPage, wantedSize] as const;
    hasFailed = false;
    if (size === undefined) return;
    let isWanted = true;
    let timer: ReturnType<typeof setTimeout> | undefined;

    async function load(size: SlideSize, retryMs: number): Promise<void> {
      const image = new Image();
      let url = '';
      try {
        image.src = url = URL.createObjectURL(await images.load(number, size));
        await image.decode();
      } catch (error) {
        URL.revokeObjectURL(url);
        if (!isWanted) return;
        // A single failure is usually a node that is being replaced.
        hasFailed = size === 'small' && retryMs > FIRST_RETRY_MS;
        timer = setTimeout(() => void load(size, Math.min(LAST_RETRY_MS, retryMs * 2)), retryMs);
        return ignoreFailedRequest(error);
      }
      if (!isWanted) return URL.revokeObjectURL(url);
      shown = { page: number, size, url };
      if (size === 'small') onshown({ page: number, ratio: image.naturalWidth / image.naturalHeight });
    }

    const start = (): void => void load(size, FIRST_RETRY_MS);
    if (size === 'small') {
      largeAt = performance.now() + Math.random() * untrack(() => spreadMs);
      untrack(start);
    } else timer = setTimeout(start, Math.max(LARGE_AFTER_MS, largeAt - performance.now()));
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  });

  $effect(() => {
    const url = shown?.url;
    if (url !== undefined) return () => URL.revokeObjectURL(url);
  });
</script>

{#if shown}
  <img
    class="fill-parent"
    src={shown.url}
    alt={words.position(shown.page, pages)}
    draggable="false"
    data-testid="slide"
    data-page={shown.page}
    data-size={shown.size}
  />
{/if}
{#if hasFailed}<p class="fill-parent" role="alert">{words.notLoaded}</p>{/if}

<style>
  img {
    width: 100%;
    height: 100%;
    background: #ffffff;
  }

  /* This hides the previous page, which the viewer would otherwise take for the current one. */
  p {
    display: grid;
    place-content: center;
    padding: 1rem;
    background: var(--surface);
    text-align: center;
  }
</style>
