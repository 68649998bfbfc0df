// English texts for the hosts' panel of breakout rooms. They are loaded with the panel.
import { counted } from '../../text/english';

const minutes = (count: number): string => counted(count, 'minute');

export const roomPanelText = {
  create: {
    intro:
      'Split the meeting into smaller groups. People see and hear only others in the same room. You can join any room.',
    count: 'Number of rooms',
    how: 'Assign participants',
    hows: { random: 'Assign randomly', manual: 'Assign manually', choose: 'Let participants choose a room' },
    create: 'Create rooms',
    usePrepared: (count: number, day: string) => `Use the ${counted(count, 'group')} prepared for ${day}`,
  },
  manage: {
    rename: (room: string) => `Name of ${room}`,
    add: 'Add room',
    delete: 'Delete room',
    deleteAll: 'Delete all rooms',
    deleteQuestion: 'Delete all breakout rooms?',
    unassigned: 'Not assigned',
    /** Shown in an empty room. */
    empty: 'No one yet',
    howToMove: 'To move someone, drag them into a room, or select their name and choose a room.',
    move: (name: string) => `Room for ${name}`,
    distribute: 'Assign randomly',
    shuffle: 'Shuffle everyone',
    download: 'Download attendance',
    result: 'Show result',
    resultOf: (room: string) => `Show result of ${room} to everyone`,
  },
  control: {
    time: 'Time limit',
    noLimit: 'No time limit',
    minutes,
    open: 'Open rooms',
    addTime: (count: number) => `Add ${minutes(count)}`,
    close: 'Close rooms',
    closeNow: 'Close now',
    broadcast: 'Message to all rooms',
    send: 'Send to all rooms',
    sent: 'Message sent to all rooms.',
  },
  settings: {
    title: 'Options',
    participants_choose: 'People can choose their room',
    participants_may_return: 'People can return to the main room',
    assign_latecomers: 'Automatically assign people who join later',
    draw: 'People can draw in their room',
    share_screen: 'People can present in their room',
  },
};
