// The m-line that sends one source. Its encodings follow the track's content and the subscribers' needs.
import { LatestQueue } from '../protocol/latest-queue';
import type { SourceName } from '../protocol/messages';
import {
  addSender,
  applyLayerRequest,
  DEFAULT_CONTENT,
  initialEncodings,
  layersOf,
  requestDependencyDescriptor,
  screenDegradation,
  type Content,
  type LayerRequest,
} from './encodings';

/** The polling interval for a track's size and `contentHint`, which change without an event. */
const CONTENT_INTERVAL_MS = 1000;

export class Sender {
  readonly transceiver: RTCRtpTransceiver;
  /** Whether offers name the m-line as a track. */
  isOffered = true;
  maxHeight = DEFAULT_CONTENT.maxHeight;
  /** Queues parameter changes, because an `RTCRtpSender` accepts only one at a time. */
  readonly #updates = new LatestQueue<void>(() => this.#update());
  readonly #timer: ReturnType<typeof setInterval> | undefined;
  /** The server's latest layer request, if any. */
  #request: LayerRequest | undefined;
  /** The content for which the encodings were chosen. */
  #content = DEFAULT_CONTENT;
  #hasFailed = false;

  constructor(
    pc: RTCPeerConnection,
    readonly source: SourceName,
    public track: MediaStreamTrack | undefined,
    stream: MediaStream,
  ) {
    this.#content = this.#currentContent();
    const kind = source === 'camera' || source === 'screen' ? 'video' : 'audio';
    this.transceiver = addSender(pc, track ?? kind, stream, initialEncodings(source, this.#content));
    requestDependencyDescriptor(this.transceiver);
    if (source !== 'screen_audio') this.#timer = setInterval(() => this.#followContent(), CONTENT_INTERVAL_MS);
  }

  async replaceTrack(track: MediaStreamTrack | undefined): Promise<void> {
    this.track = track;
    this.#followContent();
    await this.transceiver.sender.replaceTrack(track ?? null);
  }

  /** Sends only the layers that subscribers need. */
  requestLayers(request: LayerRequest): void {
    this.#request = request;
    this.#updates.push();
  }

  /** Scales video down, so that its shorter side has at most this many pixels. */
  limitHeight(maxHeight: number): void {
    this.maxHeight = maxHeight;
    this.#followContent();
  }

  /** Whether the track, or the last one, is marked as music. */
  get isMusic(): boolean {
    return this.#currentContent().hint === 'music';
  }

  close(): void {
    clearInterval(this.#timer);
  }

  /** The track's content, or its last one while it is off or its size is unknown. */
  #currentContent(): Content {
    const { track } = this;
    if (track === undefined) return this.#content;
    const hint = track.contentHint;
    if (this.source !== 'camera' && this.source !== 'screen') return { ...this.#content, hint };
    const { width = 0, height = 0 } = track.getSettings();
    return { ...this.#content, ...(width * height > 0 && { width, height }), hint, maxHeight: this.maxHeight };
  }

  #followContent(): void {
    // Compare the results, since most changes, such as a limit that the track is below, change no encoding.
    const [now, before] = [this.#currentContent(), this.#content].map((content) =>
      JSON.stringify([layersOf(this.source, content, Infinity), screenDegradation(content)]),
    );
    if (now !== before || this.#hasFailed) this.#updates.push();
  }

  async #update(): Promise<void> {
    const { sender } = this.transceiver;
    const content = this.#currentContent();
    try {
      const parameters = sender.getParameters();
      applyLayerRequest(
        parameters.encodings,
        layersOf(this.source, content, parameters.encodings.length),
        this.#request,
        this.transceiver.mid,
      );
      if (this.source === 'screen') parameters.degradationPreference = screenDegradation(content);
      await sender.setParameters(parameters);
      this.#content = content;
      this.#hasFailed = false;
    } catch {
      // The connection was closed or renegotiated in the meantime. The node does not repeat its request, so the next check does.
      this.#hasFailed = true;
    }
  }
}
