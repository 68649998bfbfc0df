<script lang="ts">
  import ConfirmButton from '../../ui/ConfirmButton.svelte';
  import { keysText } from './en-portal';

  let { kind, ...rest }: { kind: string; question: string; onconfirm: () => void } = $props();

  const label = keysText.revoke;
</script>

<ConfirmButton {label} confirm={label} testid="revoke-{kind}" confirmtestid="revoke-{kind}-now" {...rest} />
