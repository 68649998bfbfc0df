// The code of the call, which a meeting's page loads while it shows the preview.
export { Call } from '../call/call.svelte';
export { installDebug } from '../call/debug';
export { prefetch } from '../call/late-code';
export { default as CallView } from './CallView.svelte';
export { streamParts } from '../call/dialogs';
