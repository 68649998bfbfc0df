// The code of the call, which a meeting's page loads while it shows the preview.
import { text } from '../text';

export { Call } from '../call/call.svelte';
export { installDebug } from '../call/debug';
export { prefetch } from '../call/late-code';
export { default as CallView } from './CallView.svelte';

/** Creates the formatters that the call's view needs first. Loading their locale data would delay the first frame. */
export function warmUp(): void {
  text.call.clock(new Date());
  text.call.count(1, 0);
}
