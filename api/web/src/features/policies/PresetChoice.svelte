<script lang="ts">
  // The presets. None is selected while the policy differs from all of them.
  import Card from '../../portal/Card.svelte';
  import RadioCards from '../../portal/RadioCards.svelte';
  import { type Preset, PRESETS } from './draft';
  import { policiesText } from './en-portal';

  let { preset, onchoose }: { preset: Preset | undefined; onchoose: (preset: Preset) => void } = $props();

  const words = policiesText.presets;
  const options = PRESETS.map((value) => ({ value, ...words[value] }));
</script>

<Card title={words.title} description={preset === undefined ? words.custom : words.description}>
  <RadioCards name="preset" label={words.title} {options} chosen={preset} {onchoose} />
</Card>
