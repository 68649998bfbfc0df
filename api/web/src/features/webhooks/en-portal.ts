// English texts for webhooks.
import { counted } from '../../text/english';
import { translated } from '../../text/translation';

const eventsOf = (count: number): string => counted(count, 'event');

export const webhooksText = translated('webhooks', {
  title: 'Webhooks',
  intro: 'A webhook tells your application what happens in meetings, by sending each event to its URL.',
  none: 'No webhooks yet',
  noneHint: 'Add one to learn when a meeting ends or a recording is ready, for example.',

  add: 'Add webhook',
  create: 'Create webhook',
  save: 'Save',
  cancel: 'Cancel',
  url: 'Endpoint URL',
  urlPlaceholder: 'https://app.example.org/plenary',
  description: 'Description',
  descriptionPlaceholder: 'What this webhook is for',
  which: 'Events',
  all: 'All events, except chat messages',
  some: 'Selected events:',
  noneChosen: 'Choose at least one event.',
  conflict: 'There are too many webhooks, or this one is disabled. Delete an unused webhook, or enable this one.',
  /** Descriptions, keyed by event type. The page shows the type too. */
  events: {
    'meeting.created': 'Meeting created',
    'meeting.updated': 'Meeting updated',
    'meeting.started': 'Meeting started',
    'meeting.paused': 'Meeting paused',
    'meeting.resumed': 'Meeting resumed',
    'meeting.ended': 'Meeting ended',
    'meeting.deleted': 'Meeting deleted',
    'participant.waiting': 'Participant entered the waiting room',
    'participant.joined': 'Participant joined',
    'participant.left': 'Participant left',
    'track.published': 'LiveKit track published',
    'track.unpublished': 'LiveKit track unpublished',
    'participant.removed': 'Participant removed',
    'message.sent': 'Chat message to everyone',
    'file.shared': 'File shared',
    'poll.closed': 'Poll closed',
    'question.asked': 'Question asked',
    'question.answered': 'Question answered',
    'stream.started': 'Live stream started',
    'stream.stopped': 'Live stream stopped',
    'stream.target_failed': 'Stream destination failed',
    'recording.started': 'Recording started',
    'recording.ready': 'Recording ready to play',
    'recording.failed': 'Recording failed',
    'recording.deleted': 'Recording deleted',
    'webhook.test': 'Test',
  } as Partial<Record<string, string>>,

  states: { active: 'Active', failing: 'Failing', disabled: 'Disabled' },
  failingSince: (time: string) => `Deliveries have been failing since ${time}.`,
  nextAttempt: (time: string) => `The next attempt is on ${time}.`,
  /** Why the webhook is disabled. */
  disabledBy: {
    administrator: 'An administrator disabled this webhook.',
    receiver: 'Disabled because the endpoint responded with 410 Gone.',
    account_removal: "Disabled because its creator's account was removed.",
  } as Partial<Record<string, string>>,
  waiting: (count: number) => `${eventsOf(count)} pending`,
  givenUp: (count: number) => `${eventsOf(count)} failed`,
  lost: (count: number) => `${eventsOf(count)} dropped because the queue was full`,

  settings: 'Settings',
  enabled: 'Send events',
  enabledHint: 'Events that occur while the webhook is disabled are never sent.',
  test: 'Send test event',
  rotate: 'Rotate secret',
  rotateQuestion: 'Create a new secret? For 24 hours, events will be signed with both the old and the new secret.',
  rotateNow: 'Rotate',
  delete: 'Delete webhook',
  deleteQuestion: "Delete this webhook? Pending events won't be sent.",
  deleteNow: 'Delete',

  secret: 'Secret',
  secretHint: "Copy this secret now. It won't be shown again. Your application needs it to verify event signatures.",

  deliveries: {
    title: 'Recent deliveries',
    show: 'Show',
    every: 'All',
    failed: 'Failed',
    none: 'No deliveries yet.',
    noneFailed: 'No failed deliveries.',
    earlier: 'Show older',
    status: { waiting: 'Pending', accepted: 'Delivered', failed: 'Failed' },
    attempts: (count: number) => counted(count, 'attempt'),
    next: (time: string) => `next attempt on ${time}`,
    /** The last response of the application. */
    response: (status: number | null, details: string) =>
      status === null ? details : `HTTP ${status}${details === '' ? '' : `: ${details}`}`,
    content: 'Payload',
    replay: 'Send again',
    replayOf: (event: string, time: string) => `Send again: ${event}, ${time}`,
    replayAll: (count: number) => `Send ${eventsOf(count)} again`,
  },
});
