// English texts for the call page.
import { counted, list, number, time } from './english.ts';

export const enCall = {
  controls: {
    toolbar: 'Meeting controls',
    mute: 'Mute microphone',
    unmute: 'Unmute microphone',
    cameraOff: 'Turn off camera',
    cameraOn: 'Turn on camera',
    shareScreen: 'Share screen',
    stopSharing: 'Stop sharing',
    leave: 'Leave meeting',
    leaveOrEnd: 'Leave or end meeting',
    leaveDetails: 'The meeting continues without you.',
    end: 'End for everyone',
    endDetails: 'Everyone leaves, and any recording stops.',
    notEnded: "The meeting wasn't ended.",
    more: 'More',
    /** The groups and submenus of the "More" menu. */
    groups: { meeting: 'Meeting', settings: 'Settings and help', tools: 'Meeting tools', view: 'View', help: 'Help' },
    /** Leads from a submenu to its menu. */
    back: 'Back',
    withShortcut: (label: string, key: string) => `${label} (${key})`,
    withBadge: (label: string, count: number) => `${label} (${number(count)} new)`,
    denied: (label: string, reason: string) => `${label}: ${reason}`,
    badge: (count: number) => (count > 99 ? '99+' : number(count)),
    closePanel: 'Close panel',
    /** The menu in the header of a panel. */
    panelOptions: (panel: string) => `${panel}: more options`,
    /** Shown in place of a panel or a dialog. */
    loading: 'Loading…',
    panelNotLoaded: "This panel couldn't be loaded. Check your internet connection, and reload the page.",
    enlargePanel: 'Enlarge panel',
    shrinkPanel: 'Shrink panel',
    closeDialog: 'Close',
    dismissNotice: 'Dismiss',
    /** The badge on the top notice that counts the notices below it. */
    moreNotices: (count: number) => `+${number(count)}`,
    /** The title of the hint for someone who talks while muted. The hint follows on the same line. */
    mutedHint: "You're muted.",
    /** Announced once the server has confirmed the change. */
    muted: "You're muted",
    unmuted: "You're unmuted",
    howToUnmute: 'To be heard, click here, or hold the space bar while you talk.',
    /** The hint on phones. */
    tapToUnmute: 'Tap here to be heard.',
    pages: 'Pages',
    previousPage: 'Previous page',
    nextPage: 'Next page',
    page: (page: number, pages: number) => `${number(page)} / ${number(pages)}`,
    cancel: 'Cancel',
    dismiss: 'OK',
    delete: 'Delete',
  },

  call: {
    participants: 'People in the meeting',
    /** The numbers of participants and viewers. */
    count: (people: number, viewers: number) => {
      const here = counted(people, 'person in the meeting', 'people in the meeting');
      return viewers === 0 ? here : list([here, `${number(viewers)} watching`]);
    },
    /** The short form, shown beside an icon. */
    countShort: (people: number, viewers: number) =>
      viewers === 0 ? number(people) : `${number(people)} + ${number(viewers)}`,
    clock: (at: Date) => time(at),
    joined: ([first, second, ...rest]: readonly string[]) => {
      if (second === undefined) return `${first} joined.`;
      return rest.length === 0
        ? `${first} and ${second} joined.`
        : `${first} and ${number(rest.length + 1)} others joined.`;
    },
    othersLeft: ([first, second, ...rest]: readonly string[]) => {
      if (second === undefined) return `${first} left.`;
      return rest.length === 0
        ? `${first} and ${second} left.`
        : `${first} and ${number(rest.length + 1)} others left.`;
    },
    dialogNotLoaded: "This dialog couldn't be loaded.",
    partsNotLoaded: "Whiteboards and the tools for shared screens couldn't be loaded.",
    copyLink: 'Copy link',
    linkCopied: 'Copied',
    copyLinkYourself: 'Copy this meeting link',
    left: 'You left the meeting',
    stillRunning: 'The meeting is still running. If it is being recorded, the recording continues too.',
    endQuestion: 'End the meeting for everyone?',
    endNow: 'End meeting',
    youEnded: 'You ended the meeting',
    youEndedHint: 'Everyone has left. The recap shows who was there, and what was shared and recorded.',
    over: "You're no longer in the meeting",
    endedHint: 'Thanks for joining. You can close this page.',
    rejoin: 'Rejoin',
    home: 'Home page',
  },

  invitation: {
    title: 'Invite people',
    alone: "You're the only one here",
    hide: 'Hide invitation',
    hint: 'Send this link to the people you want to meet.',
    hintWithKey:
      'Send the whole link to the people you want to meet. It contains the encryption key, so keep it private.',
    /** Opens the system's share sheet. */
    share: 'Share',
    code: 'Meeting code',
  },

  /** The zoom of a shared screen. */
  zoom: {
    title: 'Zoom',
    in: 'Zoom in',
    out: 'Zoom out',
    fit: 'Show the whole screen',
    /** 1 is the size at which the whole screen is visible. */
    level: (scale: number) => `${number(Math.round(scale * 100))}%`,
    keys: 'Press plus or minus to zoom, and the arrow keys to move the picture.',
  },

  /** Layouts, pinning and spotlight. */
  view: {
    layout: 'Layout',
    layouts: { auto: 'Automatic', speaker: 'Speaker', side: 'Screen and speaker', grid: 'Grid' },
    unpinAll: 'Unpin everyone',
    pinPerson: { pin: 'Pin for me', unpin: 'Unpin' },
    pinScreen: { pin: 'Pin screen for me', unpin: 'Unpin screen' },
    spotlight: 'Spotlight for everyone',
    endSpotlight: 'End spotlight',
    inSpotlight: "You're in the spotlight for everyone.",
    /** The draggable dividers between large and small tiles. */
    dividers: {
      screens: 'Shared screen size',
      side: 'Shared screen size',
      large: 'Large tile size',
    },
    fullScreen: 'Full screen',
    exitFullScreen: 'Exit full screen',
  },

  shortcuts: {
    title: 'Keyboard shortcuts',
    or: 'or',
    groups: { devices: 'Microphone and camera', meeting: 'Meeting', panels: 'Panels', view: 'View' },
    toggleMic: 'Mute or unmute',
    talk: 'Hold to talk',
    toggleCamera: 'Turn camera on or off',
    toggleScreen: 'Start or stop screen sharing',
    toggleHand: 'Raise or lower your hand',
    toggleAway: 'Turn “Be right back” on or off',
    chooseLayout: 'Choose a layout',
    toggleCaptions: 'Show or hide captions',
    fullScreen: 'Enter or exit full screen',
    nextRegion: 'Go to the next area',
    previousRegion: 'Go to the previous area',
    show: 'Show keyboard shortcuts',
    singleKeys: 'Single-key shortcuts',
    /** Formats a shortcut key for display. */
    key: (name: string, isMac: boolean) =>
      name
        .replace('Ctrl+', isMac ? '⌘' : 'Ctrl + ')
        .replace('Shift+', 'Shift + ')
        .replace('Page', 'Page ')
        .replace('Space', 'Space bar'),
  },

  /** Screen reader announcements after a button or a shortcut. */
  announcements: {
    cameraOn: 'Your camera is on.',
    cameraOff: 'Your camera is off.',
    notSharing: "You're no longer sharing your screen.",
    handRaised: 'Your hand is raised.',
    handLowered: 'Your hand is lowered.',
    away: 'Your status is “Be right back”.',
    back: "You're back.",
    layout: (name: string) => `Layout: ${name}.`,
    fullScreen: 'Full screen on.',
    window: 'Full screen off.',
  },

  tiles: {
    you: 'You',
    self: (name: string) => `${name} (you)`,
    screen: (name: string) => `${name}'s screen`,
    ownScreen: 'Your screen',
    secondDevice: (name: string) => `${name}, second device`,
    /** The tile that stands for everyone who doesn't fit. It is shown for two or more. */
    more: (count: number) => `+${counted(count, 'other')}`,
    entireScreen: 'Everyone sees your entire screen.',
    mirror: 'The preview is hidden, because it would repeat this window like a hall of mirrors.',
    showAnyway: 'Show preview',
    /** A tile's description for screen readers. */
    description: (
      name: string,
      state: { role: string | undefined; muted: boolean; speaking: boolean; away: boolean },
    ) =>
      list([
        name,
        ...(state.role === undefined ? [] : [state.role.toLowerCase()]),
        ...(state.muted ? ['muted'] : []),
        ...(state.speaking ? ['speaking'] : []),
        ...(state.away ? ['will be right back'] : []),
      ]),
    reconnecting: 'Reconnecting…',
    away: 'Be right back',
    videoUnsupported: (codec: string) => `Your browser can't play this video (${codec})`,
    audioUnsupported: (codec: string) => `Your browser can't play this audio (${codec})`,
    serverBusy: 'Video paused. The server is busy.',
    videoPaused: 'Video paused. Your connection is slow.',
  },

  connection: {
    lost: 'Connection lost.',
    reconnecting: 'Reconnecting…',
    reconnectNow: 'Reconnect now',
    inWaitingRoom: "You're in the waiting room.",
    noMedia: 'No audio or video.',
    networkBlocked: "Can't reach the server's media ports. Contact your administrator, or try another network.",
    networkAndRelayBlocked: (relay: string) =>
      `Can't reach the server's media ports or the TURN server ${relay}. Contact your administrator, or try another network.`,
    relayRefused: (relay: string, code: number) =>
      `The TURN server ${relay} rejected the credentials (${code}). Contact your administrator.`,
    relayCredentialsExpired: (relay: string, code: number) =>
      `The TURN server ${relay} rejected expired credentials (${code}). Ask your administrator to check the server's clock.`,
    soundBlocked: "Your browser has blocked the meeting's sound.",
    playSound: 'Turn on sound',
  },

  activities: {
    title: 'Polls and questions',
    tabs: { polls: 'Polls', questions: 'Questions' },
    /** A tab's count of new or unanswered items. */
    news: {
      polls: (count: number) => `${number(count)} unanswered`,
      questions: (count: number) => `${number(count)} new`,
    },
    showAll: 'Show older',
    cancel: 'Cancel',
    delete: 'Delete',
    moveUp: (name: string) => `Move ${name} up`,
    moveDown: (name: string) => `Move ${name} down`,
    /** Announced by screen readers after moving something in a list. */
    moved: (name: string, place: number, places: number) => `${name}, now ${number(place)} of ${number(places)}`,
  },
};
