// `<plenary-meeting src="LINK">`: the web client's call in a frame.
import { leaveWithoutElement } from './departure';
import { saveState, takeState } from './kept-state';
import type { EmbedEvents, FrameMessage, ParentMessage } from './messages';
import { deviceProblem, originProblem, setupProblem, silentFrame, type Problem } from './problems';

export type EmbedEventMap = Omit<HTMLElementEventMap, keyof EmbedEvents> & {
  [Type in keyof EmbedEvents]: CustomEvent<EmbedEvents[Type]>;
};
type Listen<Options> = <Type extends keyof EmbedEventMap>(
  type: Type,
  listener: (event: EmbedEventMap[Type]) => void,
  options?: boolean | Options,
) => void;

const ALLOW =
  'camera; microphone; display-capture; autoplay; fullscreen; picture-in-picture; screen-wake-lock; ' +
  'speaker-selection; clipboard-write; web-share';
const STYLE = `
  :host { display: block; height: 600px }
  :host([hidden]), p:empty { display: none }
  div { display: flex; flex-direction: column; height: 100% }
  iframe { flex: 1; width: 100%; min-height: 0; border: 0 }
  p { margin: 0; padding: 1em; background: #fff4d6; color: #4a3500; overflow-wrap: anywhere }`;
/** How long the frame's scripts may take after its document has loaded. The message goes away if they do arrive. */
const SILENCE_MS = 15_000;

// Frameworks also import their pages' modules on the server.
const Base = 'HTMLElement' in globalThis ? HTMLElement : (Object as unknown as typeof HTMLElement);

export class PlenaryMeetingElement extends Base {
  /** @internal */
  static readonly observedAttributes = ['src'];
  declare addEventListener: Listen<AddEventListenerOptions> & HTMLElement['addEventListener'];
  declare removeEventListener: Listen<EventListenerOptions> & HTMLElement['removeEventListener'];

  readonly #notice = document.createElement('p');
  #frame: HTMLIFrameElement | undefined;
  /** Ends all that belongs to the current `src`. */
  #stop = new AbortController();
  /** What the frame needs to continue its call after a reload. */
  #state: unknown;
  /** The commands that the frame has not acknowledged. It may be loading. */
  readonly #pending: ParentMessage[] = [];

  constructor() {
    super();
    const [root, box] = [this.attachShadow({ mode: 'open' }), document.createElement('div')];
    // Unlike `<style>`, this works under a content security policy that forbids inline styles.
    const sheet = new CSSStyleSheet();
    sheet.replaceSync(STYLE);
    root.adoptedStyleSheets = [sheet];
    this.#notice.setAttribute('role', 'alert');
    root.appendChild(box).append(this.#notice);
  }

  /** The `url` of a join link. */
  get src(): string {
    return this.getAttribute('src') ?? '';
  }

  set src(link: string) {
    this.setAttribute('src', link);
  }

  /** Turns the user's microphone or camera off. Only the user can turn it on. */
  mute(device: 'microphone' | 'camera' = 'microphone'): void {
    this.#command({ plenary: 'mute', device });
  }

  /** Leaves the call, or stops waiting for it. */
  leave(): void {
    this.#command({ plenary: 'leave' });
  }

  /** @internal */
  connectedCallback(): void {
    // A property that was set before this module loaded hides the accessor.
    if (Object.hasOwn(this, 'src')) {
      this.setAttribute('src', this.src);
      Reflect.deleteProperty(this, 'src');
    }
    this.#restart();
  }

  /** @internal */
  disconnectedCallback(): void {
    // An element that was only moved continues its call.
    if (!this.isConnected) {
      if (this.#frame !== undefined && this.#state !== undefined) leaveWithoutElement(this.#frame.src, this.#state);
      this.#state = undefined;
    }
    this.#restart();
  }

  /** @internal */
  attributeChangedCallback(_: string, before: string | null, now: string | null): void {
    if (now !== before) this.#restart();
  }

  #restart(): void {
    this.#stop.abort();
    this.#frame?.remove();
    this.#notice.textContent = '';
    const { signal } = (this.#stop = new AbortController());
    // In a later task, so that the script that has imported this module can add its listeners first.
    setTimeout(() => {
      if (!signal.aborted && this.isConnected && this.src !== '') void this.#open(signal);
    });
  }

  async #open(signal: AbortSignal): Promise<void> {
    const invalid = setupProblem(this.src);
    if (invalid) return this.#report(invalid);
    const url = new URL(this.src);
    url.searchParams.set('parent', location.origin);
    this.#state ??= takeState(url.pathname);
    addEventListener('pagehide', () => saveState(url.pathname, this.#state), { signal });
    const frame = (this.#frame = document.createElement('iframe'));
    Object.assign(frame, { allow: ALLOW, title: this.title || 'Video meeting', src: url.href });
    this.#listen(frame, url.origin, signal);
    this.#notice.after(frame);

    const refusal = await originProblem(this.src);
    if (signal.aborted) return;
    if (refusal) frame.remove();
    const problem = refusal ?? deviceProblem(frame);
    if (problem) this.#report(problem);
  }

  #listen(frame: HTMLIFrameElement, origin: string, signal: AbortSignal): void {
    const silence = silentFrame(origin);
    let hasAnswered = false;
    const check = (): void => {
      if (!hasAnswered && frame.isConnected) this.#report(silence);
    };
    frame.addEventListener('load', () => setTimeout(check, SILENCE_MS), { once: true });
    const receive = (event: MessageEvent<FrameMessage | null>): void => {
      const message = event.data;
      if (event.source !== frame.contentWindow || event.origin !== origin || !message?.plenary) return;
      hasAnswered = true;
      if (this.#notice.textContent === silence.message) this.#notice.textContent = '';
      if (message.plenary === 'hello') this.#send({ plenary: 'welcome', state: this.#state });
      if (message.plenary === 'ready') for (const command of this.#pending) this.#send(command);
      if (message.plenary === 'ack') this.#pending.shift();
      if (message.plenary === 'keep') this.#state = message.state;
      if (message.plenary === 'event') this.dispatchEvent(new CustomEvent(message.type, { detail: message.detail }));
    };
    addEventListener('message', receive, { signal });
  }

  #command(command: ParentMessage): void {
    this.#pending.push(command);
    this.#send(command);
  }

  #send(message: ParentMessage): void {
    this.#frame?.contentWindow?.postMessage(message, new URL(this.#frame.src).origin);
  }

  #report(problem: Problem): void {
    this.#notice.textContent = problem.message;
    this.dispatchEvent(new CustomEvent('error', { detail: problem }));
  }
}
