<script lang="ts">
  // The host controls for callers. They appear only if the server has a telephone number.
  import { currentUser, hasRight } from '@plenary/client';
  import { onMount } from 'svelte';

  import type { Requests } from '../../rest/requests.svelte';
  import { entryOf, type Obstacle, obstacleOf } from './dial-in';
  import DialInDetails from './DialInDetails.svelte';
  import type { TelephoneState } from './telephone.svelte';
  import TelephoneSwitch from './TelephoneSwitch.svelte';

  let { telephone, run }: { telephone: TelephoneState; run: Requests['run'] } = $props();

  const { meeting, api, dialIn } = $derived(telephone);
  let isOffered = $state(false);
  let obstacle = $state<Obstacle | undefined>();

  async function load(): Promise<void> {
    // A room token can't ask whether the server has a number. With one, only a meeting that is open to callers tells.
    const me = api.isSignedIn ? await currentUser(api).catch(() => undefined) : undefined;
    if (me && !me.has_telephone) return;
    const [details] = await Promise.all([me && meeting.rest('GET', '').catch(() => undefined), telephone.load()]);
    obstacle = hasRight(me?.policy, 'admit_callers') ? details && obstacleOf(entryOf(details)) : 'policy';
    isOffered = me !== undefined || dialIn !== undefined;
  }

  async function show(request: Promise<TelephoneState['dialIn']>): Promise<void> {
    telephone.dialIn = await request;
  }

  onMount(() => void load());
</script>

{#if isOffered}
  <TelephoneSwitch
    on={dialIn !== undefined}
    obstacle={dialIn ? undefined : obstacle}
    onchange={(on) => run(show(meeting.hostControls.setTelephone(on)))}
  />
  {#if dialIn}<DialInDetails {dialIn} onreplace={() => show(meeting.hostControls.replaceTelephoneCode())} />{/if}
{/if}
