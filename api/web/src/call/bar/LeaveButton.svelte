<script lang="ts">
  // Leaves the meeting. Those who may end it for everyone first choose between the two.
  import { callErrorMessage } from '../../rest/errors';
  import { text } from '../../text';
  import Menu from '../../ui/Menu.svelte';
  import type { MenuItem } from '../../ui/menu-item';
  import RoundButton from '../../ui/RoundButton.svelte';
  import type { Call } from '../call.svelte';

  let { call }: { call: Call } = $props();

  const words = text.controls;
  let isOpen = $state(false);
  const { mayEnd } = $derived(call.permissions);

  const leave = (): void => void call.meeting.leave();

  async function end(): Promise<void> {
    try {
      await call.endForEveryone();
    } catch (cause) {
      call.notices.show({ key: 'end', title: words.notEnded, text: callErrorMessage(cause) });
    }
  }

  const items: MenuItem[] = [
    { name: 'leave-now', icon: 'sign-out', label: words.leave, details: words.leaveDetails, run: leave },
    { name: 'end-meeting', icon: 'leave', label: words.end, details: words.endDetails, isSevere: true, run: end },
  ];
</script>

<div>
  <RoundButton
    icon="leave"
    label={mayEnd ? words.leaveOrEnd : words.leave}
    tone="danger"
    testid="leave"
    hasMenu={mayEnd}
    expanded={mayEnd ? isOpen : undefined}
    onclick={() => (mayEnd ? (isOpen = !isOpen) : leave())}
  />
  {#if isOpen && mayEnd}<Menu label={words.leaveOrEnd} {items} onclose={() => (isOpen = false)} />{/if}
</div>
