<script lang="ts">
  // A host's choice between a key in the link and a passphrase, and what they must know about it.
  import Icon from '../../ui/Icon.svelte';
  import { encryptionText } from './en';
  import { isStrong, MIN_PASSPHRASE, type SecretChoice } from './new-secret';

  let { choice = $bindable() }: { choice: SecretChoice } = $props();

  const words = encryptionText.create;
  const id = $props.id();
  const KINDS = [
    { kind: 'key', label: words.key, hint: words.keyHint },
    { kind: 'passphrase', label: words.withPassphrase, hint: words.withPassphraseHint },
  ];
  const requirement = words.passphraseHint(MIN_PASSPHRASE);
  const isWeak = $derived(!isStrong(choice.passphrase));
</script>

<fieldset class="bare-box small-stack">
  <legend class="visually-hidden">{words.kind}</legend>
  {#each KINDS as { kind, label, hint } (kind)}
    <label class="kind small-stack">
      <input type="radio" name={id} value={kind} bind:group={choice.kind} data-testid="secret-{kind}" />
      <span>{label}<small class="field-hint">{hint}</small></span>
    </label>
  {/each}
</fieldset>
{#if choice.kind === 'passphrase'}
  <div class="field">
    <label class="field">
      <span>{words.passphrase}</span>
      <!-- Some browsers send text to a service for spell checking. -->
      <input
        bind:value={choice.passphrase}
        autocomplete="off"
        autocapitalize="none"
        spellcheck="false"
        dir="auto"
        aria-invalid={isWeak}
        aria-describedby={id}
        data-testid="new-passphrase"
        {@attach (input) => input.setCustomValidity(isWeak ? requirement : '')}
      />
    </label>
    <small class="field-hint" {id} class:weak={isWeak}>{requirement}</small>
  </div>
{/if}
<ul class="bare-list bare-box small-stack field-hint">
  <li class="small-stack"><Icon name="send" size={18} /><strong>{words.sendYourself}</strong></li>
  <li class="small-stack"><Icon name="key" size={18} />{words.keepCopy}</li>
  <li class="small-stack"><Icon name="unlock" size={18} />{words.limits}</li>
</ul>

<style>
  .kind,
  li {
    grid-template-columns: 20px minmax(0, 1fr);
  }

  .kind {
    cursor: pointer;
  }

  .kind input {
    width: 20px;
    height: 20px;
    margin: 2px 0 0;
    accent-color: var(--accent);
  }

  small {
    display: block;
  }

  strong {
    color: var(--text);
    font-weight: 550;
  }

  .weak {
    color: var(--danger);
  }
</style>
