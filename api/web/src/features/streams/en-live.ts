// The texts that are loaded on demand. Components read them from `texts.ts`.

export const consentText = {
  question: 'This meeting is being streamed live. Do you want to be in the stream?',
  hint: 'Your voice, video, shared screen, name and captions may become public.',
  details: 'Details',
  agree: 'Include me',
  decline: 'Leave me out',
  agreed: "You're in the live stream.",
  declined: "You're not in the live stream.",
  changeLater: 'To change this, select LIVE at the top.',
};

export const dialogText = {
  status: {
    none: "This meeting isn't being streamed.",
    starting: 'The stream is starting…',
    live: 'The main room is live.',
    interrupted: 'The stream was interrupted. It will continue automatically.',
  },
  start: 'Go live',
  startHint: "You'll be in the stream. Everyone else is asked first.",
  stop: 'Stop streaming',
  stopQuestion: 'Stop the stream for all viewers?',
  included: 'In the stream',
  nobody: 'No one',
  link: {
    title: 'Watch link',
    hint: "Anyone with this link can watch, but can't join the meeting.",
    create: 'Create link',
    copy: 'Copy link',
    embed: 'Copy embed code',
    copied: 'Copied',
    revoke: 'Revoke link',
    revokeQuestion: 'Revoke the link? Its viewers will lose the stream.',
  },
  targets: {
    title: 'Destinations',
    hint: 'Stream to up to three RTMP services, such as YouTube or PeerTube.',
    add: 'Add destination',
    url: 'Server URL',
    key: 'Stream key',
    connect: 'Connect',
    remove: 'Remove',
    connecting: 'Connecting…',
    live: 'Connected',
    failed: 'The connection failed.',
  },
};

export const watchText = {
  interrupted: 'The stream was interrupted. It will continue automatically.',
  loading: 'Connecting…',
  title: 'Live stream',
  live: 'LIVE',
  waiting: "The stream hasn't started yet. It will play here automatically.",
  ended: 'The stream has ended.',
  invalid: "This link isn't valid. Ask the organiser for a new one.",
  unsupported: "This browser can't play the stream. Try another one.",
  unmute: 'Turn on sound',
  captions: 'Captions',
};
