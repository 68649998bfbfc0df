<script lang="ts">
  // Opens a meeting to callers, or says why it can't be opened.
  import Switch from '../../ui/Switch.svelte';
  import type { Obstacle } from './dial-in';
  import { telephoneText as words } from './en-live';

  interface Props {
    on: boolean;
    obstacle: Obstacle | undefined;
    /** Returns whether the change succeeded. */
    onchange: (on: boolean) => Promise<boolean>;
  }

  let { on, obstacle, onchange }: Props = $props();
</script>

<Switch
  label={words.allow}
  hint={obstacle ? words.obstacles[obstacle] : words.allowHint}
  on={on && !obstacle}
  isFixed={obstacle !== undefined}
  testid="allow-telephone"
  {onchange}
/>
