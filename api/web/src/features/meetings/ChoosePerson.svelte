<script lang="ts">
  // Asks in a new tab whether the user has joined from this browser before, and as whom. Computers can be shared.
  import { developmentToken } from '../../rest/development';
  import { loadPrefs } from '../../storage/prefs';
  import ConfirmButton from '../../ui/ConfirmButton.svelte';
  import Message from '../../ui/Message.svelte';
  import { returningText as words } from '../participants/en';
  import type { Entry } from './entry.svelte';

  /** `otherLabel` labels the button to continue as a new person. */
  let { entry, otherLabel }: { entry: Entry; otherLabel: string } = $props();

  const hasCookie = loadPrefs().account !== '' && developmentToken() === undefined;
</script>

<!-- Re-render when a person is removed, so that the focus moves from their button to the heading. -->
{#key entry.people}
  <Message title={words.title} details={words.hint}>
    <div class="choices">
      {#each entry.people as person (person.participant)}
        <button class="button" data-testid="continue-as" onclick={() => void entry.choose(person)}>
          {words.continueAs(person.name)}
        </button>
      {/each}
      <button class="button plain" data-testid="someone-else" onclick={() => void entry.choose(null)}>
        {hasCookie ? words.withAccount : otherLabel}
      </button>
      {#each entry.people as person (person.participant)}
        <ConfirmButton
          label={words.forget(person.name)}
          question={words.forgetQuestion}
          confirm={words.forgetConfirm}
          testid="forget"
          confirmtestid="forget-confirm"
          onconfirm={() => void entry.forget(person)}
        />
      {/each}
    </div>
  </Message>
{/key}

<style>
  .choices {
    display: grid;
    gap: 0.75rem;
    min-width: min(18rem, 100%);
    overflow-wrap: anywhere;
  }
</style>
