// The parts that a call loads on demand.
export { default } from './StreamDialog.svelte';
export { default as StreamQuestion } from './StreamQuestion.svelte';
export { loadTexts } from './texts';
