<script lang="ts">
  // Imports users from a CSV file: choose the file, check and correct the preview, and download the links.
  import { ApiError, type ImportedUser, type ImportOptions, type Invitations, type UserImport } from '@plenary/client';

  import { errorMessage } from '../../rest/errors';
  import Dialog from '../../ui/Dialog.svelte';
  import { saveFile } from '../../ui/save-file';
  import { tableOptions } from '../../ui/table-options';
  import { invitationsText, usersText } from './en-portal';
  import { encodingLabel, ENCODINGS } from './encodings';
  import ImportColumns from './ImportColumns.svelte';
  import ImportPreview from './ImportPreview.svelte';
  import { csvFile, linkRows, TEMPLATE } from './links-file';
  import { ADMIN } from './roles';

  let { invitations, oninvited, onclose }: { invitations: Invitations; oninvited: () => void; onclose: () => void } =
    $props();

  const words = invitationsText.import;
  /** The codes for which only the server's message says what is wrong with the file. */
  const ABOUT_FILE = ['VALIDATION_FAILED', 'PAYLOAD_TOO_LARGE', 'CONFLICT'];

  let file = $state.raw<Blob | undefined>();
  let corrections = $state.raw<Pick<ImportOptions, 'encoding' | 'columns'>>({});
  let preview = $state.raw<UserImport | undefined>();
  let result = $state.raw<UserImport | undefined>();
  let sendsEmail = $state(true);
  let activity = $state<'reading' | 'inviting' | undefined>();
  let faults = $state.raw<string[]>([]);
  let error = $state('');
  /** Counts the requests, so that the response to an outdated preview is dropped. */
  let latest = 0;

  const isInvited = ({ status }: ImportedUser): boolean => status === 'new' || status === 'changed';
  const invited = $derived((result ?? preview)?.people.filter(isInvited) ?? []);
  const administrators = $derived(invited.filter(({ user_type: type }) => type === ADMIN).length);
  const isImportable = $derived(preview?.faults.length === 0);
  /** The server reads no row until the administrator has confirmed or corrected its guess of the columns. */
  const hasUnclearColumns = $derived(
    preview?.faults.length === 1 &&
      preview.people.length + preview.skipped.length === 0 &&
      corrections.columns === undefined,
  );
  /** The response has the last word, because a byte-order mark overrides the choice. */
  const encoding = $derived(
    (activity === undefined ? preview?.encoding : undefined) ?? corrections.encoding ?? preview?.encoding ?? '',
  );

  function showFailure(cause: unknown): void {
    const isAboutFile = cause instanceof ApiError && ABOUT_FILE.includes(cause.code);
    faults = [];
    if (isAboutFile) faults = cause.details.length > 0 ? cause.details : [cause.message];
    error = isAboutFile ? words.refused : errorMessage(cause);
  }

  async function read(content: Blob | Promise<Blob>): Promise<void> {
    const request = ++latest;
    activity = 'reading';
    try {
      const copy = await content;
      if (request !== latest) return;
      file = copy;
      const options = { ...corrections, isDryRun: true, listsFaults: true, sendsEmail: true };
      const response = await invitations.import(copy, options);
      if (request !== latest) return;
      [preview, faults, error] = [response, response.faults, response.faults.length > 0 ? words.refused : ''];
    } catch (cause) {
      if (request !== latest) return;
      preview = undefined;
      showFailure(cause);
    }
    activity = undefined;
  }

  function choose(chosen: File | undefined): void {
    if (chosen === undefined) return;
    [file, preview, corrections, faults, error] = [undefined, undefined, {}, [], ''];
    // Keep a copy, so that the import has the content of the preview even if the file is saved again.
    void read(chosen.arrayBuffer().then((bytes) => new Blob([bytes], { type: 'text/csv' })));
  }

  function correct(change: typeof corrections): void {
    corrections = { ...corrections, ...change };
    if (file !== undefined) void read(file);
  }

  async function invite(): Promise<void> {
    if (activity !== undefined || file === undefined) return;
    [activity, faults, error] = ['inviting', [], ''];
    try {
      result = await invitations.import(file, { ...corrections, sendsEmail });
      oninvited();
    } catch (cause) {
      showFailure(cause);
    }
    activity = undefined;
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
        disabled={activity === 'inviting'}
        onclick={({ currentTarget }) => (currentTarget.value = '')}
        onchange={({ currentTarget }) => choose(currentTarget.files?.[0])}
      />
    {/if}
    <p class="summary" role="status" data-testid="import-summary">
      {#if result}
        {words.invited(invited.length)}
        {result.is_mailed && invited.length > 0 ? words.mailed : ''}
      {:else if preview && isImportable}
        {words.summary(invited.length, preview.people.length + preview.skipped.length - invited.length)}
        {administrators > 0 ? words.administrators(administrators) : ''}
      {:else if activity === 'reading'}
        {words.reading}
      {/if}
    </p>
    {#if error !== ''}
      <div role="alert" data-testid="import-faults">
        {#if !hasUnclearColumns}<p class="error-text">{error}</p>{/if}
        <ul>
          {#each faults as fault, index (index)}<li><bdi lang="en">{fault}</bdi></li>{/each}
        </ul>
      </div>
    {/if}
    {#if result === undefined && file && (preview !== undefined || error !== '')}
      <div class="stack settings" inert={activity === 'inviting'}>
        <label class="field encoding">
          <span>{words.encoding}</span>
          <select data-testid="import-encoding" bind:value={() => encoding, (value) => correct({ encoding: value })}>
            {#if !ENCODINGS.includes(encoding)}<option value={encoding}>{encoding}</option>{/if}
            {#each ENCODINGS as name (name)}<option value={name}>{encodingLabel(name)}</option>{/each}
          </select>
        </label>
        {#if preview?.is_encoding_guessed && !hasUnclearColumns}
          <p class="guessed warn-colours" data-testid="encoding-guessed">{words.encodingGuessed}</p>
        {/if}
        {#if preview}
          <ImportColumns
            columns={preview.columns}
            chosen={corrections.columns}
            onchange={(fields) => correct({ columns: fields })}
          />
        {/if}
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
      {@const { people, skipped, columns, is_mailed: canMail } = preview}
      {#if isImportable && invited.length > 0 && canMail}
        <label class="send">
          <input type="checkbox" data-testid="send-emails" bind:checked={sendsEmail} />{words.send}
        </label>
      {:else if isImportable && invited.length > 0}
        <p class="quiet">{words.noMailServer}</p>
      {/if}
      <div class="control-row">
        {#if isImportable && people.some((person) => isInvited(person) || person.status === 'invited')}
          <button
            type="button"
            class="button small"
            aria-busy={activity !== undefined}
            data-testid="confirm-import"
            onclick={() => void invite()}
          >
            {words.submit(invited.length)}
          </button>
        {:else if hasUnclearColumns}
          <button
            type="button"
            class="button small"
            data-testid="confirm-columns"
            onclick={() => correct({ columns: columns.map(({ field }) => field) })}
          >
            {words.useColumns}
          </button>
        {/if}
        <button type="button" class="button plain small" onclick={onclose}>{usersText.cancel}</button>
      </div>
      {#if people.length + skipped.length > 0}<ImportPreview {people} {skipped} />{/if}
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

  .settings {
    gap: 0.8rem;
  }

  .encoding {
    max-width: 34rem;
  }

  .guessed {
    padding: 0.65rem 0.8rem;
    border-radius: var(--radius-s);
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

  .send {
    display: flex;
    align-items: center;
    gap: 0.6rem;
  }

  .send input {
    flex: none;
    width: 18px;
    height: 18px;
    margin: 0;
    accent-color: var(--accent);
  }
</style>
