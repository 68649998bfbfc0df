// A PeerConnection without a network, for tests: it is connected as soon as its offer is answered.

class FakeTransceiver {
  mid: string | null = null;
  readonly direction: RTCRtpTransceiverDirection | undefined;
  readonly setCodecPreferences = (): void => undefined;
  readonly receiver: {
    track: { kind: string };
    getSynchronizationSources: () => object[];
    getStats: () => Promise<Map<string, object>>;
  };
  readonly sender: {
    track: unknown;
    getParameters: () => { encodings: RTCRtpEncodingParameters[] };
    setParameters: () => Promise<void>;
    replaceTrack: (track: unknown) => Promise<void>;
  };

  constructor(track: { kind: string } | string, init: RTCRtpTransceiverInit | undefined) {
    const kind = typeof track === 'string' ? track : track.kind;
    this.direction = init?.direction;
    this.receiver = {
      track: { kind },
      getSynchronizationSources: () => [],
      getStats: () => Promise.resolve(new Map()),
    };
    this.sender = {
      track: typeof track === 'string' ? null : track,
      getParameters: () => ({ encodings: init?.sendEncodings ?? [] }),
      setParameters: () => Promise.resolve(),
      replaceTrack: (next) => {
        this.sender.track = next;
        return Promise.resolve();
      },
    };
  }
}

export class FakePeerConnection {
  static all: FakePeerConnection[] = [];

  connectionState: RTCPeerConnectionState = 'new';
  localDescription: { sdp: string } | undefined;
  onconnectionstatechange: (() => void) | null = null;
  ontrack: ((event: object) => void) | null = null;
  readonly transceivers: FakeTransceiver[] = [];
  /** The URLs of the ICE servers of each offer. */
  readonly offeredWith: string[] = [];

  constructor(private configuration: RTCConfiguration = {}) {
    FakePeerConnection.all.push(this);
  }

  /** The tracks that are sent. */
  get sent(): unknown[] {
    return this.transceivers.map(({ sender }) => sender.track).filter((track) => track !== null);
  }

  addTransceiver(track: { kind: string } | string, init?: RTCRtpTransceiverInit): FakeTransceiver {
    const transceiver = new FakeTransceiver(track, init);
    this.transceivers.push(transceiver);
    return transceiver;
  }

  getTransceivers(): FakeTransceiver[] {
    return this.transceivers;
  }

  createOffer(): Promise<{ sdp: string }> {
    return Promise.resolve({ sdp: 'v=0' });
  }

  setLocalDescription(description: { sdp: string }): Promise<void> {
    this.localDescription = description;
    this.offeredWith.push((this.configuration.iceServers ?? []).flatMap(({ urls }) => urls).join());
    for (const [index, transceiver] of this.transceivers.entries()) transceiver.mid = String(index);
    return Promise.resolve();
  }

  setRemoteDescription(): Promise<void> {
    this.change('connected');
    return Promise.resolve();
  }

  setConfiguration(configuration: RTCConfiguration): void {
    this.configuration = configuration;
  }

  getStats(): Promise<Map<string, object>> {
    return Promise.resolve(new Map());
  }

  restartIce(): void {
    // There is no network path.
  }

  close(): void {
    this.connectionState = 'closed';
  }

  /** Simulates a change of the connection state. */
  change(state: RTCPeerConnectionState): void {
    if (this.connectionState === state || this.connectionState === 'closed') return;
    this.connectionState = state;
    this.onconnectionstatechange?.();
  }
}
