<script lang="ts">
  // The form for a new API key.
  import type { Api, ApiKeyDraft } from '@plenary/client';

  import { type Choice, findPeople } from '../../portal/administration/choices';
  import { isOutsider } from '../../portal/administration/outsiders';
  import Picker from '../../portal/administration/Picker.svelte';
  import ApplicationField from './ApplicationField.svelte';
  import { keysText as words } from './en-portal';
  import KeyForm from './KeyForm.svelte';

  interface Props {
    api: Api;
    onsave: (draft: ApiKeyDraft) => Promise<void>;
    oncancel: () => void;
  }

  let { api, onsave, oncancel }: Props = $props();

  const DAY_MS = 86_400_000;

  let application = $state('');
  let user = $state.raw<Choice | undefined>();
  let isAdministrator = $state(false);
  /** 0 means that the key doesn't expire. */
  let days = $state(0);

  const draftOf = (name: string): ApiKeyDraft => ({
    name,
    // An application's key acts as the application.
    ...(application === '' ? { user_id: user?.id } : { application }),
    user_type: isAdministrator ? 'admin' : undefined,
    expires_at: days === 0 ? undefined : new Date(Date.now() + days * DAY_MS).toISOString(),
  });
</script>

<KeyForm kind="key" onsave={(name) => onsave(draftOf(name))} {oncancel}>
  {#snippet beside()}
    <label class="field">
      <span>{words.expires}</span>
      <select bind:value={days}>
        <option value={0}>{words.never}</option>
        {#each [7, 30, 90, 365] as count (count)}<option value={count}>{words.inDays(count)}</option>{/each}
      </select>
    </label>
  {/snippet}
  <ApplicationField kind="key" bind:value={application} />
  <div class="form-row">
    {#if application === ''}
      <Picker
        label={words.actsAs}
        placeholder={words.actsAsPlaceholder}
        chosen={user?.name}
        testid="key-user"
        find={(text) => findPeople(api, text, (one) => !isOutsider(one))}
        onchoose={(choice) => (user = choice)}
      />{/if}
    <label class="field">
      <span>{words.role}</span>
      <select bind:value={isAdministrator}>
        <option value={false}>{words.member}</option>
        <option value={true}>{words.administrator}</option>
      </select>
    </label>
  </div>
  <p class="quiet">{isAdministrator ? words.administratorHint : words.memberHint}</p>
</KeyForm>
