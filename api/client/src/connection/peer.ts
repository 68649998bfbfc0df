// The RTCPeerConnection of a session.
//
// Except for viewers, it has four sending m-lines (microphone, camera, screen, screen audio). They exist from the
// start and get their tracks by `replaceTrack`. A screen can get a second one (`alternative.ts`). The connection also
// has a pool of receive slots, which only grows.
import { frameGates, type GateListener } from '../media/frame-gates';
import type { SlotKind } from '../media/slots';
import type { IceServer, Offer, OfferedTrack, PoolSize, SourceName } from '../protocol/messages';
import { addFrame } from './bridge';
import type { LayerRequest } from './encodings';
import { hasExpired, type TurnError } from './ice-errors';
import { Playout, type PlayoutStats } from './playout';
import { Sender } from './sender';
import { withMusic, withStereo, type StereoParameter } from './stereo';

export type LocalTracks = Partial<Record<SourceName, MediaStreamTrack | undefined>>;

export interface PeerEvents {
  candidate(candidate: string): void;
  /** A slot's track has arrived. */
  slot(mid: string, kind: SlotKind, stream: MediaStream): void;
  /** A video slot holds back the frames of a new CSRC, starting at `rtpTimestamp`, until `admit` is called. */
  sourceChange(mid: string, csrc: number, rtpTimestamp: number, admit: () => void): void;
  connection(state: RTCPeerConnectionState): void;
  turnError(error: TurnError): void;
}

/** Encrypts the frames of a connection end to end. */
export interface FrameEncryption {
  /**
   * Installs the transform on a new transceiver, and limits its codecs. A video slot also gets its gate this way.
   * Returns a function to call when the connection is closed.
   */
  install(transceiver: RTCRtpTransceiver, sourceChange?: GateListener['sourceChange']): () => void;
}

/** The slots in the first offer, which is created before the server has sent its pool size. */
export const INITIAL_POOL: PoolSize = { audio: 3, video: 4 };

/**
 * Without frame gates, or without the timestamps of decoded frames, the page needs this time to cover the previous
 * video when a slot switches.
 */
const SWITCH_DELAY_MS = 70;

interface Slot {
  kind: SlotKind;
  transceiver: RTCRtpTransceiver;
}

export class Peer {
  readonly pc: RTCPeerConnection;
  readonly senders = new Map<SourceName | 'alternative', Sender>();
  readonly #slots: Slot[] = [];
  readonly #uninstallTransforms: (() => void)[] = [];
  readonly #playout: Playout;
  readonly #frame: HTMLIFrameElement | undefined;
  #negotiatedMusic = false;

  constructor(
    private iceServers: IceServer[],
    /** Undefined for a receive-only connection. */
    tracks: LocalTracks | undefined,
    private events: PeerEvents,
    readonly encryption?: FrameEncryption,
    isBridge?: boolean,
  ) {
    const knowsFrames = 'VideoFrame' in globalThis && 'metadata' in VideoFrame.prototype;
    this.#playout = new Playout(knowsFrames && (encryption !== undefined || frameGates.isReady) ? 0 : SWITCH_DELAY_MS);
    if (isBridge) this.#frame = addFrame();
    // A sandboxed page has no access to its frames.
    this.pc = new (this.#frame?.contentDocument?.defaultView ?? globalThis).RTCPeerConnection(this.#configuration());
    this.pc.onicecandidate = ({ candidate }) => this.events.candidate(candidate?.candidate ?? '');
    const stateChanged = (): void => this.events.connection(connectionState(this.pc));
    if ('connectionState' in this.pc) this.pc.onconnectionstatechange = stateChanged;
    else (this.pc as RTCPeerConnection).oniceconnectionstatechange = stateChanged;
    this.pc.onicecandidateerror = ({ url, errorCode }) => {
      this.events.turnError({
        url: url ?? '',
        code: errorCode,
        expired: this.iceServers.some((server) => hasExpired(server, Date.now())),
      });
    };
    this.pc.ontrack = (event) => this.#trackAdded(event);
    if (tracks !== undefined) this.#addSenders(tracks);
    this.growPool(INITIAL_POOL);
  }

  /** Replaces the event handlers. */
  handOver(events: PeerEvents): void {
    this.events = events;
  }

  /** Grows the slot pool to `size`. Returns true if slots were added, which requires another offer. */
  growPool(size: PoolSize): boolean {
    const added = this.#addSlots('audio', size.audio) + this.#addSlots('video', size.video);
    return added > 0;
  }

  async createOffer(): Promise<Offer> {
    const { sdp: created = '' } = await this.pc.createOffer();
    await this.pc.setLocalDescription({ type: 'offer', sdp: withStereo(created, this.#stereoParameters()) });
    const sdp = this.pc.localDescription?.sdp;
    if (sdp === undefined) throw new Error('the browser created no session description');
    const tracks: OfferedTrack[] = [...this.senders.values()]
      .filter(({ isOffered }) => isOffered)
      .map(({ source, transceiver }) => ({ mid: midOf(transceiver.mid), source }));
    const slots = this.#slots.map(({ transceiver }) => midOf(transceiver.mid));
    return { sdp, tracks, slots, alternatives: true, bundled_audio: true };
  }

  /** Uses these servers and credentials from the next ICE restart on. */
  setIceServers(iceServers: IceServer[]): void {
    this.iceServers = iceServers;
    this.pc.setConfiguration(this.#configuration());
  }

  /** The next offer restarts ICE. */
  restartIce(): void {
    this.pc.restartIce();
  }

  async acceptAnswer(sdp: string): Promise<void> {
    const isMusic = this.senders.get('microphone')?.isMusic === true;
    await this.pc.setRemoteDescription({ type: 'answer', sdp: isMusic ? withMusic(sdp) : sdp });
    this.#negotiatedMusic = isMusic;
  }

  /** Whether the microphone has changed between speech and music. The encoder follows only at the next answer. */
  get needsOffer(): boolean {
    return this.#negotiatedMusic !== (this.senders.get('microphone')?.isMusic === true);
  }

  /** Withdraws an offer that the server rejected. */
  async rollBack(): Promise<void> {
    if (this.pc.signalingState === 'have-local-offer') await this.pc.setLocalDescription({ type: 'rollback' });
  }

  async replaceTrack(source: SourceName, track: MediaStreamTrack | undefined): Promise<void> {
    await Promise.all(this.#sendersOf(source).map((sender) => sender.replaceTrack(track)));
  }

  /** The local source that an m-line carries. */
  sourceOf(mid: string): SourceName | undefined {
    return [...this.senders.values()].find(({ transceiver }) => transceiver.mid === mid)?.source;
  }

  /** Sends only the layers of a source that subscribers need. */
  requestLayers(source: SourceName, request: LayerRequest): void {
    for (const sender of this.#sendersOf(source)) sender.requestLayers(request);
  }

  /** Scales cameras and screens down, so that their shorter side has at most this many pixels. */
  limitHeight(maxHeight: number): void {
    for (const sender of this.senders.values()) sender.limitHeight(maxHeight);
  }

  /**
   * Reads the statistics, and adjusts the jitter buffers to them. Returns a counter that grows whenever anything
   * arrives: media, RTCP, or responses to connectivity checks.
   */
  async sample(): Promise<number> {
    const stats = [...(await this.pc.getStats()).values()] as (PlayoutStats & Record<string, unknown>)[];
    this.#playout.update(stats);
    const counters = ['bytesReceived', 'packetsReceived', 'responsesReceived', 'lastPacketReceivedTimestamp'];
    let sum = 0;
    for (const entry of stats) {
      if (entry.type !== 'candidate-pair' && entry.type !== 'transport') continue;
      for (const counter of counters) sum += Number(entry[counter] ?? 0);
    }
    return sum;
  }

  close(): void {
    this.pc.onicecandidate = null;
    this.pc.onconnectionstatechange = null;
    this.pc.oniceconnectionstatechange = null;
    this.pc.onicecandidateerror = null;
    this.pc.ontrack = null;
    this.pc.close();
    for (const sender of this.senders.values()) sender.close();
    for (const uninstall of this.#uninstallTransforms.splice(0)) uninstall();
    this.#frame?.remove();
  }

  #sendersOf(source: SourceName): Sender[] {
    return [...this.senders.values()].filter((sender) => sender.source === source);
  }

  #configuration(): RTCConfiguration {
    return { iceServers: this.iceServers, bundlePolicy: 'max-bundle' };
  }

  #addSenders(tracks: LocalTracks): void {
    const userMedia = new MediaStream();
    const screenShare = new MediaStream();
    const add = (source: SourceName, stream: MediaStream): void => {
      const sender = new Sender(this.pc, source, tracks[source], stream);
      this.senders.set(source, sender);
      // Nothing can be sent before the first offer, and there is no offer if this throws.
      if (this.encryption !== undefined) this.#uninstallTransforms.push(this.encryption.install(sender.transceiver));
    };
    add('microphone', userMedia);
    add('camera', userMedia);
    add('screen', screenShare);
    add('screen_audio', screenShare);
  }

  /**
   * Screen audio is sent in stereo, the microphone in mono, and slots accept both. M-lines are in the order of the
   * transceivers.
   */
  #stereoParameters(): (StereoParameter | undefined)[] {
    const audio = this.pc.getTransceivers().filter(({ receiver }) => receiver.track.kind === 'audio');
    return audio.map((transceiver) => {
      if (transceiver === this.senders.get('screen_audio')?.transceiver) return 'sprop-stereo=1';
      return transceiver === this.senders.get('microphone')?.transceiver ? undefined : 'stereo=1';
    });
  }

  /** Returns how many slots were added. */
  #addSlots(kind: SlotKind, size: number): number {
    const missing = size - this.#slots.filter((slot) => slot.kind === kind).length;
    for (let index = 0; index < missing; index++) {
      const transceiver = this.pc.addTransceiver(kind, { direction: 'recvonly' });
      this.#playout.add(kind, transceiver);
      this.#installTransform(kind, transceiver);
      this.#slots.push({ kind, transceiver });
    }
    return Math.max(0, missing);
  }

  #installTransform(kind: SlotKind, transceiver: RTCRtpTransceiver): void {
    const listener: GateListener = {
      sourceChange: (csrc, rtpTimestamp, admit) =>
        this.events.sourceChange(midOf(transceiver.mid), csrc, rtpTimestamp, admit),
      failed: () => this.events.connection('failed'),
    };
    if (this.encryption !== undefined)
      this.#uninstallTransforms.push(this.encryption.install(transceiver, listener.sourceChange));
    else if (kind === 'video') this.#uninstallTransforms.push(frameGates.install(transceiver.receiver, listener));
  }

  #trackAdded({ transceiver, track }: RTCTrackEvent): void {
    const slot = this.#slots.find((one) => one.transceiver === transceiver);
    if (slot === undefined || transceiver.mid === null) return;
    // Browsers synchronise tracks by the stream ids in the answer, regardless of which elements play them. So each
    // element can get a stream with only its own track, and audio continues when the video element is removed.
    this.events.slot(transceiver.mid, slot.kind, new MediaStream([track]));
  }
}

/** Returns the connection state. Firefox before 113 lacks it, so there it is derived from the ICE state. */
function connectionState(pc: RTCPeerConnection): RTCPeerConnectionState {
  const { connectionState: state } = pc as Partial<RTCPeerConnection>;
  if (state !== undefined) return state;
  if (pc.iceConnectionState === 'checking') return 'connecting';
  return pc.iceConnectionState === 'completed' ? 'connected' : pc.iceConnectionState;
}

/** Every transceiver has a mid once `setLocalDescription` is done. */
function midOf(mid: string | null): string {
  if (mid === null) throw new Error('an m-line has no mid after the offer was made');
  return mid;
}
