<script lang="ts">
  // The verification code of an encrypted call, and the state of the key exchange with each person.
  import Dialog from '../../ui/Dialog.svelte';
  import Icon from '../../ui/Icon.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import { encryptionText } from './en';
  import type { EncryptionState } from './encryption.svelte';

  let { encryption, roster, onclose }: { encryption: EncryptionState; roster: Roster; onclose: () => void } = $props();

  const { title, details: words, mismatch } = encryptionText;
  const ICONS = { 'other-secret': 'warning', connecting: 'clock', secure: 'lock' } as const;
  const ORDER = Object.keys(ICONS);

  const { secret } = $derived(encryption);
  const people = $derived(
    [...encryption.peers]
      .flatMap(([id, state]) => {
        const member = roster.participants.get(id);
        return member === undefined ? [] : { id, state, name: roster.nameOf(member) };
      })
      .sort((one, other) => ORDER.indexOf(one.state) - ORDER.indexOf(other.state)),
  );
</script>

<Dialog {title} name="encryption" {onclose}>
  <div class="parts one-column">
    <p>{words.summary}</p>
    {#if encryption.isOursWrong}<p class="warning">{mismatch.you}</p>{/if}
    <section class="one-column">
      <h3>{words.code}</h3>
      <p class="code" dir="ltr" data-testid="verification-code">
        {#each encryption.code.split(' ') as group, index (index)}<span>{`${group} `}</span>{/each}
      </p>
      <p class="field-hint">{words.codeHint}</p>
    </section>
    {#if people.length > 0}
      <section class="one-column">
        <h3>{words.people}</h3>
        <ul class="bare-list">
          {#each people as { id, name, state } (id)}
            <li class="flex-row" data-testid="encryption-peer" data-state={state}>
              <bdi class="truncate">{name}</bdi>
              <span class="flex-row field-hint"><Icon name={ICONS[state]} size={16} />{words.states[state]}</span>
            </li>
          {/each}
        </ul>
      </section>
    {/if}
    {#if secret && 'passphrase' in secret}
      <details>
        <summary data-testid="show-passphrase">{words.showPassphrase}</summary>
        <p class="passphrase" dir="auto" data-testid="passphrase">{secret.passphrase}</p>
      </details>
    {/if}
    <section class="one-column">
      <h3>{words.limits}</h3>
      <p class="field-hint">{words.notEncrypted}</p>
      {#if encryption.isSetUp}<p class="field-hint">{words.removal}</p>{/if}
    </section>
    {#if encryption.strangers.length > 0}
      <button type="button" class="button plain small" data-testid="change-secret" onclick={() => encryption.change()}>
        {words.leaveAndChange}
      </button>
    {/if}
  </div>
</Dialog>

<style>
  .parts,
  section {
    gap: 0.4rem;
  }

  .parts {
    gap: 1rem;
    max-width: 28rem;
  }

  h3 {
    margin: 0;
    font-size: 0.95rem;
  }

  .code,
  .passphrase,
  .warning {
    padding: 0.7rem;
    border-radius: var(--radius-s);
    background: var(--sunken);
  }

  .code {
    display: grid;
    grid-template-columns: repeat(4, auto);
    justify-content: space-evenly;
    gap: 0.2rem 0.5rem;
    font-size: min(1.25rem, 4.2vw);
    font-variant-numeric: tabular-nums;
    font-weight: 600;
  }

  .passphrase {
    overflow-wrap: anywhere;
    user-select: all;
  }

  .warning {
    background: var(--warn-soft);
    color: var(--warn-text);
  }

  li,
  li span {
    gap: 0.35rem;
  }

  li {
    flex-wrap: wrap;
    justify-content: space-between;
    padding-block: 0.2rem;
  }

  li[data-state='other-secret'] span {
    color: var(--danger);
  }

  summary {
    padding-block: 0.3rem;
    cursor: pointer;
  }

  button {
    padding-block: 0.3rem;
    line-height: 1.25;
  }
</style>
