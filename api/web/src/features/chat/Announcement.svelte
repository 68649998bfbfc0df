<script lang="ts">
  // Announces new messages to screen readers while the panel is open. Messages in quick succession are batched.
  import type { ChatEntry } from '@plenary/client';

  import type { ChatState } from './chat.svelte';
  import { summaryOf } from './chat-view';
  import { chatText } from './en';

  let { chat }: { chat: ChatState } = $props();

  const COLLECT_MS = 1500;

  let announcement = $state('');
  let waiting: ChatEntry[] = [];
  let timer: ReturnType<typeof setTimeout> | undefined;

  $effect(() => {
    const stop = chat.client.on('received', (entry) => {
      waiting.push(entry);
      timer ??= setTimeout(announce, COLLECT_MS);
    });
    return () => {
      stop();
      clearTimeout(timer);
    };
  });

  function announce(): void {
    const [first, ...others] = waiting;
    [waiting, timer] = [[], undefined];
    if (first === undefined) return;
    const names = [...new Set([first, ...others].map((entry) => chat.senderOf(entry)))];
    announcement =
      others.length === 0
        ? chatText.received(chat.senderOf(first), summaryOf(first), first.to !== undefined)
        : chatText.severalReceived(others.length + 1, names);
  }
</script>

<p class="visually-hidden" role="status" data-testid="chat-announcement">{announcement}</p>
