<script lang="ts">
  // The rights of each role: a matrix where there is room, and otherwise a list for each role.
  import type { Policy, PolicyDetails, Right } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import IconButton from '../../ui/IconButton.svelte';
  import { roleName } from '../accounts/roles';
  import { domainsIn, faultOfRole, RIGHTS, withRight } from './draft';
  import { policiesText } from './en-portal';

  interface Props {
    policy: Policy;
    knownRoles: PolicyDetails['known_roles'];
    hasTelephone: boolean;
  }

  let { policy = $bindable(), knownRoles, hasTelephone }: Props = $props();

  interface Row {
    key: string;
    name: string;
    hint: string;
    rights: Right[];
    set: (rights: Right[]) => void;
    remove?: () => void;
  }

  const ROLES_MAX = 50;
  /** The unlisted roles that the row of other roles names. */
  const NAMED_MAX = 5;
  const words = policiesText.rights;
  const id = $props.id();
  const shown = $derived(RIGHTS.filter((right) => hasTelephone || right !== 'admit_callers'));

  let typed = $state('');
  let fault = $state('');
  let field: HTMLInputElement | undefined = $state();
  const isApplication = ({ role }: { role: string }): number => Number(role === 'application');
  /** People come first. */
  const listed = $derived([...policy.roles].sort((one, other) => isApplication(one) - isApplication(other)));
  const unlisted = $derived(knownRoles.map(({ role }) => role).filter((role) => !faultOfRole(role, policy)));

  function hintOf(role: string): string {
    return role === 'application'
      ? words.application
      : words.users(knownRoles.find((one) => one.role === role)?.users ?? 0);
  }

  function add(): void {
    const role = typed.trim().toLowerCase();
    const cause = faultOfRole(role, policy);
    fault = cause === undefined ? '' : words.faults[cause];
    if (role === '' || cause !== undefined) return;
    // Adding a role changes nothing for its users yet.
    policy.roles.push({ role, rights: [...policy.other_roles] });
    typed = '';
  }

  function addOnEnter(event: KeyboardEvent): void {
    if (event.key !== 'Enter' || event.isComposing) return;
    event.preventDefault();
    if (policy.roles.length < ROLES_MAX) add();
  }

  function remove(role: string): void {
    policy.roles = policy.roles.filter((one) => one.role !== role);
    field?.focus();
  }
</script>

{#snippet row({ key, name, hint, rights, set, remove }: Row)}
  <div class="row" role="group" aria-label={name} data-testid="rights-{key}">
    <div class="role flex-row">
      <p class="wrap-text"><strong><bdi>{name}</bdi></strong><small class="quiet">{hint}</small></p>
      {#if remove}
        <IconButton icon="delete" size={18} look="hover-fill" label={words.remove(name)} onclick={remove} />
      {/if}
    </div>
    {#each shown as right (right)}
      <label class="control-label">
        <input
          type="checkbox"
          class="checkbox"
          data-testid="right-{key}-{right}"
          bind:checked={() => rights.includes(right), (on) => set(withRight(rights, right, on))}
        />
        <span>{words.names[right]}</span>
      </label>
    {/each}
  </div>
{/snippet}

<Card title={words.title} description={words.description}>
  <div class="matrix" style:--rights={shown.length}>
    <div class="row headings quiet" aria-hidden="true">
      <span></span>
      {#each shown as right (right)}<span>{words.names[right]}</span>{/each}
    </div>
    {#each listed as entry (entry.role)}
      {@render row({
        key: entry.role,
        name: roleName(entry.role),
        hint: hintOf(entry.role),
        rights: entry.rights,
        set: (rights) => (entry.rights = rights),
        remove: () => remove(entry.role),
      })}
    {/each}
    {@render row({
      key: 'others',
      name: words.others,
      hint: words.othersHint(unlisted.slice(0, NAMED_MAX).map(roleName)),
      rights: policy.other_roles,
      set: (rights) => (policy.other_roles = rights),
    })}
    {@render row({
      key: 'guests',
      name: words.guests,
      hint: words.guestsHint,
      rights: policy.guests,
      set: (rights) => (policy.guests = rights),
    })}
  </div>
  <div class="extras">
    <div class="field">
      <div class="new">
        <label class="field">
          <span>{words.newRole}</span>
          <input
            bind:this={field}
            bind:value={typed}
            list="{id}-roles"
            maxlength="100"
            autocomplete="off"
            data-testid="new-role"
            onkeydown={addOnEnter}
          />
        </label>
        <button
          type="button"
          class="button plain"
          disabled={policy.roles.length >= ROLES_MAX}
          data-testid="add-role"
          onclick={add}
        >
          {words.add}
        </button>
      </div>
      <datalist id="{id}-roles">
        {#each unlisted as role (role)}<option value={role}></option>{/each}
      </datalist>
      {#if fault !== ''}<p class="error-text" role="alert">{fault}</p>{/if}
    </div>
    <div class="field">
      <label class="field">
        <span>{words.domains}</span>
        <input
          dir="ltr"
          value={policy.domains.join(', ')}
          autocapitalize="off"
          spellcheck="false"
          aria-describedby="{id}-domains"
          data-testid="policy-domains"
          onchange={({ currentTarget }) => (policy.domains = domainsIn(currentTarget.value))}
        />
      </label>
      <p class="field-hint" id="{id}-domains">{words.domainsHint}</p>
    </div>
  </div>
</Card>

<style>
  .matrix {
    container-type: inline-size;
  }

  .row {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(8.5rem, 1fr));
    column-gap: 0.5rem;
    padding-block: 0.5rem;
    border-bottom: 1px solid var(--line);
  }

  .headings {
    display: none;
  }

  .role {
    grid-column: 1 / -1;
    min-height: 44px;
    line-height: 1.3;
  }

  small {
    display: block;
  }

  label.control-label {
    position: relative;
    min-height: 44px;
    font-size: 0.9rem;
    line-height: 1.2;
    overflow-wrap: anywhere;
    cursor: pointer;
  }

  .checkbox {
    flex: none;
  }

  .extras {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(19rem, 100%), 1fr));
    align-items: start;
    gap: 1rem 2rem;
  }

  .new {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
    align-items: end;
    gap: 0.5rem;
  }

  @container (min-width: 48rem) {
    .row {
      grid-template-columns: 9.5rem repeat(var(--rights), minmax(0, 1fr));
      column-gap: 0.25rem;
    }

    .headings {
      display: grid;
      align-items: end;
      font-size: 0.8rem;
      font-weight: 600;
      line-height: 1.25;
    }

    /* The columns are narrower than many words. */
    .headings span {
      justify-self: center;
      max-height: 8.5rem;
      writing-mode: vertical-rl;
    }

    .headings span:not(:lang(ja), :lang(zh)) {
      rotate: 180deg;
    }

    .role {
      grid-column: auto;
    }

    label.control-label {
      justify-content: center;
    }

    /* The headings name the columns, and screen readers still get the labels. */
    .control-label span {
      position: absolute;
      width: 1px;
      height: 1px;
      overflow: hidden;
      clip-path: inset(50%);
    }
  }
</style>
