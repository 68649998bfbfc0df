// The parts that a call loads on demand.
export { default } from './StreamDialog.svelte';
export { default as StreamChoice } from './StreamChoice.svelte';
export { default as StreamPrompts } from './StreamPrompts.svelte';
export { loadTexts } from './texts';
