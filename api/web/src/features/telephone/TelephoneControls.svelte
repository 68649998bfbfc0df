<script lang="ts">
  // The host controls for callers. They appear only if the server has a telephone number.
  import { onMount } from 'svelte';

  import type { Requests } from '../../rest/requests.svelte';
  import DialInDetails from './DialInDetails.svelte';
  import type { TelephoneState } from './telephone.svelte';
  import TelephoneSwitch from './TelephoneSwitch.svelte';

  let { telephone, run }: { telephone: TelephoneState; run: Requests['run'] } = $props();

  const { meeting, dialIn, availability } = $derived(telephone);

  async function show(request: Promise<TelephoneState['dialIn']>): Promise<void> {
    telephone.dialIn = await request;
  }

  onMount(() => void telephone.load());
</script>

{#if availability && availability !== 'no_number'}
  <TelephoneSwitch
    on={dialIn !== undefined}
    obstacle={dialIn || availability === 'available' ? undefined : availability}
    onchange={(on) => run(show(meeting.hostControls.setTelephone(on)))}
  />
  {#if dialIn}<DialInDetails {dialIn} onreplace={() => show(meeting.hostControls.replaceTelephoneCode())} />{/if}
{/if}
