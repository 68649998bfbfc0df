// `embed.js`, or `@plenary/client/embed`: importing it defines `<plenary-meeting>`. It shares no code with the library.
import { PlenaryMeetingElement } from './features/embedding/element';

export { type EmbedEventMap, PlenaryMeetingElement } from './features/embedding/element';
export type { EmbeddedParticipant, EmbedEvents } from './features/embedding/messages';

declare global {
  interface HTMLElementTagNameMap {
    'plenary-meeting': PlenaryMeetingElement;
  }
}

if ('customElements' in globalThis && customElements.get('plenary-meeting') === undefined)
  customElements.define('plenary-meeting', PlenaryMeetingElement);
