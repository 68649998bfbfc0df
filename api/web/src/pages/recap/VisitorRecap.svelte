<script lang="ts">
  // The recap for guests and others who can only play recordings. It says why the rest is missing.
  import { Api, Recap } from '@plenary/client';

  import { unlessRefused } from '../../features/attendance/selection';
  import type { Entry } from '../../features/meetings/entry.svelte';
  import { returningText } from '../../features/participants/en';
  import RemoveMe from '../../features/recordings/RemoveMe.svelte';
  import Card from '../../portal/Card.svelte';
  import Empty from '../../portal/Empty.svelte';
  import Loaded from '../../portal/Loaded.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import { signIn } from '../../portal/session';
  import { isPersonalInvitation, ROOT } from '../../rest/link';
  import { rememberSecret } from '../../storage/prefs';
  import { rememberedPeople } from '../../storage/remembered';
  import { text } from '../../text';
  import { recapText } from './en-portal';
  import RecordingsCard from './RecordingsCard.svelte';

  let { entry, meeting }: { entry: Entry; meeting: string } = $props();

  const words = recapText.visitor;
  const { person } = $derived(entry.api);
  const invitation = $derived(entry.isKnown ? undefined : rememberSecret('invitation', meeting, undefined));
  const kind = $derived(
    person ? 'guest' : entry.isKnown ? 'stranger' : isPersonalInvitation(invitation) ? 'invited' : 'unknown',
  );
  /** An email invitation admits its owner to the recordings that are shared with invitees. */
  const api = $derived(kind === 'invited' ? new Api(ROOT, { userToken: invitation }) : entry.recordingsApi());
  const recordings = $derived(
    kind === 'unknown'
      ? Promise.resolve(undefined)
      : unlessRefused(new Recap(api, meeting).recordings(undefined, { compose: false })),
  );
</script>

<PageHeader title={entry.preview?.name ?? recapText.title} />
<Loaded promise={recordings}>
  {#snippet children(list = [])}
    {#if list.length > 0}
      <RecordingsCard {api} {meeting} recordings={list} />
    {:else if kind === 'guest' || kind === 'invited'}
      <Card><Empty icon="record" title={words.noRecordings} /></Card>
    {/if}
    <Card title={kind === 'guest' ? words.guest(entry.name) : words[kind]} testid="recap-limits">
      <p class="quiet">{words.hints[kind]}</p>
      {#if kind !== 'stranger'}
        <div class="control-row">
          <button type="button" class="button" data-testid="sign-in" onclick={signIn}>{text.landing.signIn}</button>
          {#each entry.isKnown ? [] : rememberedPeople(meeting) as one (one.participant)}
            <button type="button" class="button plain" data-testid="continue-as" onclick={() => void entry.choose(one)}>
              {returningText.continueAs(one.name)}
            </button>
          {/each}
        </div>
      {/if}
    </Card>
  {/snippet}
</Loaded>
{#if kind === 'guest'}<RemoveMe {api} {meeting} />{/if}
