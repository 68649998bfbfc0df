<script lang="ts">
  // The user's personal room, with its permanent link.
  import { deletePersonalRoom, personalRoom, type PersonalRoom } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import CopyButton from '../../portal/CopyButton.svelte';
  import Loaded from '../../portal/Loaded.svelte';
  import type { Session } from '../../portal/session';
  import { linkTo } from '../../rest/link';
  import ConfirmButton from '../../ui/ConfirmButton.svelte';
  import { personalRoomText as words } from './en-portal';

  let { session }: { session: Session } = $props();

  let request = $derived(personalRoom(session.api));

  async function renew(): Promise<PersonalRoom> {
    await deletePersonalRoom(session.api);
    return personalRoom(session.api);
  }
</script>

<Card title={words.title} description={words.description} testid="personal-room">
  <Loaded promise={request}>
    {#snippet children({ code, meeting_id })}
      {@const link = linkTo(location.origin, code)}
      <p class="link break-anywhere" dir="ltr">
        <span class="quiet">{link.slice(link.indexOf('//') + 2, -code.length)}</span><strong data-testid="room-code">
          {code}
        </strong>
      </p>
      <div class="control-row">
        <a class="button small" href={link} data-testid="open-room">{meeting_id === null ? words.open : words.enter}</a>
        <CopyButton value={link} label={words.copy} testid="copy-room-link" />
        <ConfirmButton
          label={words.renew}
          question={words.renewQuestion}
          confirm={words.renew}
          testid="renew-room"
          confirmtestid="renew-room-confirm"
          onconfirm={() => (request = renew())}
        />
      </div>
    {/snippet}
  </Loaded>
</Card>

<style>
  strong {
    white-space: nowrap;
  }
</style>
