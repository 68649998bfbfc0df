<script lang="ts">
  // Edits a policy. Nothing changes until it is saved, and what can't be undone is shown first.
  import { type Api, replacePolicy, Retention, type RetentionPreview, type TaggedPolicy } from '@plenary/client';

  import { usePage } from '../../portal/context';
  import { Query } from '../../portal/query.svelte';
  import { errorMessage } from '../../rest/errors';
  import { Requests } from '../../rest/requests.svelte';
  import AttendeeDefaults from './AttendeeDefaults.svelte';
  import DefaultFields from './DefaultFields.svelte';
  import {
    explicit,
    isSame,
    type Loss,
    lossesOf,
    type Preset,
    presetOf,
    PRESETS,
    shortensRetention,
    withDenials,
    withPreset,
  } from './draft';
  import { policiesText as words } from './en-portal';
  import PresetChoice from './PresetChoice.svelte';
  import PrivacyFields from './PrivacyFields.svelte';
  import RetentionFields from './RetentionFields.svelte';
  import ReviewDialog from './ReviewDialog.svelte';
  import RoleFields from './RoleFields.svelte';

  let { api, details, hasTelephone }: { api: Api; details: TaggedPolicy; hasTelephone: boolean } = $props();

  // The form starts from the policy as it was when the page opened.
  // svelte-ignore state_referenced_locally
  const { policy: initial, presets, known_roles: knownRoles, retention_limits: limits } = details;
  const page = usePage();
  const requests = new Requests(errorMessage);
  const query = new Query();
  const suggested = query.oneOf('preset', PRESETS);
  // After a reload, the saved policy must not be hidden behind the suggestion.
  query.set({ preset: '' });

  // svelte-ignore state_referenced_locally
  let { etag } = details;
  let stored = $state.raw(explicit(initial));
  let policy = $state(withPreset(initial, suggested === undefined ? initial : presets[suggested]));
  let wasSaved = $state(false);
  let review = $state.raw<{ losses: Loss[]; preview: RetentionPreview | undefined } | undefined>();
  const isChanged = $derived(!isSame(policy, stored));
  /** The preset `open` changes nothing, but still has to be saved as the administrator's choice. */
  const isUnsaved = $derived(isChanged || (!details.chosen && !wasSaved));

  function choose(preset: Preset): void {
    policy = withPreset(policy, presets[preset]);
  }

  async function save(): Promise<void> {
    const [sent, before] = [$state.snapshot(policy), stored];
    const confirmsDeletion = review?.preview !== undefined;
    // The page may have been open for days, and saving replaces the whole policy.
    const saved = await replacePolicy(api, withDenials(sent), { confirmsDeletion, ifMatch: etag });
    [stored, etag] = [explicit(saved.policy), saved.etag];
    // Show the server's spelling, unless the user has gone on editing.
    if (isSame(policy, sent)) policy = structuredClone(stored);
    wasSaved = true;
    if (stored.idle_minutes !== before.idle_minutes) void page?.idle.renew();
  }

  async function previewRetention(): Promise<RetentionPreview> {
    const { meeting_days: days, occurrence_days: occurrences, recording_days: recordings } = policy.retention;
    return new Retention(api).preview({
      days: days ?? undefined,
      occurrence_days: occurrences ?? undefined,
      recording_days: recordings ?? undefined,
    });
  }

  async function submit(): Promise<void> {
    const losses = lossesOf(policy, stored, knownRoles);
    const preview = shortensRetention(policy, stored) ? await previewRetention() : undefined;
    if (losses.length > 0 || preview) review = { losses, preview };
    else await save();
  }
</script>

<svelte:window onbeforeunload={(event) => isChanged && event.preventDefault()} />

<form
  class="stack"
  data-testid="policy-form"
  onsubmit={(event) => {
    event.preventDefault();
    void requests.create(submit);
  }}
>
  <PresetChoice preset={presetOf(policy, presets)} onchoose={choose} />
  <RoleFields bind:policy {knownRoles} {hasTelephone} />
  <DefaultFields bind:policy {hasTelephone} />
  <AttendeeDefaults bind:policy />
  <RetentionFields bind:policy {limits} />
  <PrivacyFields bind:policy />
  <div class="actions wrap-row">
    <button class="button" data-testid="save-policy">{words.save}</button>
    <p role="status" data-testid="policy-status">{isUnsaved ? words.unsaved : wasSaved ? words.saved : ''}</p>
    {#if requests.error !== ''}<p class="error-text break-anywhere" role="alert">{requests.error}</p>{/if}
  </div>
</form>
{#if review}<ReviewDialog {...review} onconfirm={save} onclose={() => (review = undefined)} />{/if}

<style>
  /* A field that gets the focus must not end up behind the button. */
  form :global(:is(input, select, button)) {
    scroll-margin-bottom: 6rem;
  }

  .actions {
    position: sticky;
    bottom: 0;
    gap: 0.25rem 1rem;
    padding-block: 0.75rem;
    border-top: 1px solid var(--line);
    background: var(--ground);
  }
</style>
