<script lang="ts">
  // The meetings that somebody has joined from this browser without an account.
  import { ROOT } from '../../rest/link';
  import { rememberedMeetings, rememberedPeople } from '../../storage/remembered';
  import { forgetSecret } from '../../storage/secrets';
  import { text } from '../../text';
  import { date } from '../../text/time';
  import ConfirmButton from '../../ui/ConfirmButton.svelte';
  import { returningText } from '../participants/en';
  import { forgetPerson, forgetTabIdentity } from './forget';

  const words = text.landing;
  const SHOWN = 5;

  let meetings = $state.raw(rememberedMeetings());

  function forget(id: string): void {
    for (const person of rememberedPeople(id)) forgetPerson(person);
    forgetTabIdentity(id);
    forgetSecret(id);
    meetings = rememberedMeetings();
  }
</script>

{#if meetings.length > 0}
  <section aria-labelledby="recent">
    <h2 id="recent">{words.recent}</h2>
    <ul class="bare-list outlined">
      {#each meetings.slice(0, SHOWN) as { id, title, joinedAt } (id)}
        <li class="wrap-row" data-testid="recent-meeting">
          <div class="wrap-text">
            <a href="{ROOT}m/{id}">{title || words.meetingName('')}</a>
            <p class="field-hint">{date(joinedAt)}</p>
          </div>
          <ConfirmButton
            label={words.forget}
            question={words.forgetQuestion}
            confirm={returningText.forgetConfirm}
            testid="forget-meeting"
            confirmtestid="forget-confirm"
            onconfirm={() => forget(id)}
          />
        </li>
      {/each}
    </ul>
  </section>
{/if}

<style>
  h2 {
    margin-bottom: 0.6rem;
    font-size: 1.1rem;
    font-weight: 620;
  }

  li {
    gap: 0.5rem 1rem;
    padding: 0.75rem 1.1rem;
  }

  li + li {
    border-top: 1px solid var(--line);
  }

  .wrap-text {
    flex-basis: 10rem;
  }

  a {
    font-weight: 600;
  }
</style>
