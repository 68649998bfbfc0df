<script lang="ts">
  // The form for a new API key.
  import type { Api, ApiKeyDraft } from '@plenary/client';

  import { type Choice, findPeople } from '../../portal/administration/choices';
  import { administrationError } from '../../portal/administration/errors';
  import Picker from '../../portal/administration/Picker.svelte';
  import { Requests } from '../../rest/requests.svelte';
  import { portalText } from '../../text/portal';
  import { keysText as words } from './en-portal';

  interface Props {
    api: Api;
    onsave: (draft: ApiKeyDraft) => Promise<void>;
    oncancel: () => void;
  }

  let { api, onsave, oncancel }: Props = $props();

  const DAY_MS = 86_400_000;
  const requests = new Requests(administrationError);

  let name = $state('');
  let user = $state.raw<Choice | undefined>();
  let isAdministrator = $state(false);
  /** 0 means that the key doesn't expire. */
  let days = $state(0);

  function onsubmit(event: SubmitEvent): void {
    event.preventDefault();
    const draft = {
      name,
      user_id: user?.id,
      user_type: isAdministrator ? 'admin' : undefined,
      expires_at: days === 0 ? undefined : new Date(Date.now() + days * DAY_MS).toISOString(),
    };
    void requests.create(() => onsave(draft));
  }
</script>

<form class="stack" {onsubmit}>
  <div class="form-row">
    <label class="field">
      <span>{words.name}</span>
      <input
        required
        maxlength="100"
        pattern=".*\S.*"
        placeholder={words.namePlaceholder}
        data-testid="key-name"
        bind:value={name}
        {@attach (field) => field.focus()}
      />
    </label>
    <label class="field">
      <span>{words.expires}</span>
      <select bind:value={days}>
        <option value={0}>{words.never}</option>
        {#each [7, 30, 90, 365] as count (count)}<option value={count}>{words.inDays(count)}</option>{/each}
      </select>
    </label>
  </div>
  <div class="form-row">
    <Picker
      label={words.actsAs}
      placeholder={words.actsAsPlaceholder}
      chosen={user?.name}
      testid="key-user"
      find={(text) => findPeople(api, text)}
      onchoose={(choice) => (user = choice)}
    />
    <label class="field">
      <span>{words.role}</span>
      <select bind:value={isAdministrator}>
        <option value={false}>{words.member}</option>
        <option value={true}>{words.administrator}</option>
      </select>
    </label>
  </div>
  <p class="quiet">{isAdministrator ? words.administratorHint : words.memberHint}</p>
  {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
  <div class="button-row">
    <button type="submit" class="button small" data-testid="save-key">{words.create}</button>
    <button type="button" class="button plain small" onclick={oncancel}>{portalText.administration.cancel}</button>
  </div>
</form>
