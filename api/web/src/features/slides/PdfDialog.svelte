<script lang="ts">
  // Makes a PDF of a deck, to save it or to hand it out.
  import { PlenaryError, type Slides, type WhiteboardInfo } from '@plenary/client';
  import { onMount } from 'svelte';

  import { errorMessage } from '../../rest/errors';
  import Dialog from '../../ui/Dialog.svelte';
  import { saveFile } from '../../ui/save-file';
  import { pagesOf } from './pdf-pages';
  import { slideTexts } from './texts.svelte';

  interface Props {
    slides: Slides;
    deck: WhiteboardInfo;
    /** The user may read pages that were not shown. */
    hasAll: boolean;
    /** Absent if the user can't hand out the file. */
    onhandout?: ((file: File) => void) | undefined;
    onclose: () => void;
  }

  let { slides, deck, hasAll, onhandout, onclose }: Props = $props();

  const words = $derived(slideTexts.slides.pdf);
  const closed = new AbortController();
  onMount(() => () => closed.abort());

  let withDrawings = $state(true);
  let progress = $state.raw<{ page: number; pages: number } | undefined>();
  let error = $state('');

  async function make(use: (file: File) => void): Promise<void> {
    if (progress !== undefined) return;
    [progress, error] = [{ page: 0, pages: 0 }, ''];
    const { id, name } = deck;
    const onprogress = (page: number, pages: number): void => void (progress = { page, pages });
    try {
      const { pdfOf } = await import('./pdf-file');
      const pdf = await pdfOf(name, pagesOf(slides, id, { withDrawings, signal: closed.signal, onprogress }));
      closed.signal.throwIfAborted();
      onclose();
      use(new File([pdf], `${name}.pdf`, { type: pdf.type }));
    } catch (cause) {
      error = cause instanceof PlenaryError ? errorMessage(cause) : words.failed;
    } finally {
      progress = undefined;
    }
  }
</script>

{#snippet action(testid: string, label: string, use: (file: File) => void, isPlain = false)}
  <button
    type="button"
    class="button"
    class:plain={isPlain}
    aria-disabled={progress !== undefined}
    data-testid={testid}
    onclick={() => void make(use)}
  >
    {label}
  </button>
{/snippet}

<Dialog title={words.title(deck.name)} name="pdf" {onclose}>
  <div class="body loose-stack">
    <p>{hasAll ? words.allPages : words.shownPages}</p>
    <label class="control-label">
      <input
        type="checkbox"
        class="checkbox"
        disabled={progress !== undefined}
        data-testid="pdf-drawings"
        bind:checked={withDrawings}
      />
      {words.withDrawings}
    </label>
    {#if progress}
      <label class="tight-stack">
        {progress.pages === 0 ? '' : slideTexts.slides.progress(progress.page, progress.pages)}
        <progress value={progress.page} max={Math.max(1, progress.pages)}></progress>
      </label>
    {/if}
    {#if error !== ''}<p class="error-text" role="alert">{error}</p>{/if}
    <div class="control-row">
      {@render action('download-pdf-now', words.download, (file) => saveFile(file, file.name))}
      {#if onhandout}{@render action('hand-out', words.handOut, onhandout, true)}{/if}
    </div>
    {#if onhandout}<p class="field-hint">{words.handOutHint}</p>{/if}
  </div>
</Dialog>

<style>
  .body {
    width: 24rem;
    max-width: 100%;
  }

  progress {
    width: 100%;
    accent-color: var(--accent);
  }

  [aria-disabled='true'] {
    opacity: 0.5;
  }
</style>
