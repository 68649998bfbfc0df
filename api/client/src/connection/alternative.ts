// A second m-line that sends the shared screen in AV1. The node asks for each of the two only while somebody needs it.
//
// It is offered only where AV1 was measured to be better: for text, from Chromium, while the encoder keeps up
// (`node/media/adr/0018-alternative-codecs.md`).
import { isText, type LayerRequest } from './encodings';
import type { Peer } from './peer';
import { Sender } from './sender';

/** Calls `change` between two offers, and makes another one if it returns true. */
type Renegotiate = (change: (peer: Peer) => boolean) => Promise<void>;

const CHECK_INTERVAL_MS = 1000;
/** An encoder that is busy for more than this share of the time has no reserve for scrolling or a camera. */
const MAX_BUSY_SHARE = 0.5;
/** A keyframe or a short load must not end AV1, so it takes this many checks in a row. */
const OVERLOADED_CHECKS = 5;
/** Disables the encoding. */
const NOTHING: LayerRequest = { rids: ['none'], bitrates: [] };

/** The fields that are read from an `outbound-rtp` entry of `getStats`. */
interface EncoderStats {
  type: string;
  timestamp: number;
  /** In seconds. */
  totalEncodeTime?: number;
  qualityLimitationReason?: string;
}

/** Adds the alternative to a session's connection, if this browser has a good encoder. */
export async function addAlternative(renegotiate: Renegotiate): Promise<void> {
  // Only Chromium has this property. Firefox's encoder saves no bytes, and takes three times as long as with VP8.
  if (!('userAgentData' in (globalThis.navigator ?? {}))) return;
  const all = RTCRtpSender.getCapabilities('video')?.codecs ?? [];
  const [av1, rtx] = ['video/AV1', 'video/rtx'].map((name) => all.find(({ mimeType }) => mimeType === name));
  if (av1 === undefined || rtx === undefined) return;
  await renegotiate((peer) => {
    const screen = peer.senders.get('screen');
    // This m-line has no encryption, so a node's word is not enough.
    if (screen === undefined || peer.encryption !== undefined) return false;
    const sender = new AlternativeSender(peer.pc, screen, renegotiate);
    sender.transceiver.setCodecPreferences([av1, rtx]);
    peer.senders.set('alternative', sender);
    return sender.isOffered;
  });
}

class AlternativeSender extends Sender {
  readonly #timer = setInterval(() => void this.#check().catch(() => undefined), CHECK_INTERVAL_MS);
  #stats: EncoderStats | undefined;
  #overloadedChecks = 0;
  /** The track with which the encoder did not keep up. The next share gets another try. */
  #tooCostly: MediaStreamTrack | undefined;

  constructor(
    pc: RTCPeerConnection,
    private readonly screen: Sender,
    private readonly renegotiate: Renegotiate,
  ) {
    super(pc, 'screen', screen.track, new MediaStream());
    this.isOffered = this.#isUseful();
    this.limitHeight(screen.maxHeight);
    this.requestLayers(NOTHING);
  }

  /** A request for a single stream is meant for the other m-line. */
  override requestLayers(request: LayerRequest): void {
    super.requestLayers(request.rids.length > 0 ? request : NOTHING);
  }

  override close(): void {
    super.close();
    clearInterval(this.#timer);
  }

  #isUseful(): boolean {
    return this.track !== undefined && this.track !== this.#tooCostly && isText(this.track.contentHint);
  }

  async #check(): Promise<void> {
    // Between two shares, the offer stays as it is.
    if (this.track === undefined) return;
    if (this.isOffered) await this.#measure();
    await this.renegotiate(() => {
      if (this.track === undefined || this.isOffered === this.#isUseful()) return false;
      this.isOffered = !this.isOffered;
      // The node drops the alternative at once, but asks for layers only while packets arrive.
      if (!this.isOffered) for (const one of [this.screen, this]) one.requestLayers({ rids: [], bitrates: [] });
      return true;
    });
  }

  async #measure(): Promise<void> {
    const entries = [...(await this.transceiver.sender.getStats()).values()] as EncoderStats[];
    const [before, now] = [this.#stats, entries.find(({ type }) => type === 'outbound-rtp')];
    this.#stats = now;
    this.#overloadedChecks = before && now && isOverloaded(before, now) ? this.#overloadedChecks + 1 : 0;
    if (this.#overloadedChecks < OVERLOADED_CHECKS) return;
    this.#overloadedChecks = 0;
    this.#tooCostly = this.track;
  }
}

function isOverloaded(before: EncoderStats, now: EncoderStats): boolean {
  const busyMs = ((now.totalEncodeTime ?? 0) - (before.totalEncodeTime ?? 0)) * 1000;
  // An encoder that is off keeps its last reason.
  const isLimited = busyMs > 0 && now.qualityLimitationReason === 'cpu';
  return isLimited || busyMs > MAX_BUSY_SHARE * (now.timestamp - before.timestamp);
}
