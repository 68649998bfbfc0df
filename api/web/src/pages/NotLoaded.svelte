<script lang="ts">
  // Shown if a page's code can't be loaded: the network has failed, or an upgrade has replaced the files.
  import { text } from '../text';
  import Message from '../ui/Message.svelte';
</script>

<Message title={text.app.pageNotLoaded} details={text.app.pageNotLoadedHint}>
  <button type="button" class="button" onclick={() => location.reload()}>{text.app.reload}</button>
</Message>
