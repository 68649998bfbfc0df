// English texts for the panel and the tile of shared notes.

export const notesPanelText = {
  label: 'Shared notes',
  status: { loading: 'Opening the notes…', saved: 'Saved', saving: 'Saving…', offline: 'Offline' },
  offline: "Your changes will be saved when you're connected again. Keep this page open.",
  savedAgain: 'The notes are saved.',
  tryAgain: 'Try again',
  readOnly: {
    edit_notes: 'The host locked the notes for attendees.',
    chat: "Attendees can't edit the notes while they can't send chat messages.",
    see_attendees: "Attendees can't edit the notes while they can't see each other.",
  },
  show: 'Show on stage',
  hide: 'Remove from stage',
  lock: 'Lock for attendees',
  unlock: 'Unlock for attendees',
  download: 'Download as Markdown',
  delete: 'Delete notes',
  deleteQuestion: 'Delete the notes for everyone?',
  deleteHint: "This can't be undone.",
  refused: "Your latest changes to the notes weren't saved",
  callEnded: 'The call ended before they could be sent.',
  copy: 'Copy my version',
  copied: 'Copied',
  dismiss: 'Dismiss',
  /** By the server's error code. The first page has no room for them in `en-errors.ts`. */
  errors: {
    ACCESS_DENIED: "You can't edit the notes now.",
    NOTES_FULL: 'The notes have reached their maximum size.',
    NOTES_NOT_FOUND: 'The notes were deleted or closed, or you moved to another room.',
  },
};
