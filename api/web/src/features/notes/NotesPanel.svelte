<script lang="ts">
  // The shared notes in the side panel.
  import type { ComponentProps } from 'svelte';

  import { usePanelMenu } from '../../ui/panel-menu';
  import { notesErrorMessage } from './connection.svelte';
  import { notesPanelText as words } from './en-live';
  import NotesView from './NotesView.svelte';

  let props: ComponentProps<typeof NotesView> = $props();

  const { notes, permissions, notices } = $derived(props);

  usePanelMenu(() => {
    const { current, meeting } = notes;
    if (current === undefined || !permissions.isRegularHost) return [];
    const { delete: label, deleteQuestion: question, deleteHint: hint } = words;
    const run = (): Promise<void> =>
      meeting.notes
        .delete(current.id)
        .catch((cause: unknown) => notices.show({ key: 'action', title: label, text: notesErrorMessage(cause) }));
    return [{ name: 'delete-notes', icon: 'delete', label, question, hint, isSevere: true, run }];
  });
</script>

<div class="flex-column" data-testid="notes-panel"><NotesView {...props} /></div>

<style>
  div {
    height: 100%;
  }
</style>
