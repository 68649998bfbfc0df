<script lang="ts">
  // Starts a meeting immediately, and opens it.
  import { hasRight, type MeetingSecret } from '@plenary/client';

  import type { Session } from '../../portal/session';
  import { errorMessage } from '../../rest/errors';
  import { Requests } from '../../rest/requests.svelte';
  import { linkWith, saveSecret } from '../../storage/secrets';
  import { text } from '../../text';
  import Icon from '../../ui/Icon.svelte';
  import NewSecretButton from '../encryption/NewSecretButton.svelte';
  import { joinLink } from './links';

  let { session }: { session: Session } = $props();

  const requests = new Requests(errorMessage);
  let isBusy = $state(false);

  async function start({ api, me }: Session, secret: MeetingSecret | undefined): Promise<void> {
    const options = { e2ee: secret !== undefined, guestsAllowed: me.policy?.meeting_defaults.guests_allowed ?? true };
    const id = await api.createMeeting(text.landing.meetingName(me.name ?? ''), { ...options, groupsCanWork: true });
    if (secret !== undefined) saveSecret(id, secret);
    await api.startMeeting(id);
    location.assign(linkWith(joinLink(id), secret));
  }

  async function click(secret?: MeetingSecret): Promise<void> {
    isBusy = true;
    // After a success, the button stays disabled until the meeting's page has loaded.
    isBusy = await requests.run(start(session, secret));
  }
</script>

<!-- The browser's Back button can restore this page as it was left. -->
<svelte:window onpageshow={() => (isBusy = false)} />

<button type="button" class="button" disabled={isBusy} data-testid="create" onclick={() => void click()}>
  <Icon name="video-plus" />{isBusy ? text.landing.starting : text.landing.newMeeting}
</button>
{#if hasRight(session.me.policy, 'encrypt')}<NewSecretButton {isBusy} onchoose={(secret) => void click(secret)} />{/if}
{#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}

<style>
  p {
    flex-basis: 100%;
    order: 1;
  }
</style>
