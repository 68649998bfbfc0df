<script lang="ts">
  // The open notes with their status and actions, in the panel or on the stage.
  import { canModerate, mayEditNotes } from '@plenary/client';
  import { onMount, type Snippet, untrack } from 'svelte';

  import IconButton from '../../ui/IconButton.svelte';
  import { keepFocus, returnFocus } from '../../ui/keep-focus';
  import type { Notices } from '../../ui/notices.svelte';
  import { saveFile } from '../../ui/save-file';
  import { everyoneText } from '../moderation/en';
  import type { Permissions } from '../moderation/permissions.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import { NotesConnection, notesErrorMessage } from './connection.svelte';
  import { notesText } from './en';
  import { notesPanelText as words } from './en-live';
  import type { NotesState } from './notes.svelte';
  import NotesEditor from './NotesEditor.svelte';
  import UnsavedNotes from './UnsavedNotes.svelte';

  interface Props {
    notes: NotesState;
    roster: Roster;
    permissions: Permissions;
    notices: Notices;
    /** Comes before the status. */
    heading?: Snippet;
  }

  let { notes, roster, permissions, notices, heading }: Props = $props();

  const connection = untrack(() => (notes.connection ??= new NotesConnection(notes.meeting, notices)));
  onMount(() => {
    notes.Unsaved = UnsavedNotes;
    return connection.use();
  });
  /** The editor had the focus when it was removed, so the next one gets it. */
  let holdsFocus = $state(false);

  const { meeting, current } = $derived(notes);
  const { settings } = $derived(permissions);
  const { doc, status, error, unsaved } = $derived(connection);
  const isHost = $derived(canModerate(roster.self));
  const isEditable = $derived(mayEditNotes(settings, roster.self));
  /** What keeps attendees from editing. Hosts see it too. */
  const obstacle = $derived(
    (['see_attendees', 'chat', 'edit_notes'] as const).find((name) => settings.denied.includes(name)),
  );
  const isLocked = $derived(obstacle !== undefined);
  const isLockedByPolicy = $derived(
    obstacle === 'edit_notes' && settings.policy?.locked.includes('attendee_permissions.edit_notes') === true,
  );

  function run(title: string, request: Promise<void>): void {
    request.catch((cause: unknown) => notices.show({ key: 'action', title, text: notesErrorMessage(cause) }));
  }

  async function download(id: string): Promise<void> {
    saveFile(await meeting.notes.markdown(id), `${meeting.title} ${current?.room_name ?? notesText.title}.md`);
  }
</script>

<div class="bar flex-row">
  {@render heading?.()}
  <span class="panel-hint truncate flex-fill" data-testid="notes-status" data-status={status}>
    {error === undefined && !(unsaved && status === 'saved') ? words.status[status] : ''}
  </span>
  {#if current && (isHost || permissions.denial('share_screen') === undefined)}
    {@const label = current.shown ? words.hide : words.show}
    <IconButton
      icon="screen"
      look={current.shown ? 'accent-colours' : 'hover-fill'}
      {label}
      testid="notes-show"
      onclick={() => run(label, current.shown ? meeting.notes.hide(current.id) : meeting.notes.show(current.id))}
    />
  {/if}
  {#if isHost}
    {@const label = isLocked ? words.unlock : words.lock}
    <IconButton
      icon={isLocked ? 'lock' : 'unlock'}
      {label}
      disabled={isLockedByPolicy || (isLocked && obstacle !== 'edit_notes')}
      testid="notes-lock"
      onclick={() => run(label, meeting.hostControls.permit('edit_notes', isLocked))}
    />
  {/if}
  {#if current}
    <IconButton
      icon="download"
      label={words.download}
      testid="notes-download"
      onclick={() => run(words.download, download(current.id))}
    />
  {/if}
</div>
<div role="status">
  {#if obstacle && (isHost || !isEditable)}
    <p class="panel-hint" data-testid="notes-read-only">
      {isLockedByPolicy ? everyoneText.lockedByPolicy : words.readOnly[obstacle]}
    </p>
  {/if}
</div>
{#if status === 'offline' && isEditable}<p class="warn-colours">{words.offline}</p>{/if}
<UnsavedNotes {connection} />
{#if error !== undefined}
  <div class="problem" {@attach returnFocus}>
    <p role="alert" data-testid="notes-error">{error}</p>
    <button type="button" class="button plain small" data-testid="notes-retry" onclick={() => void connection.open()}>
      {words.tryAgain}
    </button>
  </div>
{/if}
<div
  class="editor flex-column"
  role="group"
  aria-label={notesText.title}
  tabindex="-1"
  data-field
  data-live-field
  onfocus={() => (holdsFocus = true)}
  onblur={() => (holdsFocus = false)}
  {@attach keepFocus}
>
  {#if doc && error === undefined}
    {#key doc}<NotesEditor
        {doc}
        {isEditable}
        label={words.label}
        erasures={connection.erasures}
        takesFocus={holdsFocus}
      />{/key}
  {/if}
</div>

<style>
  .bar {
    flex: none;
    gap: 0.25rem;
    min-height: 44px;
    padding-inline: 1rem 0.4rem;
    border-bottom: 1px solid var(--line);
  }

  .bar :global(:disabled) {
    opacity: 0.5;
  }

  p {
    padding: 0.4rem 1rem;
    font-size: 0.86rem;
  }

  .problem {
    padding: 0.5rem 1rem;
  }

  .problem p {
    padding: 0 0 0.4rem;
  }

  .editor {
    flex: 1;
    min-height: 0;
    outline: none;
  }
</style>
