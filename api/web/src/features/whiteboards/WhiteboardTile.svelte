<script lang="ts">
  // A whiteboard tile, laid out like a shared screen.
  import type { WhiteboardInfo } from '@plenary/client';

  import { callErrorMessage } from '../../rest/errors';
  import ActionMenu from '../../ui/ActionMenu.svelte';
  import Icon from '../../ui/Icon.svelte';
  import IconButton from '../../ui/IconButton.svelte';
  import { returnFocus } from '../../ui/keep-focus';
  import type { Notices } from '../../ui/notices.svelte';
  import type { Rect } from '../../ui/rect';
  import EncryptionNote from '../encryption/EncryptionNote.svelte';
  import type { Permissions } from '../moderation/permissions.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import { whiteboardsText as words } from './en';
  import { presenterOf } from './presenter';
  import TileFrame from './TileFrame.svelte';
  import { whiteboardActions } from './whiteboard-actions';
  import WhiteboardEditor from './WhiteboardEditor.svelte';
  import type { WhiteboardState } from './whiteboards.svelte';

  let {
    whiteboards,
    roster,
    permissions,
    notices,
    whiteboard,
    rect,
  }: {
    whiteboards: WhiteboardState;
    roster: Roster;
    permissions: Permissions;
    notices: Notices;
    whiteboard: WhiteboardInfo;
    rect: Rect;
  } = $props();

  const denial = $derived(permissions.denial('draw'));
  const isShown = $derived(whiteboards.shown?.id === whiteboard.id);
  const presenter = $derived(
    isShown ? presenterOf(whiteboard, roster.participants.values(), permissions.settings) : undefined,
  );
  const isPresenting = $derived(presenter !== undefined && presenter.id === roster.selfId);
  const closesForAll = $derived(isShown && (isPresenting || (roster.self?.role ?? 'attendee') !== 'attendee'));
  let follows = $state(true);

  function close(): void {
    if (!closesForAll) return whiteboards.choose(undefined);
    whiteboards.client
      .show(whiteboard.id, false)
      .catch((cause: unknown) =>
        notices.show({ key: 'action', title: words.closeForAll, text: callErrorMessage(cause) }),
      );
  }
</script>

<TileFrame label={whiteboard.name} whiteboard={whiteboard.id} {rect} testid="whiteboard">
  <header class="flex-row">
    <Icon name="whiteboard" size={18} />
    <h2 class="truncate">{whiteboard.name}</h2>
    {#if !isShown}
      <span class="truncate panel-hint">{words.onlyYou}</span>
    {:else if isPresenting}
      <span class="truncate panel-hint">{words.presenting}</span>
    {:else if presenter && follows}
      <span class="truncate panel-hint" data-testid="following">{words.following(roster.nameOf(presenter))}</span>
    {:else if presenter}
      <button
        type="button"
        class="follow truncate accent-colours"
        data-testid="follow"
        onclick={() => (follows = true)}
        {@attach returnFocus}
      >
        {words.follow(roster.nameOf(presenter))}
      </button>
    {/if}
    {#if denial}<span class="truncate panel-hint" title={denial}>{words.viewOnly}</span>{/if}
    <EncryptionNote about="whiteboards" isShort />
    <ActionMenu
      {notices}
      label={words.options(whiteboard.name)}
      actions={whiteboardActions({ whiteboards, roster, permissions }, whiteboard)}
      testids={{ button: 'whiteboard-menu', menu: 'whiteboard-actions' }}
    />
    <IconButton
      icon="close"
      label={closesForAll ? words.closeForAll : words.close}
      testid="close-whiteboard"
      onclick={close}
    />
  </header>
  <div>
    <WhiteboardEditor
      {whiteboards}
      {roster}
      {permissions}
      {notices}
      whiteboard={whiteboard.id}
      label={whiteboard.name}
      canDraw={denial === undefined}
      {rect}
      presenter={presenter?.id}
      bind:follows
    />
  </div>
</TileFrame>

<style>
  header {
    flex: none;
    gap: 0.5rem;
    padding-inline-start: 0.8rem;
    border-bottom: 1px solid var(--line);
  }

  h2 {
    flex: 1;
    min-width: 3rem;
    font-size: 0.92rem;
  }

  .follow {
    min-height: 32px;
    padding: 0 0.8rem;
    border: 1px solid transparent;
    border-radius: 16px;
    font-size: 0.86rem;
    font-weight: 600;
  }

  div {
    flex: 1;
    min-height: 0;
  }
</style>
