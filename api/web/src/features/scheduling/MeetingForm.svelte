<script lang="ts">
  // The form for a new or an existing meeting. Saving it leads to the meeting's details.
  import { type CurrentUser, hasRight, type InviteeList, type PlannedMeeting, type Scheduling } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import { ROOT } from '../../rest/link';
  import { forgetSecret, saveSecret } from '../../storage/secrets';
  import { zone } from '../../text/time';
  import EncryptionFields from '../encryption/EncryptionFields.svelte';
  import { newChoice, secretOf } from '../encryption/new-secret';
  import { kindOf } from '../moderation/presets';
  import AccessFields from './AccessFields.svelte';
  import AttendeeFields from './AttendeeFields.svelte';
  import { schedulingText } from './en-portal';
  import { schedulingError } from './errors';
  import FeatureFields from './FeatureFields.svelte';
  import { changesOf, type Form, formOf, newcomers, newForm, planOf } from './form';
  import InviteeFields from './InviteeFields.svelte';
  import { noteSaved } from './just-saved';
  import KindFields from './KindFields.svelte';
  import { webinarOf, withEncryption } from './kinds';
  import TimeFields from './TimeFields.svelte';
  import WebinarFields from './WebinarFields.svelte';

  interface Props {
    scheduling: Scheduling;
    me: CurrentUser;
    existing?: { meeting: PlannedMeeting; list: InviteeList };
  }

  let { scheduling, me, existing }: Props = $props();

  const words = schedulingText.form;
  // The form starts from the meeting as it was when the page opened.
  // svelte-ignore state_referenced_locally
  const { meeting, list } = existing ?? {};
  // svelte-ignore state_referenced_locally
  const policy = me.policy;
  const initial =
    meeting && list ? formOf(meeting, list.invitees, zone()) : newForm(new Date(), zone(), policy?.meeting_defaults);
  // svelte-ignore state_referenced_locally
  initial.telephone = me.has_telephone ? initial.telephone === true : undefined;
  const organizer = $derived(list?.organizer ?? { id: me.user_id, email: me.email });

  let form = $state(structuredClone(initial));
  /** What the server has. If only the invitations fail, saving again must not create a second meeting. */
  let stored = $state.raw<{ id: string; form: Form } | undefined>(meeting && { id: meeting.id, form: initial });
  let secretChoice = $state(newChoice());
  let invitees: { settle: () => Promise<boolean> } | undefined = $state();
  let isSaving = $state(false);
  let error = $state('');
  let isCancelling = false;

  /** During an upgrade, the cluster may not have the settings of a webinar yet. */
  const knowsWebinars = $derived(me.cluster_version >= 6);
  const hasWebinarFields = $derived(
    knowsWebinars &&
      (kindOf(form.denied) === 'webinar' ||
        [initial, form].some(({ webinar }) =>
          Object.values(webinar).some((value) => value !== false && value !== 'off'),
        )),
  );

  function warnOfUnsavedChanges(event: BeforeUnloadEvent): void {
    if (!isSaving && !isCancelling && JSON.stringify(form) !== JSON.stringify(initial)) event.preventDefault();
    // The browser's Back button may restore this page.
    isCancelling = false;
  }

  function cancel({ ctrlKey, metaKey, shiftKey, altKey }: MouseEvent): void {
    // With a modifier key, the link doesn't replace this page.
    isCancelling = !(ctrlKey || metaKey || shiftKey || altKey);
  }

  async function save(): Promise<string> {
    const current = { ...$state.snapshot(form), ...(!knowsWebinars && { webinar: webinarOf('meeting') }) };
    const changes = stored && changesOf(current, stored.form);
    const id = stored?.id ?? (await scheduling.create(planOf(current))).id;
    // Reopen first, because invitees get no email about changes to an ended meeting.
    const isMovedAhead = Date.parse(changes?.meeting_start_time ?? '') > Date.now();
    if (meeting?.status === 'ended' && isMovedAhead) await scheduling.reopen(id);
    if (changes && Object.keys(changes).length > 0) await scheduling.update(id, changes);
    if (current.e2ee && !initial.e2ee) saveSecret(id, secretOf(secretChoice));
    else if (!current.e2ee && stored?.form.e2ee) forgetSecret(id);
    stored = { id, form: current };
    return id;
  }

  async function submit(event: SubmitEvent): Promise<void> {
    event.preventDefault();
    if (isSaving) return;
    [isSaving, error] = [true, ''];
    let explain = schedulingError;
    try {
      if ((await invitees?.settle()) === false) {
        [isSaving, error] = [false, schedulingText.people.unresolved];
        return;
      }
      const id = await save();
      explain = (cause) => words.notInvited(schedulingError(cause));
      const recipients = newcomers(form.people, initial.people);
      if (recipients.length > 0) await scheduling.invite(id, recipients);
      const password = form.removesPassword ? '' : form.password;
      noteSaved(id, { isNew: meeting === undefined, invited: recipients.length, ...(password !== '' && { password }) });
      // Replace this page, so that going back doesn't show a form that would create the meeting again.
      location.replace(`${ROOT}m/${id}/details`);
    } catch (cause) {
      [isSaving, error] = [false, explain(cause)];
    }
  }
</script>

<svelte:window onbeforeunload={warnOfUnsavedChanges} />

<form class="one-column" data-testid="schedule-form" onsubmit={(event) => void submit(event)}>
  <div class="general">
    <Card>
      <label class="field">
        <span>{words.title}</span>
        <input
          bind:value={form.title}
          required
          pattern=".*\S.*"
          maxlength="200"
          autocomplete="off"
          data-testid="schedule-title"
          {@attach (input) => (meeting ? undefined : input.focus())}
        />
      </label>
      <KindFields bind:form {policy} />
      <TimeFields bind:form {meeting} />
      <label class="field">
        <span>{words.description}</span>
        <textarea
          class="text-area"
          bind:value={form.description}
          rows="2"
          maxlength="5000"
          data-testid="schedule-description"></textarea>
      </label>
      <label class="field">
        <span>{words.location}</span>
        <input bind:value={form.location} maxlength="500" autocomplete="off" data-testid="schedule-location" />
      </label>
    </Card>
  </div>
  {#if meeting?.status !== 'ended'}
    <div class="people">
      <InviteeFields
        hasPanel={kindOf(form.denied) === 'webinar'}
        bind:this={invitees}
        bind:people={form.people}
        {scheduling}
        {organizer}
        assignsRoles={list === undefined || list.role === 'host'}
        sendsMail={me.sends_mail}
        maySearch={hasRight(policy, 'search_users')}
        invitesOutsiders={hasRight(policy, 'invite_outsiders')}
      />
    </div>
  {/if}
  <div class="options stack">
    <AccessFields bind:form {policy} hasPassword={meeting?.has_password ?? false} />
    {#if hasWebinarFields}
      {@const hasPassword = form.password !== '' || (meeting?.has_password === true && !form.removesPassword)}
      <WebinarFields bind:form {hasPassword} sendsMail={me.sends_mail} />
    {/if}
    <AttendeeFields bind:form {policy} />
    {#if (initial.e2ee || hasRight(policy, 'encrypt')) && kindOf(form.denied) !== 'webinar'}
      <EncryptionFields
        bind:isOn={() => form.e2ee, (on) => Object.assign(form, withEncryption(form, on, policy))}
        bind:choice={secretChoice}
        wasOn={initial.e2ee}
        isLive={meeting?.status === 'live' || meeting?.status === 'paused'}
      />
    {/if}
    <FeatureFields bind:form {policy} />
  </div>
  <div class="actions control-row">
    <button class="button" aria-disabled={isSaving} data-testid="schedule-save">
      {stored ? words.save : words.schedule}
    </button>
    <a class="button plain" href={stored ? `${ROOT}m/${stored.id}/details` : ROOT} onclick={cancel}>{words.cancel}</a>
    {#if error !== ''}<p class="error-text" role="alert" data-testid="schedule-error">{error}</p>{/if}
  </div>
</form>

<style>
  form {
    align-items: start;
    gap: 1rem 1.25rem;
  }

  /* A field that gets the focus must not end up behind the buttons. */
  form :global(:is(input, select, textarea, button)) {
    scroll-margin-bottom: 6rem;
  }

  textarea {
    padding: 0.7rem 0.9rem;
    border-radius: var(--radius-m);
  }

  .actions {
    position: sticky;
    bottom: 0;
    grid-column: 1 / -1;
    align-items: center;
    padding-block: 0.75rem;
    border-top: 1px solid var(--line);
    background: var(--ground);
  }

  [aria-disabled='true'] {
    opacity: 0.6;
  }

  .error-text {
    flex: 1 1 16rem;
    overflow-wrap: anywhere;
  }

  @media (min-width: 900px) {
    form {
      grid-template-columns: minmax(0, 3fr) minmax(0, 2fr);
      grid-template-rows: auto 1fr auto;
    }

    .people {
      grid-area: 1 / 2 / 3;
    }

    .options {
      grid-column: 1;
    }
  }
</style>
