<script lang="ts">
  import { text } from '../../text';
  import Dialog from '../../ui/Dialog.svelte';
  import Invitation from './Invitation.svelte';

  let { link, meetingName, onclose }: { link: string; meetingName: string; onclose: () => void } = $props();
</script>

<Dialog title={text.invitation.title} name="invitation" {onclose}>
  <div><Invitation {link} {meetingName} /></div>
</Dialog>

<style>
  div {
    width: 23rem;
    max-width: 100%;
  }
</style>
