<script lang="ts">
  // Reminds the user that they are sharing their screen.
  import ScreenContentChoice from '../../features/quality/ScreenContentChoice.svelte';
  import { text } from '../../text';
  import Icon from '../../ui/Icon.svelte';

  let { screen, onstop }: { screen: MediaStreamTrack; onstop: () => void } = $props();
</script>

<div class="banner" data-testid="sharing">
  <Icon name="screen" size={20} />
  <p>{text.sharing.now}</p>
  <ScreenContentChoice {screen} />
  <button type="button" class="primary" data-testid="stop-sharing" onclick={onstop}>{text.controls.stopSharing}</button>
</div>
