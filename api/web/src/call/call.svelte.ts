// The reactive state of a call. It creates each feature's state on top of the client library's `Meeting`. Only pages
// and the code in this folder take a `Call`; features take their own state.
import {
  firstDeviceOf,
  Meeting,
  OPEN_SETTINGS,
  type Api,
  type Close,
  type PermissionName,
  type Phase,
  type QueuePlace,
  type ReceivedSlot,
  type ReceivedStream,
  type Waiting,
  type WaitingFor,
} from '@plenary/client';

import { BreakoutState } from '../features/breakouts/breakouts.svelte';
import { CaptionState } from '../features/captions/captions.svelte';
import { CHAT, ChatState } from '../features/chat/chat.svelte';
import { chatText } from '../features/chat/en';
import { EVERYONE } from '../features/chat/mentions';
import type { EncryptionState } from '../features/encryption/encryption.svelte';
import { Moderation } from '../features/moderation/moderation.svelte';
import { Permissions } from '../features/moderation/permissions.svelte';
import { NotesState } from '../features/notes/notes.svelte';
import { endAway } from '../features/participants/away';
import { ROSTER_LIMIT } from '../features/participants/roster-demand';
import { Roster } from '../features/participants/roster.svelte';
import { pollsText } from '../features/polls/en';
import { PollState } from '../features/polls/polls.svelte';
import { noticeBusyServer } from '../features/quality/busy-server-notice';
import { noticeWeakConnection } from '../features/quality/weak-connection-notice';
import { questionsText } from '../features/questions/en';
import { QuestionState } from '../features/questions/questions.svelte';
import { ReactionState } from '../features/reactions/reactions.svelte';
import { RecordingState } from '../features/recordings/recordings.svelte';
import { StreamState } from '../features/streams/streams.svelte';
import { TelephoneState } from '../features/telephone/telephone.svelte';
import { WebinarState } from '../features/webinars/webinar.svelte';
import { WhiteboardState } from '../features/whiteboards/whiteboards.svelte';
import { staySignedIn } from '../rest/activity';
import type { InterruptedCall } from '../storage/interrupted-call';
import { rememberSecret } from '../storage/prefs';
import { text } from '../text';
import { Notices } from '../ui/notices.svelte';
import type { Submenu } from './bar/more-menu';
import { DeviceControls } from './devices/controls.svelte';
import type { SettingsTab } from './devices/settings-tab';
import type { DeviceSetup } from './devices/setup';
import { SoundState } from './devices/sound.svelte';
import type { DialogName } from './dialogs';
import { Floating } from './floating/floating.svelte';
import { explainMediaProblem } from './media-problem';
import type { ActivityTab } from './panels/panels';
import { HiddenSlots } from './stage/hidden-slots';
import { NOTES_TILE, tilesOf, whiteboardTile, type Tile } from './stage/tiles';
import { NONE_UNAVAILABLE, type UnavailableTracks } from './stage/unavailable';
import { View } from './stage/view.svelte';

export class Call {
  phase = $state<Phase>('idle');
  meetingName = $state('');
  unavailable = $state.raw<UnavailableTracks>(NONE_UNAVAILABLE);
  /** Why there is no media connection. */
  mediaError = $state<string | undefined>();
  /** Why the join is waiting, and the hosts' message to the waiting room. */
  waiting = $state.raw<Waiting | undefined>();
  /** The user was in the call and has to wait again, usually because a host has moved them to the waiting room. */
  readonly waitsAgain = $derived(this.phase === 'reconnecting' && this.waiting !== undefined);
  /** The user has been admitted, and has not left. */
  readonly isJoined = $derived(['live', 'reconnecting'].includes(this.phase) && !this.waitsAgain);
  /** Defined while a join or a reconnect waits for a busy server. */
  queue = $state.raw<QueuePlace | undefined>();
  /** Why the call ended. */
  close = $state.raw<Close | undefined>();
  streams = $state.raw<readonly ReceivedStream[]>([]);
  slots = $state.raw<readonly ReceivedSlot[]>([]);
  /** The name of the open side panel. */
  openPanel = $state<string | undefined>();
  openDialog = $state<DialogName | undefined>();
  /** The user has opened real-time text, which also appears when another person types. */
  isRealTimeTextOpen = $state(false);
  /** The user has asked for its field, which never takes the focus otherwise. */
  focusesRealTimeText = $state(false);
  /** The tab on which the settings dialog opens. */
  settingsTab = $state<SettingsTab>('audio');
  /** The menu that is open at the "More" button. */
  openMenu = $state<'more' | 'layout' | Submenu | undefined>();
  /** The user has asked to end the meeting for everyone. */
  hasEndedIt = $state(false);
  activityTab = $state<ActivityTab>('polls');
  tiles = $derived.by(() => {
    const { open } = this.whiteboards;
    const [{ staged }, { selfId }] = [this.webinar, this.roster];
    // The local screen disappears immediately when the user stops sharing, before the server has confirmed that.
    const isSharing = this.devices.screen.video !== undefined;
    return [
      ...(open === undefined ? [] : [whiteboardTile(open)]),
      ...(this.notes.current?.shown === true ? [NOTES_TILE] : []),
      ...tilesOf(staged, selfId, isSharing, this.roster.hands),
    ];
  });
  readonly notices = new Notices();
  readonly view = new View();
  /** Picture-in-picture. */
  readonly floating = new Floating(this, this.notices);
  readonly sound: SoundState = new SoundState(this);
  readonly roster: Roster;
  readonly permissions: Permissions;
  readonly webinar: WebinarState;
  readonly devices: DeviceControls;
  readonly reactions: ReactionState;
  readonly moderation: Moderation;
  readonly chat: ChatState;
  readonly polls: PollState;
  readonly questions: QuestionState;
  readonly breakouts: BreakoutState;
  readonly whiteboards: WhiteboardState;
  readonly notes: NotesState;
  readonly recordings: RecordingState;
  readonly liveStream: StreamState;
  readonly telephone: TelephoneState;
  readonly captions: CaptionState;
  readonly encryption: EncryptionState;
  readonly meeting: Meeting;
  readonly #hidden = new HiddenSlots();
  #firstFrameShown = false;
  #enteredName = '';
  /** The link to pass on: the short one, once the page knows the code. */
  link = $state('');

  /** `link` is the meeting's URL. */
  constructor(link: string, setup: DeviceSetup, encryption: EncryptionState, api: Api, { warmStandby = false } = {}) {
    this.link = link;
    this.meeting = new Meeting(link, {
      api,
      warmStandby,
      rejoins: true,
      rosterLimit: ROSTER_LIMIT,
      client: { name: 'plenary-web' },
    });
    this.roster = new Roster(this.meeting, () => [
      // Reserve "Everyone", so that a participant with that name isn't mistaken for the chat's public recipient.
      { id: EVERYONE, name: chatText.everyone },
      // Senders may be missing from a partial roster or a webinar's. They come first, so that current names win.
      ...(this.roster.isPartial || this.webinar.isWebinar ? this.chat.messages : []).map((one) => ({
        id: one.participant_id,
        name: one.participant_name,
      })),
      ...[...this.breakouts.everyone.values()].filter((member) => firstDeviceOf(member) === undefined),
      ...this.moderation.waitingRoom,
      ...this.moderation.blocked,
    ]);
    this.permissions = new Permissions(this.meeting, this.roster, this.notices, api);
    this.webinar = new WebinarState(this.meeting, this.roster, this.permissions);
    this.devices = new DeviceControls(this.meeting, setup, this.permissions, (kind) => {
      void endAway(this.meeting);
      if (kind === 'microphone') void this.sound.take();
    });
    this.reactions = new ReactionState(this.meeting, this.permissions);
    this.encryption = encryption;
    encryption.follow(this.meeting);
    this.moderation = new Moderation(this.meeting);
    this.breakouts = new BreakoutState(this.meeting);
    this.whiteboards = new WhiteboardState(this.meeting);
    this.notes = new NotesState(this.meeting);
    this.recordings = new RecordingState(
      this.meeting,
      this.notices,
      link,
      () => void rememberSecret('room', this.meeting.id, api.roomToken),
    );
    this.liveStream = new StreamState(this.meeting);
    this.telephone = new TelephoneState(this.meeting);
    this.captions = new CaptionState(this.meeting, this.notices);
    this.chat = new ChatState(this.meeting, this.notices, {
      isOpen: () => this.openPanel === CHAT,
      open: () => (this.openPanel = CHAT),
      isShared: () => this.devices.screen.video !== undefined,
      nameOf: (person) => this.roster.nameOf(person),
      memberOf: (participant) => this.breakouts.everyone.get(participant),
    });
    this.polls = new PollState(this.meeting, (question) => this.#announce('polls', pollsText.opened, question));
    this.questions = new QuestionState(this.meeting, (question) =>
      this.#announce('questions', questionsText.asked, question),
    );
    this.meeting.received.whenHidden = (key) => this.#hidden.whenHidden(key);
    noticeWeakConnection(this.meeting, this.notices, () => (this.openDialog = 'statistics'));
    noticeBusyServer(this.meeting, this.notices);
    staySignedIn(this.meeting, api);
    this.#follow();
  }

  /** Starts with the preview's restrictions. The settings arrive only after the join, and the page would flicker. */
  expect(denied: readonly PermissionName[]): void {
    this.permissions.settings = { ...OPEN_SETTINGS, denied: [...denied] };
    if (denied.includes('see_attendees')) this.activityTab = 'questions';
  }

  /** Throws a `PlenaryError` when joining fails. */
  async join(name: string, password: string | undefined, { secondDevice = false } = {}): Promise<void> {
    this.sound.isSecondDevice = secondDevice;
    this.#enteredName = name;
    this.close = undefined;
    this.devices.published = undefined;
    this.#firstFrameShown = false;
    await this.devices.publish();
    await this.meeting.join({ name, password, secret: this.encryption.secretForJoin(), secondDevice });
  }

  /** Cancels a join that waits for a busy server, for a host or for the start of the meeting. */
  cancelJoin(): void {
    if (this.waitsAgain) void this.meeting.leave();
    else this.meeting.dispose();
    this.waiting = undefined;
  }

  /** What the next page needs to continue after a reload. Undefined unless the user is in the call or on the way in. */
  get interrupted(): InterruptedCall | undefined {
    if (this.phase === 'idle' || this.phase === 'ended' || this.hasEndedIt) return undefined;
    const { self, selfId } = this.roster;
    return {
      name: self?.name ?? this.#enteredName,
      // The next page's preview describes the user's own participant, also on a second device.
      participant: this.isJoined || this.waitsAgain ? ((self && firstDeviceOf(self)) ?? selfId) : undefined,
      isSecondDevice: this.sound.isSecondDevice,
      devices: this.devices.media.state,
    };
  }

  get waitingFor(): WaitingFor | undefined {
    return this.waiting?.for;
  }

  /** Whether the user is a host and the meeting has not started yet. */
  get canStart(): boolean {
    return this.waitingFor === 'start' && this.meeting.joinedAsHost;
  }

  titleOf({ participant, source, name, self }: Tile): string {
    const member = this.roster.participants.get(participant);
    if (member === undefined) return name;
    const known = this.roster.unmarkedNameOf(member);
    if (source === 'screen') return self ? text.tiles.ownScreen : text.tiles.screen(known);
    return self ? text.tiles.self(known) : known;
  }

  togglePanel(name: string): void {
    this.openPanel = this.openPanel === name ? undefined : name;
  }

  openSettings(tab: SettingsTab): void {
    this.settingsTab = tab;
    this.openDialog = 'settings';
  }

  /** Throws an `ApiError`. */
  async endForEveryone(): Promise<void> {
    // Set this first, because the call can end before the response arrives.
    this.hasEndedIt = true;
    try {
      await this.meeting.hostControls.endMeeting({ keepScheduled: true });
    } catch (error) {
      this.hasEndedIt = false;
      throw error;
    }
  }

  /** Whether a tile has a video to play. The user's own screen doesn't count. */
  hasVideo({ participant, source, self }: Tile): boolean {
    const { camera, audioOnly } = this.devices.media;
    if (self) return source === 'camera' && camera !== undefined;
    const member = this.roster.participants.get(participant);
    const track = member?.tracks.find((one) => one.source === source);
    return track !== undefined && track.muted !== true && !(audioOnly && source === 'camera');
  }

  /** The slot that shows this video. */
  slotOf(participant: string, source: 'camera' | 'screen'): string | undefined {
    // The library is not reactive, so read `slots` to make the caller re-run when the slots change.
    void this.slots;
    return this.meeting.received.slotOf(participant, source);
  }

  /** Reports that a slot's frame was displayed. Returns true if this frame completes a switch to another source. */
  frameShown(key: string, rtpTimestamp: number | undefined): boolean {
    if (!this.#firstFrameShown) {
      this.#firstFrameShown = true;
      performance.mark('plenary:first-remote-frame');
    }
    return this.meeting.received.frameShown(key, rtpTimestamp);
  }

  dispose(): void {
    this.meeting.dispose();
    this.devices.screen.stop();
    this.view.stop();
    this.captions.stop();
  }

  #announce(tab: ActivityTab, title: string, body: string): void {
    if (this.openPanel === 'activities' || this.sound.isSecondDevice) return;
    this.activityTab = tab;
    this.notices.show({ key: tab, title, text: body, panel: 'activities', run: () => (this.activityTab = tab) });
  }

  #follow(): void {
    const { meeting } = this;
    meeting.on('phase', (phase) => {
      // Turn off failed devices on joining, since the pre-join page has already shown their errors.
      if (this.phase === 'joining' && phase === 'live') this.devices.media.turnOffFailed();
      this.phase = phase;
      this.waiting = meeting.waiting;
    });
    meeting.on('joined', () => {
      this.meetingName = meeting.title;
      this.waiting = undefined;
      this.unavailable = NONE_UNAVAILABLE;
    });
    meeting.on('media', ({ streams, slots }) => {
      this.streams = streams;
      this.slots = slots;
      this.#hidden.update(slots, streams);
    });
    meeting.on('problem', (problem) => (this.mediaError = problem && explainMediaProblem(problem)));
    meeting.on('ended', (close) => ([this.close, this.openMenu] = [close, undefined]));
    meeting.on('speakers', () => this.view.handleSpeakers(this.roster.speakers, this.roster.selfId));
    meeting.on('paused', ({ pictures }) => (this.unavailable = { ...this.unavailable, paused: pictures }));
    meeting.on('busy', ({ busy }) => (this.unavailable = { ...this.unavailable, isServerBusy: busy }));
    meeting.on('unsupported', ({ tracks }) => (this.unavailable = { ...this.unavailable, unsupported: tracks }));
    meeting.on('queue', (place) => (this.queue = place));
    meeting.on('waiting', () => {
      this.waiting = meeting.waiting;
      if (!this.waitsAgain) return;
      this.openDialog = this.openMenu = undefined;
      // The waiting room has no control for a shared screen, which would reappear with the admission.
      void this.devices.shareScreen(false);
    });
    this.meeting.on('mute_all', ({ source }) => {
      if (this.devices.turnOffPaused(source)) this.moderation.muteRequest = { source, muted: true };
    });
  }
}
