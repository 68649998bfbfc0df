<script lang="ts">
  // Imports users from a CSV file: choose the file, check the preview, and download the links.
  import { ApiError, type ImportedUser, type Invitations, type UserImport } from '@plenary/client';

  import { errorMessage } from '../../rest/errors';
  import Dialog from '../../ui/Dialog.svelte';
  import { saveFile } from '../../ui/save-file';
  import { tableOptions } from '../../ui/table-options';
  import { invitationsText, usersText } from './en-portal';
  import ImportPreview from './ImportPreview.svelte';
  import { csvFile, linkRows, TEMPLATE } from './links-file';
  import { ADMIN } from './roles';

  let { invitations, oninvited, onclose }: { invitations: Invitations; oninvited: () => void; onclose: () => void } =
    $props();

  const words = invitationsText.import;
  /** The codes for which only the server's message says what is wrong with the file. */
  const ABOUT_FILE = ['VALIDATION_FAILED', 'PAYLOAD_TOO_LARGE', 'CONFLICT'];

  let preview = $state.raw<(UserImport & { file: Blob }) | undefined>();
  let result = $state.raw<UserImport | undefined>();
  let sendsEmail = $state(true);
  let isBusy = $state(false);
  let faults = $state.raw<string[]>([]);
  let error = $state('');

  const isInvited = ({ status }: ImportedUser): boolean => status === 'new' || status === 'changed';
  const invited = $derived((result ?? preview)?.people.filter(isInvited) ?? []);
  const administrators = $derived(invited.filter(({ user_type: type }) => type === ADMIN).length);

  async function run(request: () => Promise<void>): Promise<void> {
    if (isBusy) return;
    [isBusy, faults, error] = [true, [], ''];
    try {
      await request();
    } catch (cause) {
      const isAboutFile = cause instanceof ApiError && ABOUT_FILE.includes(cause.code);
      if (isAboutFile) faults = cause.details.length > 0 ? cause.details : [cause.message];
      error = isAboutFile ? words.refused : errorMessage(cause);
    }
    isBusy = false;
  }

  async function read(chosen: File | undefined): Promise<void> {
    preview = undefined;
    if (chosen === undefined) return;
    // Keep a copy, so that the import has the content of the preview even if the file is saved again.
    const file = new Blob([await chosen.arrayBuffer()], { type: 'text/csv' });
    preview = { ...(await invitations.import(file, { isDryRun: true, sendsEmail: true })), file };
  }

  async function invite(file: Blob): Promise<void> {
    result = await invitations.import(file, { sendsEmail });
    oninvited();
  }

  function download(rows: string[][], name: string): void {
    saveFile(csvFile(rows, tableOptions().delimiter === 'semicolon' ? ';' : ','), name);
  }
</script>

<Dialog title={words.title} name="import" {onclose}>
  <div class="stack content" class:wide={preview !== undefined && result === undefined}>
    {#if result === undefined}
      <p class="quiet">
        {words.hint}
        <button type="button" class="link" onclick={() => download(TEMPLATE, 'users.csv')}>{words.template}</button>
      </p>
      <!-- The click clears the choice, so that choosing the corrected file again is a change. -->
      <input
        type="file"
        aria-label={words.file}
        data-testid="import-file"
        onclick={({ currentTarget }) => (currentTarget.value = '')}
        onchange={({ currentTarget }) => void run(() => read(currentTarget.files?.[0]))}
      />
    {/if}
    <p class="summary" role="status" data-testid="import-summary">
      {#if result}
        {words.invited(invited.length)}
        {result.is_mailed && invited.length > 0 ? words.mailed : ''}
      {:else if preview}
        {words.summary(invited.length, preview.people.length - invited.length)}
        {administrators > 0 ? words.administrators(administrators) : ''}
      {:else if isBusy}
        {words.reading}
      {/if}
    </p>
    {#if error !== ''}
      <div role="alert" data-testid="import-faults">
        <p class="error-text">{error}</p>
        <ul>
          {#each faults as fault, index (index)}<li><bdi lang="en">{fault}</bdi></li>{/each}
        </ul>
      </div>
    {/if}
    {#if result}
      {@const rows = linkRows(result.people)}
      <p class="quiet">{words.linksHint}</p>
      <div class="control-row">
        <button
          type="button"
          class="button small"
          data-testid="download-links"
          onclick={() => download(rows, 'invitations.csv')}
          {@attach (button) => button.focus()}
        >
          {words.download}
        </button>
        <button type="button" class="button plain small" onclick={onclose}>{invitationsText.done}</button>
      </div>
    {:else if preview}
      {@const { file, people, ignored_columns: ignored, is_mailed: canMail } = preview}
      {#if ignored.length > 0}<p class="quiet wrap-text">{words.ignored(ignored)}</p>{/if}
      {#if invited.length > 0 && canMail}
        <label><input type="checkbox" data-testid="send-emails" bind:checked={sendsEmail} />{words.send}</label>
      {:else if invited.length > 0}
        <p class="quiet">{words.noMailServer}</p>
      {/if}
      <div class="control-row">
        {#if people.some((person) => isInvited(person) || person.status === 'invited')}
          <button
            type="button"
            class="button small"
            aria-busy={isBusy}
            data-testid="confirm-import"
            onclick={() => void run(() => invite(file))}
          >
            {words.submit(invited.length)}
          </button>
        {/if}
        <button type="button" class="button plain small" onclick={onclose}>{usersText.cancel}</button>
      </div>
      <ImportPreview {people} />
    {/if}
  </div>
</Dialog>

<style>
  .content {
    gap: 0.8rem;
    width: 34rem;
    max-width: 100%;
  }

  .wide {
    width: 54rem;
  }

  .summary {
    font-weight: 600;
  }

  .link {
    padding: 0;
    border: 0;
    background: none;
    color: var(--accent);
    text-decoration: underline;
  }

  ::file-selector-button {
    min-height: 40px;
    margin-inline-end: 0.7rem;
    padding: 0 0.9rem;
    border: 1px solid var(--line);
    border-radius: var(--radius-s);
    background: var(--surface);
    color: var(--text);
    font: inherit;
    font-weight: 600;
    cursor: pointer;
  }

  ul {
    margin: 0.3rem 0 0;
    padding-inline-start: 1.2rem;
    overflow-wrap: anywhere;
  }

  li::first-letter {
    text-transform: uppercase;
  }

  label {
    display: flex;
    align-items: center;
    gap: 0.6rem;
  }

  label input {
    flex: none;
    width: 18px;
    height: 18px;
    margin: 0;
    accent-color: var(--accent);
  }
</style>
