<script lang="ts">
  // A learning platform's welcome message, and for hosts, what has not worked. It also starts the import of slides.
  import { canModerate } from '@plenary/client';
  import { untrack } from 'svelte';

  import { withDetails } from '../../rest/errors';
  import { inTab } from '../../storage/store';
  import { text } from '../../text';
  import Icon from '../../ui/Icon.svelte';
  import type { Notices } from '../../ui/notices.svelte';
  import type { ChatState } from '../chat/chat.svelte';
  import { handOut } from '../chat/hand-out';
  import MessageText from '../chat/MessageText.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import type { RecordingState } from '../recordings/recordings.svelte';
  import type { WhiteboardState } from '../whiteboards/whiteboards.svelte';
  import { platformRoomText as words } from './en-live';
  import { PlatformRoom } from './room.svelte';
  import { describeSettings } from './settings';

  interface Props {
    whiteboards: WhiteboardState;
    recordings: RecordingState;
    roster: Roster;
    notices: Notices;
    chat: ChatState;
  }

  const props: Props = $props();
  // These never change during a call.
  // svelte-ignore state_referenced_locally
  const { whiteboards, recordings, roster, notices, chat } = props;
  const room = new PlatformRoom(whiteboards, notices, (file) => handOut(chat, file));
  const storageKey = `plenary.dismissed.${whiteboards.meeting.id}`;
  let dismissed = $state.raw(inTab.get(storageKey)?.split(' ') ?? []);

  const { welcome, unsupported = [] } = $derived(room.details);
  const isHost = $derived(canModerate(roster.self));
  /** Only the first host in the main room imports, which spares the others the work. Ids sort alike on all pages. */
  const importer = $derived(
    [...roster.participants.values()]
      .filter((one) => canModerate(one) && !one.reconnecting && !one.breakout_room)
      .map(({ id }) => id)
      .sort()[0],
  );
  const failed = $derived(
    room.documents.find(({ id, status }) => (status === 'failed' || room.errors.has(id)) && !dismissed.includes(id)),
  );

  $effect(() => room.follow(isHost));
  $effect(() => void (recordings.endsWithMeeting = room.exists));
  $effect(() => {
    const { next } = room;
    if (next !== undefined && importer === roster.selfId) untrack(() => void room.import(next));
  });

  function dismiss(name: string): void {
    // A document that only this browser has failed to import stays, since a reload or another host may succeed.
    if (name === failed?.id && failed.status === 'failed') room.remove(failed);
    dismissed = [...dismissed, name];
    inTab.set(storageKey, dismissed.join(' '));
  }
</script>

{#snippet dismissal(name: string)}
  <button type="button" data-testid="dismiss-platform" onclick={() => dismiss(name)}>
    {text.controls.dismissNotice}
  </button>
{/snippet}

<!-- One notice at a time, and none beside the question of consent, so that a phone has room for the call. -->
<div role="status" hidden={recordings.asks}>
  {#if unsupported.length > 0 && !dismissed.includes('unsupported')}
    <div class="banner" data-testid="platform-unsupported">
      <Icon name="warning" size={20} />
      <p><strong>{words.unsupported}</strong> {describeSettings(unsupported)}</p>
      {@render dismissal('unsupported')}
    </div>
  {:else if failed}
    {@const error = room.errors.get(failed.id)}
    <div class="banner" data-testid="platform-failed">
      <Icon name="warning" size={20} />
      <p><strong>{words.failed(failed.name)}</strong> {error ?? withDetails(words.addYourself, failed.error ?? '')}</p>
      {#if error !== undefined}
        <button type="button" data-testid="retry-document" onclick={() => room.errors.delete(failed.id)}>
          {words.retry}
        </button>
      {/if}
      {@render dismissal(failed.id)}
    </div>
  {:else if welcome && !dismissed.includes('welcome')}
    <div class="banner" data-testid="platform-welcome">
      <!-- svelte-ignore a11y_no_noninteractive_tabindex (The keyboard must be able to scroll a long message.) -->
      <section tabindex="0" aria-label={words.welcome}>
        <MessageText entry={{ message: welcome, mentions: [] }} />
      </section>
      {@render dismissal('welcome')}
    </div>
  {/if}
</div>

<style>
  section {
    flex: 1 1 0;
    max-width: 46rem;
    max-height: 20dvh;
    overflow: auto;
  }
</style>
