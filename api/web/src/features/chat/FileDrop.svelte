<script lang="ts">
  // Accepts files dropped anywhere on the call page. Otherwise, the browser would open the file and leave the call.
  import Icon from '../../ui/Icon.svelte';
  import { filesIn, hasFiles } from '../files/dropped-files';
  import { filesText } from '../files/en';
  import type { Permissions } from '../moderation/permissions.svelte';
  import type { ChatState } from './chat.svelte';

  interface Props {
    chat: ChatState;
    permissions: Permissions;
    /** Takes a single presentation that is dropped outside the chat. Set only if the user may present. */
    onslides?: ((file: File) => void) | undefined;
  }

  let { chat, permissions, onslides }: Props = $props();

  /** For a format that can't be presented here, the user is told how to convert it. */
  const SLIDES = /\.(?:pdf|pp[st]x?|od[pt]|key|docx?|png|jpe?g|webp)$/iu;
  /** A drag counts as ended after this long without `dragover`, as browsers don't always report its end. */
  const GONE_MS = 600;

  let isOver = $state(false);
  let timer: ReturnType<typeof setTimeout> | undefined;
  $effect(() => () => clearTimeout(timer));

  function leave(): void {
    clearTimeout(timer);
    isOver = false;
  }

  function ondragover(event: DragEvent): void {
    // A whiteboard handles dropped images itself.
    if (event.defaultPrevented || !hasFiles(event.dataTransfer)) return;
    event.preventDefault();
    clearTimeout(timer);
    timer = setTimeout(leave, GONE_MS);
    isOver = true;
  }

  function ondrop(event: DragEvent): void {
    leave();
    if (event.defaultPrevented || event.dataTransfer === null || !hasFiles(event.dataTransfer)) return;
    event.preventDefault();
    const dropped = filesIn(event.dataTransfer);
    const [file, another] = dropped.files;
    const isInChat = event.target instanceof Element && event.target.closest('[data-testid=panel-chat]') !== null;
    if (onslides && file && !another && !isInChat && SLIDES.test(file.name)) onslides(file);
    else chat.attachIfAllowed(dropped, permissions);
  }
</script>

<svelte:window {ondragover} {ondrop} />

{#if isOver}<p class="flex-row" data-testid="drop-files"><Icon name="attach" />{filesText.drop}</p>{/if}

<style>
  p {
    position: fixed;
    z-index: 10;
    inset: 0.8rem;
    justify-content: center;
    gap: 0.6rem;
    border: 2px dashed var(--accent);
    border-radius: var(--radius-l);
    background: color-mix(in srgb, var(--surface) 85%, transparent);
    font-size: 1.15rem;
    pointer-events: none;
  }
</style>
