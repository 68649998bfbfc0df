<script lang="ts">
  // Chooses a user type, or names a new one.
  import { usersText } from './en-portal';
  import { ADMIN, roleName } from './roles';

  let { value = $bindable(), known }: { value: string | null; known: readonly string[] } = $props();

  const words = usersText.role;
  /** `false` stands for a type that is not in the list. */
  let choice = $state<string | null | false>(value);
  let other = $state('');

  function update(): void {
    value = choice === false ? other.trim().toLowerCase() || null : choice;
  }
</script>

<label class="field">
  <span>{words.label}</span>
  <select data-testid="role" bind:value={choice} onchange={update}>
    {#each [null, ...known, ADMIN] as type (type)}<option value={type}>{roleName(type)}</option>{/each}
    <option value={false}>{words.other}</option>
  </select>
</label>
{#if choice === false}
  <label class="field">
    <span>{words.otherLabel}</span>
    <input required maxlength="100" data-testid="other-role" bind:value={other} oninput={update} />
  </label>
{/if}
<small class="quiet">{words.hint}</small>
