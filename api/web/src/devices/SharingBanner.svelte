<script lang="ts">
  // Reminds the user that they are sharing their screen.
  import { text } from '../text';
  import Icon from '../ui/Icon.svelte';

  let { onstop }: { onstop: () => void } = $props();
</script>

<div class="banner" data-testid="sharing">
  <Icon name="screen" size={20} />
  <p>{text.sharing.now}</p>
  <button type="button" class="primary" data-testid="stop-sharing" onclick={onstop}>{text.controls.stopSharing}</button>
</div>
