<script lang="ts">
  // A question of consent during a call.
  import { announce } from './announce';
  import Icon from './Icon.svelte';
  import type { IconName } from './icons';

  interface Props {
    question: string;
    /** Unlike the hint, this is never folded away. */
    note?: string | undefined;
    hint: string;
    words: { details: string; agree: string; decline: string };
    icon?: IconName;
    /** Why the last answer could not be sent, or else empty. */
    error: string;
    /** The prefix of the test ids of the question and its answers. */
    name: string;
    hintTestid?: string;
    onanswer: (agrees: boolean) => unknown;
  }

  let { question, note, hint, words, icon, error, name, hintTestid, onanswer }: Props = $props();

  let showsDetails = $state(false);

  // As part of a live region, Orca would speak the question and the hint twice each.
  const spoken = $derived([question, note].join(' ').trim());
  $effect(() => announce(spoken));
</script>

<div class="banner" role="dialog" tabindex="-1" aria-label={question} aria-live="off" data-testid="{name}-question">
  {#if icon}<Icon name={icon} size={20} />{/if}
  <p>
    {question}
    {#if note !== undefined}<span data-testid="{name}-note">{note}</span>{/if}
    <button type="button" class="details" aria-expanded={showsDetails} onclick={() => (showsDetails = !showsDetails)}>
      {words.details}
    </button>
    <small class="quiet" class:folded={!showsDetails} data-testid={hintTestid}>{hint}</small>
  </p>
  <!-- Both answers are equally prominent. -->
  <button type="button" data-testid="{name}-agree" onclick={() => onanswer(true)}>{words.agree}</button>
  <button type="button" data-testid="{name}-decline" onclick={() => onanswer(false)}>{words.decline}</button>
  {#if error !== ''}<p role="alert">{error}</p>{/if}
</div>

<style>
  .banner > :global(svg) {
    align-self: start;
    margin-top: 0.3rem;
    color: var(--danger);
  }

  small {
    display: block;
    padding-block: 0.1rem;
  }

  button:not(.details) {
    background: var(--line);
  }

  .details {
    display: none;
    /* A large touch target that doesn't make the line taller. */
    min-height: 32px;
    margin-block: -8px;
    padding: 0;
    color: var(--accent);
  }

  /* On a phone, the explanation would cover much of the video. */
  @media (max-width: 560px), (max-height: 480px) {
    .banner > :global(svg),
    .folded {
      display: none;
    }

    .details {
      display: inline-block;
    }
  }
</style>
