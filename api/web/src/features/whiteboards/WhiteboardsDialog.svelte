<script lang="ts">
  // All whiteboards of the meeting.
  import { Requests } from '../../rest/requests.svelte';
  import ActionMenu from '../../ui/ActionMenu.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { keepFocus } from '../../ui/keep-focus';
  import type { Notices } from '../../ui/notices.svelte';
  import type { BreakoutState } from '../breakouts/breakouts.svelte';
  import type { Permissions } from '../moderation/permissions.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import { whiteboardsText as words } from './en';
  import { whiteboardActions } from './whiteboard-actions';
  import type { WhiteboardState } from './whiteboards.svelte';

  let {
    whiteboards,
    breakouts,
    roster,
    permissions,
    notices,
    onclose,
  }: {
    whiteboards: WhiteboardState;
    breakouts: BreakoutState;
    roster: Roster;
    permissions: Permissions;
    notices: Notices;
    onclose: () => void;
  } = $props();

  const requests = new Requests();
  const boards = $derived(whiteboards.list.filter(({ slides }) => slides === undefined));
  const mayDraw = $derived(permissions.denial('draw') === undefined);

  function open(id: string): void {
    whiteboards.choose(id);
    onclose();
  }

  async function create(): Promise<void> {
    if (await requests.create(() => whiteboards.create())) onclose();
  }
</script>

<Dialog title={words.title} name="whiteboards" {onclose}>
  <div class="loose-stack" {@attach keepFocus}>
    {#if boards.length === 0}<p>{mayDraw ? words.none : words.viewersOnly}</p>{/if}
    <ul class="bare-list">
      {#each boards as whiteboard, index (whiteboard.id)}
        <!-- Show the room too, because the first whiteboard of every breakout room is named "Whiteboard". -->
        {@const room = breakouts.nameOf(whiteboard.room)}
        <li class="flex-row">
          <!-- svelte-ignore a11y_autofocus -->
          <button
            type="button"
            class="borderless flex-fill hover-fill"
            autofocus={index === 0}
            aria-label={words.open(room === undefined ? whiteboard.name : `${whiteboard.name}, ${room}`)}
            data-testid="open-whiteboard"
            onclick={() => open(whiteboard.id)}
          >
            <Icon name="whiteboard" size={20} />
            <span class="break-anywhere">{whiteboard.name}</span>
            {#if whiteboards.shown?.id === whiteboard.id}
              <em class="panel-hint">{words.shown}</em>
            {:else if room !== undefined}
              <em class="panel-hint">
                {room}
              </em>
            {/if}
          </button>
          <ActionMenu
            {notices}
            label={words.options(whiteboard.name)}
            actions={whiteboardActions({ whiteboards, roster, permissions }, whiteboard)}
            testids={{ button: 'whiteboard-menu', menu: 'whiteboard-actions' }}
          />
        </li>
      {/each}
    </ul>
    {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
    <!-- svelte-ignore a11y_autofocus -->
    {#if mayDraw}
      <button
        type="button"
        class="button"
        autofocus={boards.length === 0}
        data-testid="new-whiteboard"
        onclick={() => void create()}
      >
        {words.create}
      </button>
    {/if}
  </div>
</Dialog>

<style>
  div {
    width: 28rem;
    max-width: 100%;
  }

  ul:empty {
    display: none;
  }

  li {
    gap: 0.4rem;
    border-top: 1px solid var(--line);
  }

  /* The status goes below the name, which needs the full width on a phone. */
  li button {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr);
    align-content: center;
    align-items: center;
    column-gap: 0.7rem;
    min-height: 3.2rem;
    padding: 0.4rem 0.6rem;
    border-radius: var(--radius-s);
    text-align: start;
  }

  em {
    grid-column: 2;
    font-style: normal;
  }
</style>
