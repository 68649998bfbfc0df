<script lang="ts">
  // A button that shows only an icon. Its label is also its tooltip.
  import type { HTMLButtonAttributes } from 'svelte/elements';

  import Icon from './Icon.svelte';
  import type { IconName } from './icons';

  interface Props extends HTMLButtonAttributes {
    icon: IconName;
    label: string;
    /** The size of the icon. */
    size?: number;
    testid?: string;
    /** Classes from `styles/blocks.css`, instead of the default background on hover. */
    look?: string;
  }

  let { icon, label, size = 20, testid, look = 'hover-fill', ...rest }: Props = $props();
</script>

<button type="button" class="icon-button {look}" aria-label={label} title={label} data-testid={testid} {...rest}>
  <Icon name={icon} {size} />
</button>
