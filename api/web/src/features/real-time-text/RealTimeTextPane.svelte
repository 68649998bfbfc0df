<script lang="ts">
  // Real-time text, below the tiles. It appears when someone types, since nobody has to ask for speech either.
  import { RealTimeText, type Meeting, type TypedLine } from '@plenary/client';
  import { onMount, tick, untrack } from 'svelte';
  import { on } from 'svelte/events';

  import { callErrorMessage } from '../../rest/errors';
  import type { CaptionSize } from '../../storage/prefs';
  import { announce } from '../../ui/announce';
  import { isComposing } from '../../ui/composing';
  import IconButton from '../../ui/IconButton.svelte';
  import { returnFocus } from '../../ui/keep-focus';
  import type { Notices } from '../../ui/notices.svelte';
  import { captionsText } from '../captions/en';
  import type { Permissions } from '../moderation/permissions.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import { realTimeText as words } from './en-live';
  import { save, takeSaved } from './reload';
  import TypedLines from './TypedLines.svelte';
  import { wrap } from './wrap';

  interface Props {
    meeting: Meeting;
    roster: Roster;
    permissions: Permissions;
    notices: Notices;
    size: CaptionSize;
    /** A host has paused the meeting. */
    isPaused: boolean;
    /** The user has opened the pane, so it has the field and stays. */
    isOpen: boolean;
    /** The user has asked for the field. It never takes the focus otherwise, since the room reads all that it gets. */
    wantsFocus: boolean;
  }

  let {
    meeting,
    roster,
    permissions,
    notices,
    size,
    isPaused,
    isOpen = $bindable(),
    wantsFocus = $bindable(),
  }: Props = $props();

  /** After this pause, a line is finished, so that screen readers and the recording get it even without Enter. */
  const FINISH_AFTER_MS = 10_000;
  /** A pane that the user has not opened disappears after this time without typing. */
  const HIDE_AFTER_MS = 60_000;
  /** A paste can fill this many lines. More would keep the room reading, and can't be withdrawn. */
  const MAX_LINES = 10;

  const saved = untrack(() => takeSaved(meeting));
  const client = untrack(() => new RealTimeText(meeting, saved.lines));
  let lines = $state.raw<readonly TypedLine[]>(client.lines);
  let draft = $state('');
  let hasNews = $state(client.lines.length > 0);
  let isComposed = $state(false);
  let pane: HTMLElement | undefined = $state();
  let field: HTMLInputElement | undefined = $state();

  const mayType = $derived(roster.self !== undefined && !isPaused && permissions.denial('unmute') === undefined);

  onMount(() => {
    const stops = [
      client.on('changed', follow),
      client.on('finished', ({ participant: id, name, unverified, text }) =>
        announce(words.typed(roster.nameOf({ id, name, unverified }), text)),
      ),
      on(window, 'pagehide', () =>
        save(meeting, { lines, draft: client.draft, isOpen, hasFocus: document.activeElement === field }),
      ),
    ];
    if (saved.isOpen) [isOpen, wantsFocus] = [true, saved.hasFocus === true];
    if (saved.draft !== undefined) client.type(saved.draft.text, saved.draft.line);
    return () => {
      for (const stop of stops) stop();
      client.dispose();
      roster.typists = [];
    };
  });

  function follow(): void {
    const hasNewText = client.lines.some((line) => !line.isOwn && !lines.includes(line));
    hasNews = client.lines.length > 0 && (hasNews || hasNewText);
    [lines, draft] = [client.lines, client.draft?.text ?? ''];
    if (client.typists.join() !== roster.typists.join()) roster.typists = client.typists;
  }

  $effect(() => {
    void lines;
    if (!hasNews) return;
    const hide = (): void => void (hasNews = pane?.matches(':hover, :focus-within') === true);
    const timer = setInterval(hide, HIDE_AFTER_MS);
    return () => clearInterval(timer);
  });

  $effect(() => {
    if (draft === '' || isComposed) return;
    const timer = setTimeout(finish, FINISH_AFTER_MS);
    return () => clearTimeout(timer);
  });

  $effect(() => {
    if (!isOpen) untrack(finish);
  });

  $effect(() => {
    if (!wantsFocus) return;
    wantsFocus = false;
    void tick().then(() => field?.focus());
  });

  /** Text that doesn't fit continues in the next line. */
  function type(typed: string): void {
    const parts = wrap(typed, RealTimeText.MAX_LENGTH);
    if (parts.length > MAX_LINES)
      return notices.show({ key: 'real-time-text', title: words.tooLong, text: words.pasteLess });
    for (const [index, part] of parts.entries()) {
      if (index > 0) finish();
      client.type(part);
    }
  }

  function finish(): void {
    client.finish().catch((cause: unknown) => {
      notices.show({ key: 'real-time-text', title: words.notSent, text: callErrorMessage(cause) });
    });
  }

  function onsubmit(event: SubmitEvent): void {
    event.preventDefault();
    finish();
    field?.focus();
  }

  function close(): void {
    isOpen = hasNews = false;
  }

  function onkeydown(event: KeyboardEvent): void {
    if (event.key !== 'Escape' || isComposing(event)) return;
    event.preventDefault();
    // Withdraws the unfinished line.
    if (draft !== '') client.type('');
    close();
  }
</script>

{#if isOpen || hasNews}
  <!-- svelte-ignore a11y_no_noninteractive_element_interactions -->
  <section
    class="outlined themed {size}"
    aria-label={captionsText.realTime}
    data-region
    data-testid="real-time-text"
    bind:this={pane}
    {onkeydown}
    {@attach returnFocus}
  >
    <div class="text flex-column">
      <h2 class="panel-hint">{captionsText.realTime}</h2>
      <TypedLines {lines} {roster} empty={mayType ? words.hint : words.empty} />
    </div>
    <div class="buttons">
      <IconButton icon="close" label={words.close} testid="close-real-time-text" onclick={close} />
      {#if !isOpen && mayType}
        <IconButton
          icon="keyboard"
          label={words.field}
          testid="start-typing"
          onclick={() => (isOpen = wantsFocus = true)}
        />
      {/if}
    </div>
    {#if isOpen}
      <form class="flex-row" {onsubmit}>
        <input
          class="framed flex-fill"
          dir="auto"
          bind:this={field}
          bind:value={() => draft, type}
          oncompositionstart={() => (isComposed = true)}
          oncompositionend={() => (isComposed = false)}
          readonly={!mayType}
          autocomplete="off"
          enterkeyhint="send"
          placeholder={words.field}
          aria-label={words.field}
          aria-describedby="real-time-hint"
          data-live-field
          data-testid="real-time-field"
        />
        <span id="real-time-hint" hidden>{mayType ? words.hint : words.mayNotType}</span>
        <IconButton icon="send" label={words.finish} look="hover-fill large accent" type="submit" disabled={!mayType} />
      </form>
      {#if !mayType}<p class="panel-hint" data-testid="may-not-type">{words.mayNotType}</p>{/if}
    {/if}
  </section>
{/if}

<style>
  section {
    --size: 1.1rem;

    display: grid;
    flex: none;
    grid-template-columns: minmax(0, 1fr) auto;
    gap: 0.3rem;
    align-self: center;
    width: min(52rem, 100%);
    margin-top: 0.5rem;
    padding: 0.4rem;
    padding-inline-start: 0.8rem;
  }

  .small {
    --size: 0.95rem;
  }

  .large {
    --size: 1.5rem;
  }

  .huge {
    --size: 2rem;
  }

  /* The height is fixed, so that the videos don't move with each line. */
  .text {
    gap: 0.2rem;
    height: min(8em, 22dvh);
    font-size: var(--size);
  }

  h2 {
    margin: 0;
    font-weight: 600;
  }

  .buttons {
    display: grid;
    align-content: space-between;
  }

  form,
  p {
    grid-column: 1 / -1;
    gap: 0.3rem;
    margin: 0;
  }

  input {
    min-height: 44px;
    padding: 0 0.7rem;
    background: var(--ground);
  }

  @media (max-width: 560px) {
    .text {
      height: min(10em, 22dvh);
      font-size: calc(0.88 * var(--size));
    }
  }

  @media (max-height: 480px) {
    h2 {
      display: none;
    }

    .buttons {
      grid-auto-flow: column;
    }
  }
</style>
