// The end-to-end encryption of a meeting. It loads the cryptography when it is first needed.
import type { CallEncryption } from '../../connection/interface';
import { PlenaryError } from '../../errors';
import type { Meeting } from '../../meeting';
import type { DecryptedText, StoredText } from './chat-cipher';
import type * as Cryptography from './encrypted-call';
import type { PeerEncryption } from './key-exchange';
import type { MeetingKeys } from './meeting-keys';
import { canEncrypt, hasWebCrypto, type MeetingSecret } from './secret';

export interface Encryption {
  /**
   * The verification code: 8 groups of 5 digits, or empty outside a call. Everyone in a room sees the same code, unless
   * someone stands between them. It changes whenever someone enters, leaves or reloads.
   */
  readonly code: string;
  /** The other participants in our room, by id. */
  readonly peers: ReadonlyMap<string, PeerEncryption>;
  /** Encrypts the text of a chat message from us. `Chat` does this automatically. Throws a `PlenaryError`. */
  encryptText(text: string, to?: string): Promise<string>;
  /** Decrypts a chat message as the server delivers it. This works without joining. Throws a `PlenaryError`. */
  decryptText(message: StoredText): Promise<DecryptedText>;
}

export interface EncryptionEvents {
  changed(encryption: Encryption): void;
  /** The call can't be encrypted any more, and must end. */
  failed(error: PlenaryError): void;
}

interface Loaded {
  cryptography: typeof Cryptography;
  keys: MeetingKeys;
}

export class MeetingEncryption implements Encryption {
  code = '';
  peers: ReadonlyMap<string, PeerEncryption> = new Map();
  // A private field keeps the secret out of logs and JSON.
  readonly #secret: MeetingSecret;
  #loaded: Promise<Loaded> | undefined;
  #call: Cryptography.EncryptedCall | undefined;
  /** Identifies the latest call. */
  #turn = 0;

  constructor(
    private readonly meeting: Meeting,
    secret: MeetingSecret,
    private readonly events: EncryptionEvents,
  ) {
    this.#secret = secret;
  }

  /** The running call. Throws if there is none, so that no connection is ever created without its transforms. */
  get call(): CallEncryption {
    if (this.#call === undefined) throw new PlenaryError('NOT_JOINED', 'join the meeting first');
    return this.#call;
  }

  /** Gets ready for a call. Resolves with false if `stop` was called meanwhile. Throws a `PlenaryError`. */
  async start(media: boolean): Promise<boolean> {
    this.stop();
    const turn = this.#turn;
    const isCurrent = (): boolean => turn === this.#turn;
    try {
      if (media && !canEncrypt()) throw unsupported();
      const { cryptography, keys } = await this.#load();
      const call = await cryptography.EncryptedCall.start(this.meeting, keys, media, {
        changed: (code, peers) => {
          if (isCurrent()) this.#set(code, peers);
        },
        failed: () => {
          if (isCurrent()) this.events.failed(failure('encryption has failed, so all media was stopped'));
        },
      });
      if (isCurrent()) this.#call = call;
      else call.close();
    } catch (error) {
      if (isCurrent()) throw error instanceof PlenaryError ? error : failure('encryption could not be started');
    }
    return isCurrent();
  }

  /** Ends the call, and discards its keys. */
  stop(): void {
    this.#turn++;
    this.#call?.close();
    this.#call = undefined;
    if (this.code !== '') this.#set('', new Map());
  }

  async encryptText(message: string, to?: string): Promise<string> {
    const { cryptography, keys } = await this.#load();
    const { participantId } = this.meeting;
    if (participantId === undefined) throw new PlenaryError('NOT_JOINED', 'join the meeting first');
    return cryptography.encryptText(keys, { message, participant_id: participantId, to });
  }

  async decryptText(message: StoredText): Promise<DecryptedText> {
    const { cryptography, keys } = await this.#load();
    return cryptography.decryptText(keys, message);
  }

  #set(code: string, peers: ReadonlyMap<string, PeerEncryption>): void {
    [this.code, this.peers] = [code, peers];
    this.events.changed(this);
  }

  async #load(): Promise<Loaded> {
    if (!hasWebCrypto()) throw unsupported();
    this.#loaded ??= load(this.#secret, this.meeting.id);
    return this.#loaded.catch((error: unknown) => {
      this.#loaded = undefined;
      throw error instanceof PlenaryError ? error : failure('the code for encryption could not be loaded');
    });
  }
}

async function load(secret: MeetingSecret, meeting: string): Promise<Loaded> {
  // Vite reports the errors of an `import().then()` callback to `window`, which Node.js lacks, so this uses `await`.
  const cryptography = await import('./encrypted-call');
  return { cryptography, keys: await cryptography.deriveMeetingKeys(secret, meeting) };
}

function unsupported(): PlenaryError {
  return new PlenaryError(
    'E2EE_UNSUPPORTED',
    'end-to-end encryption needs RTCRtpScriptTransform, setCodecPreferences and WebCrypto: use a current browser and HTTPS',
  );
}

function failure(cause: string): PlenaryError {
  return new PlenaryError('E2EE_FAILED', `${cause}: join again, or reload the page`);
}
