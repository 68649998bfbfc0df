<script lang="ts">
  // A whiteboard tile, laid out like a shared screen.
  import type { WhiteboardInfo } from '@plenary/client';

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
  const state = $derived(whiteboards.shown?.id === whiteboard.id ? undefined : words.onlyYou);
</script>

<section
  class="outlined flex-column"
  aria-label={whiteboard.name}
  data-testid="whiteboard"
  data-whiteboard={whiteboard.id}
  style:inset-inline-start="{rect.left}px"
  style:top="{rect.top}px"
  style:width="{rect.width}px"
  style:height="{rect.height}px"
  {@attach returnFocus}
>
  <header class="flex-row">
    <Icon name="whiteboard" size={18} />
    <h2 class="truncate">{whiteboard.name}</h2>
    {#if state}<span class="truncate panel-hint">{state}</span>{/if}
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
      label={words.close}
      testid="close-whiteboard"
      onclick={() => whiteboards.choose(undefined)}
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
    />
  </div>
</section>

<style>
  section {
    position: absolute;
    z-index: 2;
    overflow: hidden;
  }

  header {
    flex: none;
    gap: 0.5rem;
    padding-inline-start: 0.8rem;
    border-bottom: 1px solid var(--line);
  }

  h2 {
    flex: 1;
    font-size: 0.92rem;
  }

  div {
    flex: 1;
    min-height: 0;
  }
</style>
