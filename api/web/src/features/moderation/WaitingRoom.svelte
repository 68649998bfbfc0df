<script lang="ts">
  // The people in the waiting room. Hosts can admit them, deny them entry or send them a message.
  import { Requests } from '../../rest/requests.svelte';
  import IconButton from '../../ui/IconButton.svelte';
  import { returnFocus } from '../../ui/keep-focus';
  import Section from '../../ui/Section.svelte';
  import GuestMark from '../participants/GuestMark.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import { hostsText, waitingText } from './en';
  import type { Moderation } from './moderation.svelte';

  let { moderation, roster }: { moderation: Moderation; roster: Roster } = $props();

  /** How many rows are shown at first, and added at a time. Hundreds would block the page. */
  const PAGE = 20;

  let shown = $state(PAGE);
  const rows = $derived(moderation.waitingRoom.slice(0, shown));
  let message = $state('');
  let field: HTMLInputElement | undefined = $state();
  const requests = new Requests();
  const { run } = requests;
  const { hostControls } = $derived(moderation);

  async function write(event: SubmitEvent): Promise<void> {
    event.preventDefault();
    // The send button would lose the focus when it becomes disabled.
    field?.focus();
    const words = message.trim();
    if (words !== '' && (await run(hostControls.writeToWaitingRoom(words)))) message = '';
  }
</script>

<Section title={waitingText.title(moderation.waiting)} testid="waiting-room">
  {#if moderation.admissibleCount > 1}
    <button
      type="button"
      class="button plain small all"
      data-testid="admit-all"
      onclick={() => void run(moderation.admitAll())}
    >
      {waitingText.admitAll}
    </button>
  {/if}
  <ul class="bare-list inset-focus" aria-label={waitingText.title(moderation.waiting)}>
    {#each rows as person (person.id)}
      {@const name = roster.nameOf(person)}
      <li class="flex-row" data-participant={person.id}>
        <span class="name wrap-text"><bdi>{roster.unmarkedNameOf(person)}</bdi> <GuestMark {person} /></span>
        {#if moderation.mayAdmit(person)}
          <button
            type="button"
            class="button small"
            aria-label={waitingText.admit(name)}
            onclick={() => void run(hostControls.admit([person.id]))}
          >
            {hostsText.admit(1)}
          </button>
        {/if}
        <button
          type="button"
          class="button plain small"
          aria-label={waitingText.deny(name)}
          onclick={() => void run(hostControls.deny([person.id]))}
        >
          {hostsText.deny(name, 1)}
        </button>
      </li>
    {/each}
  </ul>
  {#if rows.length < moderation.waitingRoom.length}
    <button
      type="button"
      class="button plain small all"
      data-testid="more-waiting"
      onclick={() => (shown += PAGE)}
      {@attach returnFocus}
    >
      {waitingText.more(moderation.waiting - rows.length)}
    </button>
  {:else if moderation.moreWaiting > 0}
    <p class="panel-hint">{waitingText.more(moderation.moreWaiting)}</p>
  {/if}
  {#if moderation.message}
    <p class="message flex-row panel-hint" data-testid="waiting-message">
      <span class="wrap-text">{waitingText.theyRead(moderation.message.text)}</span>
      <IconButton
        icon="close"
        size={18}
        label={waitingText.removeMessage}
        look="framed"
        onclick={() => void run(hostControls.writeToWaitingRoom(''))}
      />
    </p>
  {/if}
  <form class="flex-row" onsubmit={write}>
    <input
      class="text-input flex-fill"
      dir="auto"
      bind:this={field}
      bind:value={message}
      maxlength="500"
      placeholder={waitingText.write}
      aria-label={waitingText.write}
      data-testid="write-to-waiting"
    />
    <IconButton icon="send" label={waitingText.send} look="framed" type="submit" disabled={message.trim() === ''} />
  </form>
  {#if requests.error !== ''}<p class="panel-hint" role="alert">{requests.error}</p>{/if}
</Section>

<style>
  li,
  form,
  .message {
    gap: 0.4rem;
    padding: 0.2rem 1rem;
  }

  form {
    padding-bottom: 0.7rem;
  }

  p {
    padding: 0.2rem 1rem;
  }

  .name {
    min-width: 5rem;
  }

  li {
    flex-wrap: wrap;
  }

  .all {
    margin: 0.2rem 1rem 0.4rem;
  }
</style>
