<script lang="ts">
  // The page where administrators search the audit trail.
  import { type AuditQuery, AuditTrail } from '@plenary/client';

  import { type Choice, findMeetings, findPeople } from '../../portal/administration/choices';
  import DayField from '../../portal/administration/DayField.svelte';
  import Picker from '../../portal/administration/Picker.svelte';
  import Card from '../../portal/Card.svelte';
  import { isDay } from '../../portal/days';
  import Empty from '../../portal/Empty.svelte';
  import { Paged } from '../../portal/paged.svelte';
  import PagedView from '../../portal/PagedView.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import { Query } from '../../portal/query.svelte';
  import type { Session } from '../../portal/session';
  import { addDays, startOfDay } from '../../portal/wall-clock';
  import { portalText } from '../../text/portal';
  import { zone } from '../../text/time';
  import AuditEntries from './AuditEntries.svelte';
  import { type AuditLabels, auditText as words } from './en-portal';

  let { session, labels }: { session: Session; labels: AuditLabels } = $props();

  const shared = portalText.administration;
  const query = new Query();
  /** The names of the chosen person and meeting, by id. After a reload, the entries have them. */
  const names = $state<Partial<Record<string, string>>>({});

  const person = $derived(query.get('person'));
  const meeting = $derived(query.get('meeting'));
  const action = $derived(query.get('action'));
  const from = $derived(query.get('from'));
  const to = $derived(query.get('to'));
  const isFiltered = $derived([person, meeting, action, from, to].some((value) => value !== ''));
  const list = $derived.by(() => {
    const filter: AuditQuery = {
      user_id: person,
      meeting_id: meeting,
      action,
      from: isDay(from) ? startOfDay(from, zone()) : undefined,
      to: isDay(to) ? startOfDay(addDays(to, 1), zone()) : undefined,
    };
    return new Paged((cursor) => new AuditTrail(session.api).list({ ...filter, cursor, limit: 50 }));
  });

  function choose(filter: 'person' | 'meeting', choice: Omit<Choice, 'detail'> | undefined): void {
    if (choice !== undefined) names[choice.id] = choice.name;
    query.set({ [filter]: choice?.id ?? '' });
  }

  const reset = (): void => query.set({ person: '', meeting: '', action: '', from: '', to: '' });
</script>

<PageHeader title={words.title} description={words.intro} />
<Card>
  <div class="stack" role="search">
    <div class="form-row">
      <Picker
        label={words.person}
        placeholder={words.anyone}
        chosen={person === '' ? undefined : (names[person] ?? list.items[0]?.name ?? words.chosenPerson)}
        testid="audit-person"
        find={(text) => findPeople(session.api, text)}
        onchoose={(choice) => choose('person', choice)}
      />
      <label class="field">
        <span>{words.action}</span>
        <select value={action} onchange={({ currentTarget }) => query.set({ action: currentTarget.value })}>
          <option value="">{words.anyAction}</option>
          {#each Object.entries(labels.groups) as [prefix, group] (prefix)}
            <optgroup label={group}>
              <option value={prefix}>{words.allOf(group)}</option>
              {#each Object.entries(labels.actions).filter(([name]) => name.startsWith(prefix)) as [name, label] (name)}
                <option value={name}>{label}</option>
              {/each}
            </optgroup>
          {/each}
        </select>
      </label>
      <Picker
        label={words.meeting}
        placeholder={words.anyMeeting}
        chosen={meeting === '' ? undefined : (names[meeting] ?? list.items[0]?.meeting_name ?? words.chosenMeeting)}
        testid="audit-meeting"
        find={(text) => findMeetings(session.api, text)}
        onchoose={(choice) => choose('meeting', choice)}
      />
    </div>
    <div class="form-row">
      <DayField label={shared.from} value={from} onchange={(day) => query.set({ from: day })} />
      <DayField label={shared.to} value={to} onchange={(day) => query.set({ to: day })} />
      <button type="button" class="button plain" disabled={!isFiltered} onclick={reset}>{words.reset}</button>
    </div>
  </div>
  <PagedView {list}>
    {#snippet empty()}
      {#if isFiltered}
        <Empty icon="search" title={words.noMatch} hint={words.noMatchHint} />
      {:else}
        <Empty icon="shield" title={words.none} />
      {/if}
    {/snippet}
    {#snippet children(entries)}<AuditEntries {entries} {labels} onchoose={choose} />{/snippet}
  </PagedView>
</Card>
