<script lang="ts">
  // The start page for visitors who aren't signed in.
  import { browserName, type MeetingSecret } from '@plenary/client';

  import JoinField from '../features/codes/JoinField.svelte';
  import NewSecretButton from '../features/encryption/NewSecretButton.svelte';
  import RecentMeetings from '../features/meetings/RecentMeetings.svelte';
  import { PageApi } from '../rest/access';
  import { errorMessage } from '../rest/errors';
  import { ROOT } from '../rest/link';
  import { loadPrefs, loadUserToken, savePrefs, saveUserToken } from '../storage/prefs';
  import { linkWith, saveSecret } from '../storage/secrets';
  import { text } from '../text';
  import { brand } from '../ui/brand/brand.svelte';
  import LegalLinks from '../ui/brand/LegalLinks.svelte';
  import Logo from '../ui/brand/Logo.svelte';
  import Icon from '../ui/Icon.svelte';
  import LanguageChoice from '../ui/LanguageChoice.svelte';
  import ThemeChoice from '../ui/ThemeChoice.svelte';

  const words = text.landing;
  // The node injects these settings into the HTML.
  const guestsCanStart = document.body.dataset['guests'] !== undefined;
  const guestsCanEncrypt = document.body.dataset['noEncryption'] === undefined;

  let name = $state(loadPrefs().name);
  let busy = $state(false);
  let error = $state('');

  async function create(secret?: MeetingSecret): Promise<void> {
    busy = true;
    error = '';
    const host = name.trim();
    savePrefs({ name: host });
    try {
      location.assign(linkWith(`${ROOT}m/${await newMeeting(host, secret)}`, secret));
    } catch (cause) {
      busy = false;
      error = errorMessage(cause);
    }
  }

  function submit(event: SubmitEvent): void {
    event.preventDefault();
    void create();
  }

  async function newMeeting(host: string, secret: MeetingSecret | undefined): Promise<string> {
    const api = new PageApi(ROOT, { userToken: loadUserToken() });
    const name = host === '' ? text.profile.guest : host;
    const id = await api.withValidToken(async () => {
      if (api.userToken === undefined) saveUserToken(await api.signInAsGuest(name));
      return api.createMeeting(words.meetingName(host), { e2ee: secret !== undefined, groupsCanWork: true });
    });
    if (secret !== undefined) saveSecret(id, secret);
    await api.startMeeting(id);
    // Join now to get a rejoin token, since the host may close the tab before connecting. The meeting page joins again
    // in any case.
    const browser = browserName(navigator.userAgent);
    const request = { name, password: undefined, video: false, audio: false, screen: false, browser };
    await api.join(id, request).catch(() => undefined);
    return id;
  }
</script>

<svelte:head><title>{brand.name}</title></svelte:head>

<div class="page page-frame">
  <header class="flex-row">
    <Logo />
    {#if guestsCanStart}<a class="button plain small" href="{ROOT}login" data-testid="sign-in">{words.signIn}</a>{/if}
  </header>
  <main>
    <div class="intro">
      <h1>{words.title}</h1>
      <p class="quiet">{guestsCanStart ? words.subtitle : words.subtitleWithAccounts}</p>
    </div>
    <div class="cards">
      <div class="card loose-stack">
        <h2>{words.join}</h2>
        <JoinField />
      </div>
      {#if guestsCanStart}
        <div class="card loose-stack">
          <h2>{words.start}</h2>
          <form class="loose-stack" onsubmit={submit}>
            <label class="field">
              <span>{text.profile.name}</span>
              <input
                bind:value={name}
                name="name"
                autocomplete="name"
                maxlength="80"
                placeholder={text.profile.namePlaceholder}
                data-testid="host-name"
              />
            </label>
            <button class="button" disabled={busy} data-testid="create">
              <Icon name="video-plus" />{busy ? words.starting : words.newMeeting}
            </button>
          </form>
          {#if guestsCanEncrypt}<NewSecretButton isBusy={busy} onchoose={(secret) => void create(secret)} />{/if}
          {#if error !== ''}<p class="error error-text" role="alert">{error}</p>{/if}
        </div>
      {:else}
        <div class="card loose-stack">
          <h2>{words.start}</h2>
          <p>{words.signInHint}</p>
          <a class="button" href="{ROOT}login" data-testid="sign-in">{words.signIn}</a>
        </div>
      {/if}
    </div>
    <RecentMeetings />
  </main>
  <aside aria-label={text.settings.title}>
    <LanguageChoice />
    <ThemeChoice />
  </aside>
  <LegalLinks />
</div>

<style>
  aside {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(14rem, 100%), 18rem));
    align-items: start;
    justify-content: center;
    gap: 0.75rem;
    margin-top: 2rem;
    font-size: 0.92rem;
  }

  header .button {
    flex: none;
  }

  header {
    justify-content: space-between;
    gap: 0.75rem;
  }

  main {
    display: grid;
    align-self: center;
    gap: 2.4rem;
    width: 100%;
    max-width: 58rem;
    margin: 0 auto;
    padding: 2.5rem 0 8vh;
  }

  .intro {
    display: grid;
    gap: 0.8rem;
  }

  .intro p {
    font-size: 1.1rem;
  }

  .cards {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(100%, 19rem), 1fr));
    gap: 1.25rem;
  }

  .card {
    align-content: start;
    padding: 1.6rem;
    border: 1px solid var(--line);
    border-radius: var(--radius-l);
    background: var(--surface);
    box-shadow: var(--lift);
  }

  h2 {
    font-size: 1.1rem;
    font-weight: 620;
  }

  .card :global(.field input) {
    background: var(--ground);
  }

  .error {
    font-size: 0.92rem;
  }
</style>
