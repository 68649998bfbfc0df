<script lang="ts">
  // The content of the details page.
  import type { Api } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import CopyButton from '../../portal/CopyButton.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import { linkTo, ROOT } from '../../rest/link';
  import { Requests } from '../../rest/requests.svelte';
  import { linkWith, loadSecret } from '../../storage/secrets';
  import { text } from '../../text';
  import { zoneName } from '../../portal/zones';
  import { range, zone } from '../../text/time';
  import ConfirmButton from '../../ui/ConfirmButton.svelte';
  import Icon from '../../ui/Icon.svelte';
  import SecretCard from '../encryption/SecretCard.svelte';
  import PasswordLink from '../meetings/PasswordLink.svelte';
  import { deniedIn, kindOf } from '../moderation/presets';
  import { isPlannedFor } from '../../ui/planned-dates';
  import Materials from '../preparation/Materials.svelte';
  import { Prepared } from '../preparation/prepared.svelte';
  import Registrations from '../registrations/Registrations.svelte';
  import DialInDetails from '../telephone/DialInDetails.svelte';
  import { telephoneText } from '../telephone/en-live';
  import AddToCalendar from './AddToCalendar.svelte';
  import CancelMeeting from './CancelMeeting.svelte';
  import { schedulingText } from './en-portal';
  import { schedulingError } from './errors';
  import { hasStart, recordingOf, waitingRoomOf } from './form';
  import { invitationText, repetition } from './invitation';
  import Invitees from './Invitees.svelte';
  import { takeSaved } from './just-saved';
  import type { Details } from './meeting-details.svelte';
  import Occurrences from './Occurrences.svelte';

  let { api, details, sendsMail }: { api: Api; details: Details; sendsMail: boolean } = $props();

  const { details: words, access, features, kinds, inZone } = schedulingText;
  const meeting = $derived(details.meeting);
  // svelte-ignore state_referenced_locally
  const saved = takeSaved(details.meeting.id);
  const path = $derived(`${ROOT}m/${meeting.id}`);
  // svelte-ignore state_referenced_locally
  let secret = $state.raw(loadSecret(details.meeting.id));
  const link = $derived(linkWith(linkTo(location.origin, meeting.code ?? meeting.id), secret));
  /** The link that bypasses the password, which hosts put into the invitation. */
  let passingLink = $state<string | undefined>();
  const links = {
    invitationLink: () => details.scheduling.invitationLink(meeting.id),
    revokeInvitationLink: () => details.scheduling.revokeInvitationLink(meeting.id),
  };
  const hasEnded = $derived(meeting.status === 'ended');
  const next = $derived(details.upcoming[0]);
  const when = $derived.by(() => {
    if (meeting.recurrence && !next) return words.noMore;
    if (!hasStart(meeting)) return words.noTime;
    const [start, end] = next
      ? [next.start_time, next.end_time]
      : [meeting.meeting_start_time, meeting.meeting_end_time];
    return inZone(range(start, end), zoneName(zone()));
  });
  const kind = $derived(kinds[kindOf(deniedIn(meeting.attendee_permissions))].name);
  const isRegistering = $derived((meeting.webinar?.registration ?? 'off') !== 'off');
  const organizer = $derived(details.list.organizer.name);
  const requests = new Requests(schedulingError);

  // svelte-ignore state_referenced_locally
  const prepared = new Prepared(api, details.meeting.id, details.list.invitees);
  // svelte-ignore state_referenced_locally
  if (details.canEdit) void requests.run(prepared.load());
  /** What the rows of the dates don't show, apart from the later dates that they don't list yet. */
  const undated = $derived(
    prepared.where((date) => {
      const starts = details.upcoming.map(({ id }) => id);
      if (date === undefined || !meeting.recurrence) return true;
      const isLater = details.hasMore && Date.parse(date) > Date.parse(starts.at(-1) ?? '');
      return !isLater && !starts.some((start) => isPlannedFor(date, start, starts));
    }),
  );

  async function startMeeting(): Promise<void> {
    await api.startMeeting(meeting.id, { keepScheduled: true });
    location.assign(path);
  }

  const endMeeting = (): Promise<void> => details.change(api.endMeeting(meeting.id, { keepScheduled: true }));
  const reopen = (): Promise<void> => details.change(details.scheduling.reopen(meeting.id));
  const replaceCode = (): Promise<void> => details.change(details.scheduling.replaceTelephoneCode(meeting.id));
</script>

{#snippet fact(name: string, value: string | undefined, testid?: string)}
  {#if value}
    <dt class="field-hint">{name}</dt>
    <dd data-testid={testid}>{value}</dd>
  {/if}
{/snippet}

<PageHeader title={meeting.meeting_name}>
  {#if !hasEnded && details.canEdit && !details.isLive}
    <button
      type="button"
      class="button small"
      data-testid="details-join"
      onclick={() => void requests.create(startMeeting)}
    >
      <Icon name="camera" size={18} />{words.start}
    </button>
  {:else if !hasEnded}
    <a class="button small" href={path} data-testid="details-join"><Icon name="camera" size={18} />{words.join}</a>
  {/if}
  {#if meeting.started_at !== null}
    <a class="button small" class:plain={!hasEnded} href="{path}/recap" data-testid="details-recap">{words.recap}</a>
  {/if}
  {#if details.canEdit && hasEnded && !meeting.is_personal}
    <button
      type="button"
      class="button plain small"
      data-testid="details-reopen"
      onclick={() => void requests.create(reopen)}
    >
      {words.reopen}
    </button>
  {/if}
  {#if details.canEdit}
    <a class="button plain small" href="{path}/edit" data-testid="details-edit">
      <Icon name="edit" size={18} />{meeting.recurrence ? words.editSeries : words.edit}
    </a>
  {/if}
  {#if details.list.role === 'host' && !details.isLive}<CancelMeeting {details} {sendsMail} />{/if}
  {#if details.canEdit && details.isLive}
    <ConfirmButton
      label={text.controls.end}
      question={text.call.endQuestion}
      confirm={text.call.endNow}
      testid="details-end"
      confirmtestid="details-end-now"
      onconfirm={() => void requests.create(endMeeting)}
    />
  {/if}
</PageHeader>
{#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
{#if saved}
  <p class="saved" role="status" data-testid="details-saved">
    {saved.isNew ? words.scheduled : words.saved}
    {saved.invited > 0 && sendsMail ? words.mailed(saved.invited) : ''}
  </p>
{/if}
<div class="columns one-column">
  <div class="stack">
    <Card>
      <dl class="one-column">
        <dt class="field-hint">{meeting.recurrence ? words.next : words.when}</dt>
        <dd data-testid="details-when">
          {when}
          {#if details.isLive}<span class="badge good">{words.live}</span>{/if}
          {#if hasEnded}<span class="badge">{words.ended}</span>{/if}
        </dd>
        {@render fact(words.repeats, repetition(meeting), 'details-repeats')}
        {@render fact(words.location, meeting.meeting_location)}
        {@render fact(words.description, meeting.meeting_description)}
        {#if !hasEnded}
          <dt class="field-hint">{words.link}</dt>
          <dd><a href={link} dir="ltr" data-testid="details-link">{link}</a></dd>
          {@render fact(words.code, meeting.code, 'details-code')}
          {#if saved?.password}
            <dt class="field-hint">{access.password}</dt>
            <dd>{saved.password}<small class="quiet">{access.passwordOnce}</small></dd>
          {:else}
            {@render fact(access.password, meeting.has_password ? access.passwordSet : access.noPassword)}
          {/if}
          {@render fact(kinds.title, kinds.summary(kind, meeting.max_participants), 'details-kind')}
          {@render fact(
            access.who,
            isRegistering ? access.registered : meeting.guests_allowed ? access.anyone : access.signedIn,
          )}
          {@render fact(access.waitingRoom, access.waitingRooms[waitingRoomOf(meeting)])}
          {@render fact(features.recording, features.recordings[meeting.e2ee ? 'off' : recordingOf(meeting)])}
        {/if}
      </dl>
      {#if !hasEnded}
        <div class="control-row">
          <CopyButton value={link} label={words.copyLink} testid="copy-link" />
          <CopyButton
            value={invitationText({ meeting, next, organizer, link: passingLink ?? link, password: saved?.password })}
            label={words.copyInvitation}
            testid="copy-invitation"
          />
          {#if next}<AddToCalendar {details} {next} />{/if}
        </div>
        {#if meeting.has_password && details.canEdit}<PasswordLink
            {link}
            {links}
            onlink={(one) => (passingLink = one)}
          />{/if}
      {/if}
    </Card>
    {#if meeting.telephone}
      <Card title={telephoneText.title}>
        <DialInDetails dialIn={meeting.telephone} onreplace={details.canEdit ? replaceCode : undefined} />
      </Card>
    {/if}
    {#if meeting.e2ee && !hasEnded}
      <SecretCard meeting={meeting.id} code={meeting.code ?? undefined} isHost={details.canEdit} bind:secret />{/if}
    {#if details.canEdit}<Registrations {api} {meeting} />{/if}
    {#if meeting.recurrence}<Occurrences {details} {prepared} {sendsMail} recurrence={meeting.recurrence} />{/if}
    {#if details.canEdit && !hasEnded}
      <Materials {prepared} materials={undated} features={meeting.features} />
    {/if}
  </div>
  <Invitees
    list={details.list}
    lacksMail={details.canEdit && !sendsMail && !hasEnded}
    explains={details.canEdit && !hasEnded}
  />
</div>

<style>
  .saved {
    padding: 0.7rem 1rem;
    border-radius: var(--radius-m);
    background: var(--good-soft);
    color: var(--good-text);
    font-weight: 550;
  }

  .columns {
    align-items: start;
    gap: 1rem 1.25rem;
  }

  dl {
    margin: 0 0 -0.6rem;
  }

  dd {
    margin: 0 0 0.6rem;
    overflow-wrap: anywhere;
    white-space: pre-line;
  }

  small {
    display: block;
  }

  @media (min-width: 560px) {
    dl {
      grid-template-columns: max-content minmax(0, 1fr);
      align-items: baseline;
      column-gap: 1.75rem;
    }
  }

  @media (min-width: 900px) {
    .columns {
      grid-template-columns: minmax(0, 3fr) minmax(0, 2fr);
    }
  }
</style>
