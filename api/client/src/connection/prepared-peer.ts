// A media connection that is made ahead of a join or a move. Nothing is sent over it until then.
import type { Reception } from '../media/reception';
import type { IceServer } from '../protocol/messages';
import type { SignalingClient } from '../protocol/signal';
import { Peer, type FrameEncryption, type PeerEvents } from './peer';

export class PreparedPeer {
  readonly peer: Peer;
  /** Settles when the node has answered the offer. */
  readonly answered: Promise<void>;
  /** Resolves with true when media is connected, and with false when the connection is unusable. */
  readonly settled: Promise<boolean>;
  /** Whether media has ever connected, which shows that the network allows it. */
  wasConnected = false;

  /**
   * `sends` is false for viewers. `onLost` is called, possibly more than once, when the connection becomes unusable.
   */
  constructor(
    signaling: SignalingClient,
    readonly reception: Reception,
    iceServers: IceServer[],
    sends: boolean,
    encryption: FrameEncryption | undefined,
    onLost?: () => void,
  ) {
    let settle: (isConnected: boolean) => void;
    this.settled = new Promise((resolve) => (settle = resolve));
    const lost = (): void => {
      settle(false);
      onLost?.();
    };
    const events: PeerEvents = {
      candidate: (candidate) => void signaling.request({ type: 'candidate', candidate }).catch(() => undefined),
      slot: (mid, kind, stream) => reception.add({ mid, kind, stream }),
      sourceChange: (_mid, _csrc, _rtpTimestamp, admit) => admit(),
      connection: (state) => {
        if (state === 'failed') lost();
        if (state !== 'connected') return;
        this.wasConnected = true;
        settle(true);
      },
      turnError: () => undefined,
    };
    this.peer = new Peer(iceServers, sends ? {} : undefined, events, encryption);
    reception.pc = this.peer.pc;
    this.answered = this.#negotiate(signaling);
    this.answered.catch(lost);
  }

  get isConnected(): boolean {
    return this.reception.isConnected();
  }

  close(): void {
    this.peer.close();
  }

  async #negotiate(signaling: SignalingClient): Promise<void> {
    const { sdp } = await signaling.request({ type: 'offer', ...(await this.peer.createOffer()) });
    await this.peer.acceptAnswer(sdp);
  }
}
