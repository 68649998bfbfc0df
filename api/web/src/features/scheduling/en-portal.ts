// English texts for scheduling meetings.
import { formatterFor } from '../../text/format';
import { translated } from '../../text/translation';

const format = formatterFor('en');

const people = (count: number): string =>
  `${format.number(count)} ${format.plural(count, { one: 'person', other: 'people' })}`;

const PLACES = ['first', 'second', 'third', 'fourth', 'fifth'];

/** Such as "third", "last" and "second to last". */
function place(number: number): string {
  const name = PLACES[Math.abs(number) - 1] ?? `no. ${Math.abs(number)}`;
  return number > 0 ? name : number === -1 ? 'last' : `${name} to last`;
}

export type Frequency = 'SECONDLY' | 'MINUTELY' | 'HOURLY' | 'DAILY' | 'WEEKLY' | 'MONTHLY' | 'YEARLY';

const FREQUENCIES: Record<Frequency, [once: string, unit: string]> = {
  SECONDLY: ['Every second', 'second'],
  MINUTELY: ['Every minute', 'minute'],
  HOURLY: ['Hourly', 'hour'],
  DAILY: ['Daily', 'day'],
  WEEKLY: ['Weekly', 'week'],
  MONTHLY: ['Monthly', 'month'],
  YEARLY: ['Annually', 'year'],
};

/** The parts of a sentence about a rule. Those that the rule doesn't have are empty or 0. */
interface RuleParts {
  frequency: Frequency;
  interval: number;
  /** A list of days, such as "Monday and Friday", "the last Friday", "day 13" or "May 31". */
  on: string;
  /** A list of months. */
  months: string;
  /** Parts of the rule in iCalendar's notation. */
  rare: string;
  count: number;
  /** The last date. */
  until: string;
}

const rules = {
  /** Any day from Monday to Friday, as the `day` of `nth`. */
  weekday: 'weekday',
  /** All days from Monday to Friday, as the `on` of a sentence. */
  weekdays: 'weekdays',
  /** A negative number counts from the end of the month or year, here and in `monthDay`. */
  nth: (number: number, day: string) => `the ${place(number)} ${day}`,
  monthDay: (day: number) => (day > 0 ? `day ${day}` : `the ${place(day)} day`),
  ifItIs: (day: string, weekday: string) => `${day} if it is a ${weekday}`,
  sentence({ frequency, interval, on, months, rare, count, until }: RuleParts): string {
    const [once, unit] = FREQUENCIES[frequency];
    const isWorkWeek = on === 'weekdays' && interval === 1 && ['DAILY', 'WEEKLY'].includes(frequency);
    const every = interval === 1 ? once : `Every ${format.number(interval)} ${unit}s`;
    return [
      isWorkWeek ? 'Every weekday (Monday to Friday)' : on === '' ? every : `${every} on ${on}`,
      months && ` in ${months}`,
      rare && ` (${rare})`,
      count > 0 && `, ${count === 1 ? 'once' : `${format.number(count)} times`}`,
      until && `, until ${until}`,
    ]
      .filter(Boolean)
      .join('');
  },
};

export const schedulingText = translated('scheduling', {
  rules,
  inZone: (text: string, zone: string) => `${text} (${zone})`,
  noMail: 'No mail server is set up here, so invitees get no email. Send them the invitation yourself.',
  inGroups: { draw: 'Draw in breakout rooms', share_screen: 'Present in breakout rooms' },
  webinar: {
    title: 'Webinar',
    backstage: 'Start backstage',
    review_questions: 'Review questions first',
    presenters_answer: 'Panellists can answer questions',
    registration: 'Registration',
    modes: { off: 'Not needed', automatic: 'Required', approval: 'Required, with approval' },
    hints: {
      backstage: 'Hosts and panellists get ready in private. Attendees wait until you go live.',
      review_questions: 'Attendees see a question once a host has approved it.',
      presenters_answer: 'In writing or live.',
      registration: 'People who register get a personal link, a calendar entry and a reminder by email.',
    },
    needsMail: "Registration isn't available, because this server sends no email.",
    needsGuests: 'Registration needs a meeting that admits guests and has no password.',
  },
  roles: { host: 'Host', co_host: 'Co-host', presenter: 'Presenter', attendee: '' },
  form: {
    newTitle: 'Schedule a meeting',
    editTitle: 'Edit meeting',
    editSeries: 'Changes apply to all occurrences. You can move or cancel a single one in the meeting’s details.',
    notAllowed: 'Your organisation’s policy doesn’t let you create meetings',
    onlyHosts: 'Only hosts can edit this meeting',
    title: 'Title',
    description: 'Description (optional)',
    location: 'Location (optional)',
    date: 'Date',
    firstDate: 'First date',
    time: 'Start time',
    duration: 'Duration (minutes)',
    zone: 'Time zone',
    forYou: (when: string) => `In your time zone: ${when}`,
    skippedTime: (time: string) => `The clocks go forward on that day, so the meeting starts at ${time}.`,
    isPast: 'This time is in the past.',
    schedule: 'Schedule',
    save: 'Save',
    cancel: 'Cancel',
    details: 'Show the meeting',
    notInvited: (reason: string) => `The meeting is saved, but no invitations were sent. ${reason}`,
  },
  kinds: {
    title: 'Type',
    meeting: { name: 'Meeting', hint: 'Everyone can talk and share.' },
    lecture: { name: 'Lecture', hint: 'Attendees are muted, and raise a hand to speak.' },
    webinar: { name: 'Webinar', hint: 'Attendees watch and ask questions. They don’t see each other.' },
    notEncrypted: 'Not available with end-to-end encryption.',
    summary: (kind: string, limit: number) => `${kind} · up to ${people(limit)}`,
  },
  repeat: {
    label: 'Repeat',
    none: 'Does not repeat',
    custom: 'Custom…',
    kept: 'Another application set this rule. It stays as it is unless you choose a different one.',
    every: 'Repeat every',
    unit: 'Period',
    /** The unit that follows "Repeat every" and a field with the number. */
    unitName: (frequency: Frequency, count: number) => `${FREQUENCIES[frequency][1]}${count === 1 ? '' : 's'}`,
    on: 'Repeat on',
    ends: 'Ends',
    endings: { never: 'Never', until: 'On a date', count: 'After a number of times' },
    until: 'Last date',
    count: 'Number of times',
  },
  people: {
    title: 'Invitees',
    count: people,
    add: 'Add people',
    placeholder: 'Name or email address',
    hint: 'Search by name, or paste addresses from an email or a spreadsheet.',
    onlyMembers: 'You can invite only people of your organisation.',
    suggestions: 'Suggestions',
    found: (count: number) =>
      count === 0
        ? 'No one found. Enter an email address.'
        : `${format.number(count)} ${format.plural(count, { one: 'suggestion', other: 'suggestions' })}.`,
    added: (count: number) => (count === 0 ? 'No one new was added.' : `Added ${people(count)}.`),
    panellist: 'Panellist',
    isPanellist: (name: string) => `Panellist: ${name}`,
    coHost: 'Co-host',
    isCoHost: (name: string) => `Co-host: ${name}`,
    remove: (name: string) => `Remove ${name}`,
    invalid: (count: number) => (count === 1 ? 'This is not an email address' : 'These are not email addresses'),
    correct: (text: string) => `Correct ${text}`,
    ignore: (count: number) => (count === 1 ? 'Ignore it' : 'Ignore them'),
    unresolved: 'Some invitees are not email addresses. Correct or ignore them first.',
    willBeMailed: 'New invitees get an email with the link and a calendar entry.',
    organizer: 'Organiser',
    nobody: 'No one is invited yet. Share the link, or edit the meeting to invite people.',
    showAll: (count: number) => `Show all ${format.number(count)}`,
    addressesHint: 'Type or paste email addresses.',
  },
  access: {
    title: 'Access',
    who: 'Who can join',
    anyone: 'Anyone with the link',
    registered: 'People who register',
    signedIn: 'Invitees and signed-in users',
    waitingRoom: 'Waiting room',
    waitingRooms: { off: 'Off', uninvited: 'For people who aren’t invited', everyone: 'For everyone except hosts' },
    password: 'Password',
    optionalPassword: 'Password (optional)',
    newPassword: 'New password',
    keepsPassword: 'Leave empty to keep the current one',
    removePassword: 'Remove the password',
    passwordHint:
      'Note the password: it can’t be shown again later. Invitees don’t need it: they sign in, or use the personal link in their email.',
    passwordSet: 'Required, except for invitees',
    passwordOnce: 'It is shown only now. The invitation that you copy now includes it.',
    noPassword: 'None',
  },
  features: {
    title: 'Features',
    recording: 'Recording',
    recordings: { allowed: 'Hosts can record', automatic: 'Record automatically', off: 'Off' },
    consent: 'Only people who agree are recorded.',
    names: {
      audio_enabled: 'Microphones',
      video_enabled: 'Cameras',
      screen_sharing_enabled: 'Screen sharing',
      chat_enabled: 'Chat',
      whiteboard_enabled: 'Whiteboards',
      questions_enabled: 'Questions',
      breakout_rooms_enabled: 'Breakout rooms',
    },
  },
  details: {
    title: 'Meeting details',
    scheduled: 'Your meeting is scheduled.',
    saved: 'Your changes are saved.',
    mailed: (count: number) => `Invitations are on their way to ${people(count)}.`,
    start: 'Start',
    join: 'Join',
    edit: 'Edit',
    editSeries: 'Edit series',
    reopen: 'Reopen',
    recap: 'Recap',
    live: 'Live now',
    ended: 'Ended',
    when: 'When',
    next: 'Next',
    noTime: 'No planned time',
    noMore: 'No more occurrences',
    repeats: 'Repeats',
    location: 'Location',
    description: 'Description',
    link: 'Link',
    code: 'Code',
    copyLink: 'Copy link',
    copyInvitation: 'Copy invitation',
  },
  calendar: {
    add: 'Add to calendar',
    file: 'Download a calendar file (.ics)',
    fileHint: 'Works with Apple Calendar, Outlook, Thunderbird and Google Calendar.',
    services: { google: 'Google Calendar', outlook: 'Outlook (work or school)', outlookCom: 'Outlook.com' },
    partial: (service: string) => `${service}: next occurrence only`,
    feedHint: 'These copies don’t follow later changes.',
    feedLink: 'Subscribe to all your meetings instead',
  },
  occurrences: {
    prepare: 'Prepare',
    title: 'Upcoming occurrences',
    moved: 'Moved',
    insteadOf: (when: string) => `Instead of ${when}`,
    cancelled: 'Cancelled',
    move: 'Move',
    cancel: 'Cancel',
    restore: 'Restore',
    action: (action: string, when: string) => `${action}: ${when}`,
    moveTitle: 'Move this occurrence',
    planned: (when: string) => `Currently ${when}. The other occurrences stay as they are.`,
    timesIn: (zone: string) => `Time zone: ${zone}`,
    taken: 'There is already an occurrence at that time. Choose another time.',
    cancelTitle: 'Cancel this occurrence?',
    cancelQuestion: (when: string) => `${when} will not take place. The other occurrences stay as they are.`,
    notified: 'Invitees get an email about this change.',
    confirmCancel: 'Cancel occurrence',
    keep: 'Keep it',
    done: { moved: 'Occurrence moved.', cancelled: 'Occurrence cancelled.', restored: 'Occurrence restored.' },
  },
  cancel: {
    meeting: 'Cancel meeting',
    series: 'Cancel series',
    delete: 'Delete meeting',
    question: (action: string) => `${action}?`,
    unheld: 'The meeting is deleted, and its link stops working.',
    held: 'Deleting the meeting also deletes its recordings, chat and files. This can’t be undone.',
    endHint: 'To keep everything from the earlier occurrences, cancel only the future ones.',
    notified: 'Invitees who got an invitation by email are notified.',
    endSeries: 'Cancel future occurrences',
    deleteAll: 'Delete everything',
    keep: 'Keep it',
  },
  invitation: {
    from: (organizer: string) =>
      organizer ? `${organizer} invites you to a meeting.` : 'You are invited to a meeting.',
    join: (link: string) => `Join: ${link}`,
    code: (code: string) => `Meeting code: ${code}`,
    password: (password: string) => `Password: ${password}`,
    askForPassword: 'This meeting has a password. If you are asked for it, the host can tell you.',
  },
  feed: {
    title: 'Calendar feed',
    description: 'See all your meetings in Google Calendar, Outlook or Apple Calendar, and keep them up to date.',
    create: 'Create a feed address',
    address: 'Your secret feed address',
    once: 'Copy it now: it can’t be shown again. Anyone who has it can see your meetings and their links.',
    how: 'In your calendar, choose “From URL” or “Subscribe from web”, and paste the address.',
    copy: 'Copy address',
    open: 'Open in a calendar app',
    since: (date: string) => `Your feed is on. Its address was created on ${date}.`,
    renew: 'Renew the address',
    renewQuestion: 'Calendars with the current address stop updating.',
    confirmRenew: 'Renew',
    turnOff: 'Turn off',
  },
  errors: {
    limit: 'A limit was reached. Try again later.',
    byCode: {
      ACCESS_DENIED: 'Your role doesn’t allow this. Ask the host.',
      AUTHENTICATION_REQUIRED: 'You are signed out. Sign in in another tab, and then try again.',
      NOT_FOUND: 'Someone has just changed this meeting. Reload the page.',
      PRECONDITION_FAILED: 'Someone has just changed this meeting. Try again.',
    },
  },
});
