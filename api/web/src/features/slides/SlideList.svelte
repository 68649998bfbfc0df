<script lang="ts">
  // The decks of a meeting, and the progress of adding one. It takes files by its button, or by a drop.
  import { SLIDE_LIMITS, type WhiteboardInfo } from '@plenary/client';
  import type { Snippet } from 'svelte';

  import Icon from '../../ui/Icon.svelte';
  import { keepFocus } from '../../ui/keep-focus';
  import { hasFiles } from '../files/dropped-files';
  import { dayOf } from '../../ui/planned-dates';
  import type { SlideImport } from './import.svelte';
  import { ACCEPTED } from './open-files';
  import { FILE_MEGABYTES } from './refusal';
  import { slideTexts } from './texts.svelte';

  interface Props {
    decks: readonly WhiteboardInfo[];
    latest: SlideImport | undefined;
    /** Absent if the user may not add slides. */
    onfile: ((files: File[]) => void) | undefined;
    /** The buttons of a deck, given the number of its stored pages. */
    actions: Snippet<[WhiteboardInfo, number]>;
  }

  let { decks, latest, onfile, actions }: Props = $props();

  const words = $derived(slideTexts.slides);
  const isBusy = $derived(latest?.isRunning === true);
  let input: HTMLInputElement | undefined = $state();

  function take(files: FileList | null | undefined): void {
    if (files && files.length > 0 && !isBusy) onfile?.([...files]);
  }

  function onchange({ currentTarget: field }: { currentTarget: HTMLInputElement }): void {
    take(field.files);
    // Otherwise, choosing the same file again would do nothing.
    field.value = '';
  }

  function ondrag(event: DragEvent): void {
    if (onfile === undefined || !hasFiles(event.dataTransfer)) return;
    event.preventDefault();
    if (event.type === 'drop') take(event.dataTransfer?.files);
  }
</script>

<!-- The button is the keyboard's way to add a file. -->
<!-- svelte-ignore a11y_no_static_element_interactions -->
<div class="small-stack" data-testid="slide-list" ondragover={ondrag} ondrop={ondrag} {@attach keepFocus}>
  {#if decks.length > 0}
    <ul class="bare-list">
      {#each decks as deck (deck.id)}
        {@const own = latest?.deck === deck.id ? latest : undefined}
        {@const ready = Math.max(deck.slides?.ready ?? 0, own?.done ?? 0)}
        {@const pages = own?.total ?? deck.slides?.pages ?? 0}
        {@const isIncomplete = onfile !== undefined && ready < pages && own?.isRunning !== true}
        <li class="wrap-row" data-testid="deck" data-ready={ready} data-pages={pages}>
          <div class="break-anywhere">
            <strong dir="auto">{deck.name}</strong>
            <p class="field-hint">
              {isIncomplete ? words.incomplete(ready, pages) : words.count(pages)}{deck.planned_for === undefined
                ? ''
                : ` · ${dayOf(deck.planned_for)}`}
            </p>
          </div>
          <div class="control-row">{@render actions(deck, ready)}</div>
        </li>
      {/each}
    </ul>
  {:else if onfile === undefined}
    <p>{words.none}</p>
  {/if}
  {#if latest?.isRunning}
    {@const { done, total } = latest}
    <label class="tight-stack" data-testid="slides-progress">
      {total === 0 ? words.opening : words.progress(Math.min(total, done + 1), total)}
      <progress value={done} max={Math.max(1, total)}></progress>
    </label>
  {:else if latest?.error}
    <p class="error-text" role="alert" data-testid="slides-error">{latest.error}</p>
  {/if}
  {#if latest && latest.replacedFonts.length > 0}
    <p class="break-anywhere" role="alert" data-testid="replaced-fonts">
      {words.replacedFonts(latest.replacedFonts.join(', '))}
    </p>
  {/if}
  {#if onfile}
    <div>
      <button
        type="button"
        class="button plain small"
        aria-disabled={isBusy}
        data-testid="choose-slides"
        onclick={() => isBusy || input?.click()}
      >
        <Icon name="plus" size={18} />{words.choose}
      </button>
      <input type="file" accept={ACCEPTED} multiple hidden data-testid="slides-file" bind:this={input} {onchange} />
    </div>
    <p class="field-hint">{words.limits(SLIDE_LIMITS.pages, FILE_MEGABYTES)} {words.privacy}</p>
  {/if}
</div>

<style>
  li {
    gap: 0.4rem;
    padding-block: 0.5rem;
    border-top: 1px solid var(--line);
  }

  .break-anywhere {
    flex: 1 1 9rem;
  }

  progress {
    width: 100%;
    accent-color: var(--accent);
  }

  [aria-disabled='true'] {
    opacity: 0.5;
  }
</style>
