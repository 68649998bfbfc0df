<script lang="ts">
  // The whiteboard editor. Its code is large, so it is loaded lazily.
  import { isPermitted, OpenWhiteboard, SignalError, type PlenaryError } from '@plenary/client';

  import { callErrorMessage } from '../../rest/errors';
  import type { Notices } from '../../ui/notices.svelte';
  import type { Rect } from '../../ui/rect';
  import { isDarkTheme } from '../../ui/theme';
  import type { Permissions } from '../moderation/permissions.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import type { Editor, EditorSettings } from './editor/editor';
  import { whiteboardsText as words } from './en';
  import type { WhiteboardState } from './whiteboards.svelte';

  interface Props {
    whiteboards: WhiteboardState;
    roster: Roster;
    permissions: Permissions;
    notices: Notices;
    /** The id of the whiteboard. */
    whiteboard: string;
    label: string;
    canDraw: boolean;
    /** The tile's rectangle. */
    rect: Rect;
    /** When annotating: the width of a shared screen, or the long side of a slide. */
    over?: number;
    /** When annotating a slide: its top edge, in drawing coordinates. */
    top?: number;
    hidden?: EditorSettings['hidden'];
    /** The id of the participant whose view the others follow. */
    presenter?: string | undefined;
    /** Becomes false when the user draws, scrolls or zooms. */
    follows?: boolean;
  }

  let {
    whiteboards,
    roster,
    permissions,
    notices,
    whiteboard,
    label,
    canDraw,
    rect,
    over,
    top = 0,
    hidden,
    presenter,
    follows = $bindable(true),
  }: Props = $props();

  /**
   * Derived, so that the editor restarts only when the id changes. The object that the prop is read from changes with
   * each roster update.
   */
  const id = $derived(whiteboard);

  /** The width in pixels needed to show all of Excalidraw's tools. Excalidraw itself checks only the window size. */
  const ALL_TOOLS_PX = 450;
  const MAIN_TOOLS = 8;
  const TOOL_PX = 36;
  const toolSize = $derived(Math.min(TOOL_PX, Math.floor(rect.width / MAIN_TOOLS) - 6));
  /** Below this tile height, Excalidraw's bottom bar would cover its other controls or the whole drawing. */
  const LOW_PX = 320;
  const VERY_LOW_PX = 230;

  /** Annotations that the user can only look at. Chromium tells screen readers of a canvas even if it is inert. */
  const isPicture = $derived(over !== undefined && !canDraw);

  let element: HTMLDivElement | undefined = $state();
  let editor = $state.raw<Editor | undefined>();
  let failed = $state(false);
  let attempts = $state(0);
  /** Whiteboards accept images even if the meeting's chat is disabled. */
  const canShareFiles = $derived(isPermitted('share_files', { ...permissions.settings, disabled: [] }, roster.self));
  const settings: EditorSettings = $derived({
    canDraw,
    canAddImages: canShareFiles && over === undefined,
    isDark: over === undefined && isDarkTheme(),
    rect,
    over,
    top,
    hidden,
    pen: whiteboards.pen,
    presenter,
    isPresenting: presenter === roster.selfId,
    follows,
  });

  $effect(() => {
    const [target, opening, { client, editors }] = [element, id, whiteboards];
    void attempts;
    if (target === undefined) return;
    let close: (() => void) | undefined = () => (close = undefined);
    import('./editor/editor').then(
      ({ Editor }) => {
        // The editor may have been closed in the meantime.
        if (close === undefined) return;
        const opened = new OpenWhiteboard(opening, whiteboards.meeting);
        opened.on('refused', ({ error }) =>
          notices.show({ key: 'whiteboard', title: words.refused, text: reasonOf(error) }),
        );
        const toolChosen = (tool: string): void => whiteboards.take({ tool });
        const imageRefused = (error: unknown): void =>
          notices.show({ key: 'whiteboard', title: words.imageRefused, text: callErrorMessage(error) });
        const created = new Editor(
          target,
          opened,
          {
            nameOf: (id) => roster.nameById(id),
            loadImage: (image) => client.image(image),
            uploadImage: (image) => client.addImage(opening, image),
            imageRefused,
            toolChosen,
            viewLeft: () => (follows = false),
            meeting: whiteboards.meeting,
          },
          settings,
        );
        editor = created;
        editors.set(opening, created);
        close = () => {
          editors.delete(opening);
          created.close();
        };
      },
      () => (failed = true),
    );
    return () => {
      close?.();
      editor = undefined;
    };
  });
  $effect(() => editor?.update(settings));

  function reasonOf(error: PlenaryError): string {
    const isTooLarge = error instanceof SignalError && error.body.errors?.[0]?.code === 'too_large';
    return isTooLarge ? words.tooLarge : callErrorMessage(error);
  }

  function retry(): void {
    failed = false;
    attempts += 1;
  }
</script>

<div
  class="editor"
  class:over={over !== undefined}
  class:still={!canDraw}
  class:narrow={rect.width < ALL_TOOLS_PX}
  class:low={rect.height < LOW_PX}
  class:very-low={rect.height < VERY_LOW_PX}
  style:--tool="{toolSize}px"
  role="group"
  aria-label={label}
  data-drawable={over === undefined || canDraw || undefined}
>
  {#if failed}
    <p class="fill-parent" role="alert">
      {words.failed} <button type="button" class="button small" onclick={retry}>{words.tryAgain}</button>
    </p>
  {:else if editor === undefined && over === undefined}
    <p class="fill-parent" role="status">{words.loading}</p>
  {/if}
  <div
    class="fill-parent"
    inert={isPicture}
    aria-hidden={isPicture}
    bind:this={element}
    data-testid="whiteboard-editor"
  ></div>
</div>

<style>
  .editor {
    position: relative;
    width: 100%;
    height: 100%;
    /* Keeps Excalidraw's layers below Plenary's menus. */
    isolation: isolate;
  }

  p {
    display: grid;
    place-content: center;
    justify-items: center;
    gap: 0.8rem;
    padding: 1rem;
    text-align: center;
  }

  /* While the user isn't drawing, clicks reach the tile below. */
  .over.still {
    pointer-events: none;
  }
</style>
