<script lang="ts">
  // Chooses the language for this browser, and for the account if someone is signed in. A page gets its language when
  // it loads, and only the user decides when that happens.
  import { Api, updateProfile } from '@plenary/client';

  import { developmentToken } from '../rest/development';
  import { errorMessage } from '../rest/errors';
  import { linkSession } from '../rest/join-link';
  import { ROOT } from '../rest/link';
  import { loadPrefs, savePrefs } from '../storage/prefs';
  import { language, text } from '../text';
  import { chooseLanguage, chosenLanguage } from '../text/translation';
  import LanguageSelect from './LanguageSelect.svelte';
  import { reloadPage } from './reload';

  const words = text.appearance;

  let chosen = $state(chosenLanguage(loadPrefs().language));
  let error = $state('');
  let saving: Promise<void> = Promise.resolve();
  const needsReload = $derived(chooseLanguage([chosen, ...navigator.languages]) !== language);

  function choose(tag: string): void {
    [chosen, error] = [tag, ''];
    const hasAccount = loadPrefs().account !== '' && !linkSession;
    savePrefs({ chosenLanguage: tag, language: hasAccount ? tag : '' });
    // Arrow keys change a closed list several times, and the last choice must arrive last.
    if (hasAccount) saving = saving.then(() => saveInAccount(tag));
  }

  async function saveInAccount(tag: string): Promise<void> {
    try {
      await updateProfile(new Api(ROOT, { userToken: developmentToken(), usesCookie: true }), {
        language: tag || null,
      });
    } catch (cause) {
      error = errorMessage(cause);
    }
  }
</script>

<div class="choice small-stack">
  <LanguageSelect bind:value={() => chosen, choose} testid="language-choice" />
  <p class="quiet" role="status" class:visually-hidden={!needsReload}>
    {#if needsReload}{words.afterReload}{/if}
  </p>
  {#if needsReload}
    <button
      type="button"
      class="button small"
      data-testid="apply-language"
      onclick={() => void saving.then(reloadPage)}
    >
      {words.reload}
    </button>
  {/if}
  {#if error !== ''}<p class="error-text" role="alert">{error}</p>{/if}
</div>

<style>
  .choice {
    min-width: 0;
  }

  p {
    font-size: 0.92rem;
  }

  button {
    justify-self: start;
  }
</style>
