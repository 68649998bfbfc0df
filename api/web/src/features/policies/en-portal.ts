// English texts for the policies of an organisation.
import { counted, list } from '../../text/english';
import { translated } from '../../text/translation';

export const policiesText = translated('policies', {
  title: 'Policies',
  description: 'Decide what people in your organisation can do. Changes also apply to existing meetings.',
  save: 'Save',
  saved: 'Saved.',
  unsaved: 'Not saved yet.',
  limited: 'Limited by your organisation’s policy.',
  prompt: {
    title: 'Choose the rules for your organisation',
    description:
      'At the moment, everyone with an account can host, record and invite anyone. Pick a preset to review it.',
    later: 'Not now',
  },
  presets: {
    title: 'Preset',
    description: 'A preset fills in this page, except for domains and retention. You can then change any part.',
    custom: 'Your settings differ from the presets.',
    open: { name: 'Open', hint: 'Everyone can host, record, invite and share.' },
    school: {
      name: 'School',
      hint: 'Only teachers and staff host and record. Students get a recording once it is shared.',
    },
    confidential: {
      name: 'Confidential',
      hint: 'No recordings, a waiting room in every meeting, and a sign-out when idle.',
    },
  },
  rights: {
    title: 'Rights by role',
    description: 'Everyone can join meetings. Administrators have every right.',
    names: {
      host: 'Be host or co-host',
      create_meetings: 'Create meetings',
      personal_room: 'Have a personal room',
      invite_outsiders: 'Invite outsiders',
      admit_guests: 'Admit guests',
      admit_callers: 'Admit telephone callers',
      record: 'Record',
      stream: 'Stream live',
      share_publicly: 'Share recordings publicly',
      encrypt: 'Encrypt end to end',
      search_users: 'Search for users',
      erase_self: 'Erase their own data',
      rename_self: 'Change their own name',
    },
    users: (count: number) => counted(count, 'user'),
    application: 'LiveKit keys, and API keys without a role',
    others: 'Other roles',
    othersHint: (roles: string[]) =>
      roles.length === 0 ? 'Users without a role' : `${list(roles)}, and users without a role`,
    guests: 'Guests',
    guestsHint: 'People without an account',
    remove: (role: string) => `Remove the role ${role}`,
    newRole: 'Another role',
    add: 'Add role',
    faults: {
      reserved: 'Administrators have every right, and guests have their own row.',
      listed: 'This role is already listed.',
    },
    domains: 'Email domains of your organisation',
    domainsHint: 'Separate them with commas. Outsiders are people with other addresses who are not among your users.',
  },
  meetings: {
    title: 'Meeting defaults',
    description: 'New meetings start with these settings. If you lock one, hosts can only make it stricter.',
    /** The placeholder of the participant limit, while the policy has none. */
    limitByKind: 'Depends on the type of meeting',
    lock: 'Lock',
    lockOf: (setting: string) => `Lock: ${setting}`,
    telephone: { name: 'Joining by telephone', on: 'Allowed', off: 'Off until a host allows it' },
    settings: {
      guests_allowed: { name: 'Guests', values: { true: 'Can join with the link', false: 'Can’t join' } },
      waiting_room_enabled: { name: 'Waiting room', values: { true: 'On', false: 'Off' } },
      private_chat: { name: 'Private messages', values: { everyone: 'Between everyone', hosts: 'Only with hosts' } },
      chat_history: {
        name: 'Earlier chat',
        values: { visible: 'Visible to newcomers', hidden: 'Hidden from newcomers' },
      },
      recording_enabled: { name: 'Recording', values: { true: 'Hosts can record', false: 'Off' } },
      recording_access: {
        name: 'Recordings for attendees',
        values: {
          tracks: 'Play and download, with separate tracks',
          download: 'Play and download',
          play: 'Play only',
          hosts: 'Only once shared',
        },
      },
    },
  },
  retention: {
    title: 'Retention',
    description: 'Older data is deleted automatically. Before you save a shorter period, you see what it would delete.',
    periods: {
      meeting_days: 'Keep ended meetings (days)',
      occurrence_days: 'Keep past occurrences (days)',
      recording_days: 'Keep recordings (days)',
    },
    unlimited: 'No limit',
    atMost: (days: number) => `At most ${counted(days, 'day')}`,
    withRecordings: 'The recordings of a meeting or an occurrence are deleted with it.',
    warning: 'Deleted data can’t be restored here. Recordings on hold are kept.',
    recordingsDue: (count: number) =>
      count === 0
        ? 'No recording would reach its own deletion date within 30 days.'
        : 'These recordings would be deleted within 30 days, or immediately if their date has passed.',
  },
  review: {
    title: 'Save this policy?',
    losses: 'These people lose rights',
    effects:
      'Where they need these rights, their roles as host end, their meetings stop admitting guests, their running recordings stop, and their public links stop working. Giving the rights back doesn’t undo that.',
    confirm: 'Save policy',
    cancel: 'Go back',
  },
  privacy: {
    title: 'Privacy and sign-in',
    engagement: 'Engagement scores',
    engagementHint: 'Hosts see a score for each attendee, from their time, camera, microphone and messages.',
    idle: 'Sign out when idle',
    idleHint: 'People are warned a minute before. Being in a call counts as activity.',
    never: 'Never',
    afterMinutes: (minutes: number) => `After ${counted(minutes, 'minute')}`,
    afterHours: (hours: number) => `After ${counted(hours, 'hour')}`,
  },
});
