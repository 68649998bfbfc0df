<script lang="ts">
  // Exports and erases the user's data.
  import { ApiError, eraseMyData, exportMyData, hasRight } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import { type Session, signOut } from '../../portal/session';
  import { Requests } from '../../rest/requests.svelte';
  import { savePrefs } from '../../storage/prefs';
  import Dialog from '../../ui/Dialog.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { saveFile } from '../../ui/save-file';
  import { usersText } from '../accounts/en-portal';
  import { failureMessage } from '../accounts/entering';
  import { myAccountText as words } from './en-portal';

  let { session }: { session: Session } = $props();

  const exporting = new Requests(failureMessage);
  const erasing = new Requests((error) =>
    error instanceof ApiError && error.code === 'CONFLICT' ? usersText.role.last : failureMessage(error),
  );
  const mayErase = $derived(hasRight(session.me.policy, 'erase_self'));
  let isExporting = $state(false);
  let isAsking = $state(false);

  function download(): void {
    void exporting.create(async () => {
      isExporting = true;
      saveFile(await exportMyData(session.api).finally(() => (isExporting = false)), 'my-data.json');
    });
  }

  function erase(event: SubmitEvent): void {
    event.preventDefault();
    void erasing.create(async () => {
      await eraseMyData(session.api);
      savePrefs({ name: '' });
      await signOut();
    });
  }
</script>

<Card title={words.download} description={words.downloadHint}>
  <div class="control-row">
    <button type="button" class="button plain small" data-testid="export-data" onclick={download}>
      <Icon name="download" size={18} />{isExporting ? words.preparing : words.downloadButton}
    </button>
  </div>
  {#if exporting.error !== ''}<p class="error-text" role="alert">{exporting.error}</p>{/if}
</Card>

<Card title={words.erase} description={mayErase ? words.eraseHint : words.eraseDenied}>
  {#if mayErase}
    <div class="control-row">
      <button type="button" class="button plain small erase" data-testid="erase-data" onclick={() => (isAsking = true)}>
        <Icon name="delete" size={18} />{words.eraseButton}
      </button>
    </div>
  {/if}
</Card>

{#if isAsking}
  <Dialog title={words.eraseQuestion} name="erase" onclose={() => (isAsking = false)}>
    <form class="stack" onsubmit={erase}>
      <ul class="tight-stack">
        {#each words.eraseEffects as effect (effect)}<li>{effect}</li>{/each}
        {#if session.me.user_type === 'admin'}<li>{words.eraseAdministrator}</li>{/if}
        {#if !session.me.has_password}<li>{words.eraseAtProvider}</li>{/if}
      </ul>
      <label><input type="checkbox" required data-testid="erase-understood" />{words.eraseUnderstood}</label>
      {#if erasing.error !== ''}<p class="error-text" role="alert">{erasing.error}</p>{/if}
      <div class="control-row end">
        <button type="button" class="button plain small" onclick={() => (isAsking = false)}>{words.cancel}</button>
        <button class="button danger small" data-testid="confirm-erase">{words.eraseConfirm}</button>
      </div>
    </form>
  </Dialog>
{/if}

<style>
  .button.erase {
    color: var(--danger-strong);
  }

  ul {
    margin: 0;
    padding-inline-start: 1.2rem;
  }

  label {
    display: flex;
    gap: 0.6rem;
    align-items: center;
    min-height: 44px;
    font-weight: 600;
  }

  input {
    flex: none;
    width: 1.1rem;
    height: 1.1rem;
    margin: 0;
    accent-color: var(--danger);
  }

  .end {
    justify-content: end;
  }
</style>
