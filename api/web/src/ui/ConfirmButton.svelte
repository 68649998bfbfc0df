<script lang="ts">
  // A button that asks for confirmation before an irreversible action.
  import { tick } from 'svelte';

  import Confirmation from './Confirmation.svelte';

  interface Props {
    label: string;
    question: string;
    /** The label of the confirming button. */
    confirm: string;
    cancel?: string;
    testid: string;
    /** The test id of the confirming button. */
    confirmtestid: string;
    onconfirm: () => void;
  }

  let { label, question, confirm, cancel, testid, confirmtestid, onconfirm }: Props = $props();

  let asks = $state(false);
  let opener: HTMLButtonElement | undefined = $state();

  /** Withdraws the question, and returns the focus to the button. */
  export async function stop(): Promise<void> {
    asks = false;
    await tick();
    opener?.focus();
  }
</script>

{#if asks}
  <Confirmation
    {question}
    {confirm}
    {...cancel === undefined ? {} : { cancel }}
    testid={confirmtestid}
    {onconfirm}
    oncancel={() => void stop()}
  />
{:else}
  <button
    type="button"
    class="button plain small"
    data-testid={testid}
    bind:this={opener}
    onclick={() => (asks = true)}
  >
    {label}
  </button>
{/if}
