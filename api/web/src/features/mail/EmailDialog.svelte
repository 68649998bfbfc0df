<script lang="ts">
  // The plain text of an email, which an administrator can pass on by hand.
  import type { OutboxEntry } from '@plenary/client';

  import CopyButton from '../../portal/CopyButton.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import { outboxText as words } from './en-portal';

  let { email, onclose }: { email: NonNullable<OutboxEntry['mail']>; onclose: () => void } = $props();
</script>

<Dialog title={email.subject} name="email" {onclose}>
  <div class="stack">
    <p class="quiet">{words.fromTo(email.from, email.to)}</p>
    <p class="text" data-testid="email-text">{email.text}</p>
    <div class="control-row"><CopyButton value={email.text} label={words.copy} /></div>
  </div>
</Dialog>

<style>
  .stack {
    min-width: 100%;
    max-width: 40rem;
    overflow-wrap: anywhere;
  }

  .text {
    padding: 1rem;
    border-radius: var(--radius-s);
    background: var(--sunken);
    white-space: pre-wrap;
  }
</style>
