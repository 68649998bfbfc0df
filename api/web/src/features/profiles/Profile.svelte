<script lang="ts">
  // The user's name, language and time zone.
  import { hasRight, updateProfile } from '@plenary/client';
  import { untrack } from 'svelte';

  import Card from '../../portal/Card.svelte';
  import { nameOf, rememberUser, type Session } from '../../portal/session';
  import ZoneField from '../../portal/ZoneField.svelte';
  import { savePrefs } from '../../storage/prefs';
  import { chosenLanguage } from '../../text/translation';
  import LanguageSelect from '../../ui/LanguageSelect.svelte';
  import { myAccountText as words } from './en-portal';
  import SettingsForm from './SettingsForm.svelte';

  let { session }: { session: Session } = $props();

  const { api, me } = untrack(() => session);
  const mayRename = me.has_password && hasRight(me.policy, 'rename_self');
  const shownLanguage = chosenLanguage(me.language ?? '');

  let name = $state(nameOf(me));
  let language = $state(shownLanguage);
  let timezone = $state(me.timezone ?? '');
  // The state of the history entry carries the confirmation across a reload.
  const isSaved = history.state === 'saved';
  history.replaceState(null, '');

  async function save(): Promise<void> {
    const change = { ...(mayRename && { name }), language: language || null, timezone: timezone || null };
    const saved = await updateProfile(api, change);
    rememberUser(saved);
    savePrefs({ chosenLanguage: language });
    if (saved.name !== me.name) savePrefs({ name: nameOf(saved) });
    // The header has the name, and a page chooses its language when it loads.
    if (saved.name === me.name && language === shownLanguage) return;
    history.replaceState('saved', '');
    location.reload();
  }
</script>

<Card title={words.profile} {...me.has_password ? {} : { description: words.fromProvider }} testid="profile">
  <SettingsForm
    {save}
    {isSaved}
    button={{ label: words.save, testid: 'save-profile' }}
    confirmation={{ text: words.saved, testid: 'profile-saved' }}
  >
    <div class="pair">
      <label class="field">
        <span>{words.name}</span>
        <input
          bind:value={name}
          autocomplete="name"
          required
          maxlength="100"
          readonly={!mayRename}
          data-testid="profile-name"
        />
      </label>
      {#if me.email !== null}
        <label class="field"><span>{words.email}</span><input value={me.email} readonly /></label>
      {/if}
    </div>
    <div class="pair">
      <LanguageSelect bind:value={language} testid="language" />
      <ZoneField label={words.timeZone} testid="time-zone" isOptional bind:value={timezone} />
    </div>
  </SettingsForm>
</Card>

<style>
  input:read-only {
    background: var(--sunken);
    text-overflow: ellipsis;
  }
</style>
