// The meeting's recordings, and the participants' consent.
import { Emitter } from '../../events';
import type { Meeting } from '../../meeting';
import type { ConsentList, ConsentName, RecordingInfo, RecordingList } from '../../protocol/messages';
import { readRecordingNotice, type RecordingNotice } from '../../rest/api';
import type { ExternalProcessing } from '../../rest/generated';
import { canModerate } from '../moderation/hosts';

export interface RecordingEvents {
  /** A recording or someone's consent has changed. */
  changed: Recordings;
  /** A host asks us again whether we agree to be recorded. */
  asked: Recordings;
}

/** The topic of the messages with which hosts repeat the consent request. */
const ASK = 'recording-consent';

const NONE: RecordingList = { recordings: [] };
const NOBODY: ConsentList = { agreed: [], declined: [] };

/** Keeps the recordings of a meeting up to date. Create it before joining. Methods throw an `ApiError`. */
export class Recordings extends Emitter<RecordingEvents> {
  #info = NONE;
  #consents = NOBODY;
  /** The node that we joined has not sent its recordings yet. */
  #isOutdated = false;

  constructor(private readonly meeting: Meeting) {
    super();
    meeting.on('joined', () => (this.#isOutdated = true));
    meeting.on('recordings', (info) => {
      this.#isOutdated = false;
      this.#info = info;
      this.emit('changed', this);
    });
    // The node sends its recordings before `settings`, and omits the message if there are none.
    meeting.on('settings', () => {
      if (!this.#isOutdated) return;
      [this.#isOutdated, this.#info, this.#consents] = [false, NONE, NOBODY];
      this.emit('changed', this);
    });
    meeting.on('consents', (consents) => {
      this.#consents = consents;
      this.emit('changed', this);
    });
    // Recordings are per room, so a room change alters the list.
    meeting.on('room', () => this.emit('changed', this));
    meeting.on('data', ({ topic, participant }) => {
      if (topic === ASK && canModerate(meeting.everyone.get(participant))) this.emit('asked', this);
    });
  }

  /** The recordings relevant to us, oldest first. */
  get list(): readonly RecordingInfo[] {
    return this.#info.recordings;
  }

  /** The active or paused recording of our room. */
  get current(): RecordingInfo | undefined {
    const room = this.meeting.me?.breakout_room;
    return this.list.find((one) => one.room === room && (one.status === 'active' || one.status === 'paused'));
  }

  /** Whether to ask the user for consent. They are not recorded until they agree through `answer`. */
  get consentNeeded(): boolean {
    return this.#info.consent_needed === true;
  }

  /** The user's consent. */
  get consent(): RecordingList['consent'] {
    return this.#info.consent;
  }

  /**
   * The participants who agreed and who declined; for hosts only. Large meetings get a partial list: see
   * `allConsents`.
   */
  get consents(): ConsentList {
    return this.#consents;
  }

  /** Loads every participant's consent; for hosts only. */
  async allConsents(): Promise<ConsentList> {
    const { consents } = await this.meeting.rest('GET', 'recordings/consents');
    const those = (answer: ConsentName): string[] =>
      consents.filter(({ consent }) => consent === answer).map(({ participant_id: id }) => id);
    return { agreed: those('agreed'), declined: those('declined') };
  }

  /**
   * Asks one participant, or everyone in our room, for consent again; for hosts. Participants who agreed are not
   * asked.
   */
  async ask(participant?: string): Promise<void> {
    await this.meeting.request({ type: 'data', topic: ASK, ...(participant !== undefined && { to: participant }) });
  }

  /** What to tell the user when asking for consent. Before joining, use `Api.recordingNotice`. */
  async notice(): Promise<RecordingNotice> {
    return readRecordingNotice(await this.meeting.rest('GET', 'recordings/notice'));
  }

  /**
   * Agrees to be recorded, or declines. This can be changed at any time. Pass the notice's `externalProcessing` only if
   * the user was told about it. Without it, nothing that they say is sent to other servers.
   */
  async answer(agrees: boolean, externalProcessing?: ExternalProcessing): Promise<void> {
    const processing = agrees && externalProcessing !== undefined && { external_processing: externalProcessing };
    await this.meeting.rest('POST', 'recordings/consent', { consent: agrees, ...processing });
  }

  /** Erases our media and captions from the recordings. The recordings can't be played until erasure is complete. */
  async erase(): Promise<void> {
    await this.meeting.rest(
      'DELETE',
      `participants/${encodeURIComponent(this.meeting.participantId ?? '')}/recordings`,
    );
  }

  /** Records our room. This and the following methods are for hosts only. */
  async start(): Promise<void> {
    await this.meeting.rest('POST', 'recordings/start', { room_id: this.meeting.me?.breakout_room ?? null });
  }

  /** Pauses a recording, or all of them. */
  async pause(recording?: string): Promise<void> {
    await this.#change('pause', recording);
  }

  async resume(recording?: string): Promise<void> {
    await this.#change('resume', recording);
  }

  async stop(recording?: string): Promise<void> {
    await this.#change('stop', recording);
  }

  async #change(how: string, recording: string | undefined): Promise<void> {
    await this.meeting.rest('POST', `recordings/${how}`, recording === undefined ? {} : { recording_id: recording });
  }
}
