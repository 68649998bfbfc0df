<script lang="ts" generics="Level extends RecordingAccess">
  // Chooses what some people may do with a recording, and explains the choice.
  import type { RecordingAccess } from '@plenary/client';

  import { usePage } from '../../portal/context';
  import { sharesText as words } from './en-portal';

  interface Props {
    label: string;
    levels: readonly Level[];
    value: Level;
    testid: string;
  }

  let { label, levels, value = $bindable(), testid }: Props = $props();

  const id = $props.id();
  const page = usePage();
  /** While the policy locks the access, only hosts get the separate tracks. */
  const offered = $derived(
    levels.filter((one) => one !== 'tracks' || !page?.policy?.locked.includes('recording_access')),
  );
</script>

<div class="tight-stack">
  <label class="field">
    <span>{label}</span>
    <select data-testid={testid} aria-describedby={id} bind:value>
      {#each offered as level (level)}<option value={level}>{words.levels[level]}</option>{/each}
    </select>
  </label>
  <small {id} class="quiet">{words.levelHints[value]}</small>
</div>
