<script lang="ts">
  // Chooses with whom a recording is shared, what they may do and for how long, and shows the link.
  import { hasRight, type RecordingShare, type ShareAudience, type StoredRecordings } from '@plenary/client';
  import { tick } from 'svelte';

  import { usePage } from '../../portal/context';
  import CopyButton from '../../portal/CopyButton.svelte';
  import { instantOf, wallClock } from '../../portal/wall-clock';
  import { errorMessage } from '../../rest/errors';
  import { Requests } from '../../rest/requests.svelte';
  import { dateTime, zone } from '../../text/time';
  import { SHARE_LEVELS, type ShareAccess } from './access';
  import AccessField from './AccessField.svelte';
  import { sharesText as words } from './en-portal';

  interface Props {
    recordings: StoredRecordings;
    id: string;
    share: RecordingShare | null;
    onchange: (share: RecordingShare | null) => void;
  }

  let { recordings, id, share, onchange }: Props = $props();

  const AUDIENCES: ShareAudience[] = ['invitees', 'organisation', 'anyone'];
  const DAYS = [1, 7, 30, 90, 365];
  const DAY_MS = 24 * 3_600_000;
  const ON_DATE = 'date';

  const page = usePage();
  /** Someone who may no longer host can only stop sharing. */
  const mayShare = $derived(hasRight(page?.policy, 'host'));
  /** Someone with more rights may have shared it with anyone. */
  const audiences = $derived(
    AUDIENCES.filter((one) => one !== 'anyone' || one === share?.audience || hasRight(page?.policy, 'share_publicly')),
  );
  const requests = new Requests(errorMessage);
  // The form starts with the current share, and starts again whenever that changes.
  let audience = $derived(share?.audience ?? 'invitees');
  /** A number of days from now, the current expiry, `ON_DATE`, or `null` for never. */
  let expiry = $derived<number | string | null>(share === null ? 30 : share.expires_at);
  const current = $derived(share === null ? 'play' : ((share.access ?? 'tracks') as ShareAccess));
  let access = $derived(current);
  let lastDay = $state('');
  let wasStopped = $state(false);
  let form: HTMLFormElement | undefined = $state();
  const isChanged = $derived(audience !== share?.audience || expiry !== share.expires_at || access !== current);

  async function save(): Promise<void> {
    const fixed = expiry === ON_DATE ? instantOf({ date: lastDay, time: '23:59' }, zone()) : expiry;
    const end = typeof fixed === 'number' ? Date.now() + fixed * DAY_MS : fixed;
    await show(await recordings.share(id, audience, end === null ? null : new Date(end), access));
  }

  async function stop(): Promise<void> {
    await recordings.stopSharing(id);
    await show(null);
  }

  /** Also moves the focus, because the pressed button disappears. */
  async function show(now: RecordingShare | null): Promise<void> {
    wasStopped = now === null;
    onchange(now);
    await tick();
    form?.querySelector('button')?.focus();
  }
</script>

<form
  class="stack"
  bind:this={form}
  onsubmit={(event) => {
    event.preventDefault();
    void requests.create(save);
  }}
>
  {#if mayShare}
    <fieldset class="bare-box">
      <legend class="field-hint">{words.who}</legend>
      {#each audiences as one (one)}
        <label>
          <input type="radio" name="audience" value={one} data-testid="audience-{one}" bind:group={audience} />
          <span>
            {words.audiences[one].name}
            <small class="quiet" class:visually-hidden={one !== audience}>{words.audiences[one].hint}</small>
          </span>
        </label>
      {/each}
    </fieldset>
    <div class="terms">
      <AccessField label={words.audienceAccess} levels={SHARE_LEVELS} testid="share-access" bind:value={access} />
      <label class="field">
        <span>{words.expiry}</span>
        <select data-testid="share-expiry" bind:value={expiry}>
          {#if share?.expires_at}<option value={share.expires_at}>{dateTime(share.expires_at)}</option>{/if}
          {#each DAYS as days (days)}<option value={days}>{words.inDays(days)}</option>{/each}
          <option value={ON_DATE}>{words.onDate}</option>
          <option value={null}>{words.never}</option>
        </select>
      </label>
      {#if expiry === ON_DATE}
        <label class="field">
          <span>{words.lastDay}</span>
          <input
            class="text-input"
            type="date"
            required
            min={wallClock(new Date(), zone()).date}
            data-testid="share-last-day"
            bind:value={lastDay}
          />
        </label>
      {/if}
    </div>
    <small class="quiet">{words.nothingElse} {words.noEmail}</small>
  {/if}
  <p role="status" class:visually-hidden={share === null && !wasStopped} data-testid="share-state">
    {#if share}
      {words.state(words.audiences[share.audience].name, share.expires_at ? dateTime(share.expires_at) : undefined)}
    {:else if wasStopped}
      {words.stopped}
    {/if}
  </p>
  {#if share && !isChanged}
    <div class="link control-row">
      <input
        class="text-input"
        readonly
        value={share.url}
        aria-label={words.link}
        data-testid="share-link"
        onfocus={({ currentTarget }) => currentTarget.select()}
      />
      <CopyButton value={share.url} label={words.copy} testid="copy-share-link" />
    </div>
  {:else if share?.audience === 'anyone' && audience !== 'anyone'}
    <p class="quiet">{words.newLink}</p>
  {/if}
  {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
  <div class="control-row">
    {#if mayShare && isChanged}
      <button class="button small" data-testid="save-share">{share ? words.save : words.share}</button>
    {/if}
    {#if share}
      <button
        type="button"
        class="button plain small"
        data-testid="stop-sharing"
        onclick={() => void requests.create(stop)}
      >
        {words.stop}
      </button>
    {/if}
  </div>
</form>

<style>
  form {
    gap: 0.8rem;
    padding-top: 0.8rem;
    border-top: 1px solid var(--line);
  }

  legend {
    padding: 0;
    font-weight: 550;
  }

  fieldset label {
    display: flex;
    gap: 0.7rem;
    padding: 0.35rem 0;
    cursor: pointer;
  }

  fieldset input {
    flex: none;
    width: 18px;
    height: 18px;
    margin: 3px 0 0;
    accent-color: var(--accent);
  }

  small {
    display: block;
  }

  [role='status'] {
    font-weight: 600;
  }

  .terms {
    display: grid;
    align-items: start;
    gap: 0.8rem;
  }

  @media (min-width: 560px) {
    .terms {
      grid-template-columns: minmax(0, 3fr) minmax(0, 2fr);
    }
  }

  .link input {
    flex: 1 1 10rem;
    min-width: 0;
  }
</style>
