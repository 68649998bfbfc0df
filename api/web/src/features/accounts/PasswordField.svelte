<script lang="ts">
  // A password input. A new password can be shown, since it is typed only once.
  import { signInText } from './en-portal';
  import { MIN_PASSWORD_LENGTH } from './entering';

  interface Props {
    value: string;
    label: string;
    isNew?: boolean;
    testid?: string;
  }

  let { value = $bindable(), label, isNew = false, testid = 'password' }: Props = $props();

  let isShown = $state(false);
</script>

<div>
  <label class="field">
    <span>{label}</span>
    <input
      bind:value
      type={isShown ? 'text' : 'password'}
      name={testid}
      autocomplete={isNew ? 'new-password' : 'current-password'}
      autocapitalize="none"
      spellcheck="false"
      required
      minlength={isNew ? MIN_PASSWORD_LENGTH : undefined}
      maxlength="128"
      data-testid={testid}
    />
  </label>
  {#if isNew}
    <label class="show flex-row"><input type="checkbox" bind:checked={isShown} />{signInText.showPassword}</label>
  {/if}
</div>

<style>
  .show {
    gap: 0.5rem;
    width: fit-content;
    min-height: 40px;
    font-size: 0.92rem;
  }

  .show input {
    width: 1.1rem;
    height: 1.1rem;
    margin: 0;
    accent-color: var(--accent);
  }
</style>
