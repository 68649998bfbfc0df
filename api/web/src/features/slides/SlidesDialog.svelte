<script lang="ts">
  // The slides of a call. It also asks what to do with a file that was dropped on the call.
  import { Slides, type WhiteboardInfo } from '@plenary/client';
  import { onMount } from 'svelte';

  import { callErrorMessage } from '../../rest/errors';
  import ActionMenu from '../../ui/ActionMenu.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import type { Notices } from '../../ui/notices.svelte';
  import EncryptionNote from '../encryption/EncryptionNote.svelte';
  import type { Permissions } from '../moderation/permissions.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import { todayFirst } from '../../ui/planned-dates';
  import { mayAddSlides, mayPresent } from '../whiteboards/decks';
  import { whiteboardsText } from '../whiteboards/en';
  import type { WhiteboardState } from '../whiteboards/whiteboards.svelte';
  import { deckActions } from './deck-actions';
  import { fontNotice, importSlides, imports } from './import.svelte';
  import SlideList from './SlideList.svelte';
  import { slideTexts } from './texts.svelte';

  interface Props {
    whiteboards: WhiteboardState;
    roster: Roster;
    permissions: Permissions;
    notices: Notices;
    /** Attaches a file to the chat. */
    onchat: (file: File) => void;
    /** Opens the dialog for a PDF instead of this one. */
    onpdf: () => void;
    onclose: () => void;
  }

  const props: Props = $props();
  // An import outlives the dialog, and can't read its props afterwards.
  // svelte-ignore state_referenced_locally
  const { whiteboards, roster, permissions, notices, onchat, onpdf, onclose } = props;
  const { meeting } = whiteboards;
  const slides = new Slides(meeting);

  const words = $derived(slideTexts.slides);
  const decks = $derived(whiteboards.list.filter((one) => one.slides !== undefined).sort(todayFirst));
  const latest = $derived(imports.get(meeting.id));
  let error = $state('');
  let isOpen = true;

  onMount(() => () => {
    isOpen = false;
    whiteboards.droppedSlides = undefined;
  });

  async function present(deck: string): Promise<void> {
    try {
      await slides.show(deck);
      // The user may have closed the deck for themselves.
      if (whiteboards.shown?.id === deck) whiteboards.choose(deck);
      if (isOpen) onclose();
    } catch (cause) {
      if (isOpen) error = callErrorMessage(cause);
      else notices.show({ key: 'action', title: slideTexts.slides.present, text: callErrorMessage(cause) });
    }
  }

  async function add(files: File[], onFirstPage?: (deck: string) => void): Promise<void> {
    error = '';
    whiteboards.droppedSlides = undefined;
    const own = decks.filter((deck) => mayPresent(deck, permissions, roster.selfId));
    // Presenting closes the dialog.
    const onFonts = (fonts: string[]): void => {
      if (onFirstPage || !isOpen) notices.show(fontNotice(fonts));
    };
    const ended = await importSlides(meeting.id, files, {
      slides,
      decks: own,
      onFonts,
      ...(onFirstPage && { onFirstPage }),
    });
    if (ended.error !== '' && !isOpen)
      notices.show({ key: 'slides', title: slideTexts.slides.notAdded, text: ended.error, stays: true });
  }

  const isOwnWorksheet = ({ slides: own, room }: WhiteboardInfo): boolean =>
    own?.worksheet === true && room !== undefined && room === roster.self?.breakout_room;

  function open(deck: string): void {
    whiteboards.choose(deck);
    onclose();
  }

  function sendInChat(file: File): void {
    onclose();
    onchat(file);
  }
</script>

<Dialog title={whiteboardsText.slides} name="slides" {onclose}>
  <div class="body loose-stack">
    {#if whiteboards.droppedSlides}
      {@const file = whiteboards.droppedSlides}
      <div class="small-stack" data-testid="dropped-slides">
        <strong class="break-anywhere" dir="auto">{file.name}</strong>
        <div class="control-row">
          <button
            type="button"
            class="button"
            disabled={latest?.isRunning}
            data-testid="present-dropped"
            onclick={() => void add([file], (deck) => void present(deck))}
          >
            {words.present}
          </button>
          <button type="button" class="button plain" data-testid="send-in-chat" onclick={() => sendInChat(file)}>
            {words.toChat}
          </button>
        </div>
      </div>
    {/if}
    <SlideList {decks} {latest} onfile={mayAddSlides(permissions) ? (files) => void add(files) : undefined}>
      {#snippet actions(deck, ready)}
        {#if ready > 0}
          <button
            type="button"
            class="button plain small"
            aria-label={whiteboardsText.open(deck.name)}
            data-testid="open-deck"
            onclick={() => open(deck.id)}
          >
            {words.open}
          </button>
          {#if mayPresent(deck, permissions, roster.selfId) || isOwnWorksheet(deck)}
            <button type="button" class="button small" data-testid="present" onclick={() => void present(deck.id)}>
              {words.present}
            </button>
          {/if}
        {/if}
        <ActionMenu
          {notices}
          label={whiteboardsText.options(deck.name)}
          actions={deckActions({ whiteboards, roster, permissions }, deck, onpdf)}
          testids={{ button: 'deck-menu', menu: 'deck-actions' }}
        />
      {/snippet}
    </SlideList>
    {#if error !== ''}<p class="error-text" role="alert">{error}</p>{/if}
    <EncryptionNote about="whiteboards" />
  </div>
</Dialog>

<style>
  .body {
    --note-margin: 0;

    width: 30rem;
    max-width: 100%;
  }
</style>
