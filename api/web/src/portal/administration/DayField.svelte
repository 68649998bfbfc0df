<script lang="ts">
  // A date field that reports only complete days, or that it is empty.
  import { isDay } from '../days';

  let { label, value, onchange }: { label: string; value: string; onchange: (day: string) => void } = $props();

  function changed({ value: day, validity }: HTMLInputElement): void {
    if (isDay(day) || (day === '' && !validity.badInput)) onchange(day);
  }
</script>

<label class="field">
  <span>{label}</span>
  <input type="date" max="2999-12-31" {value} onchange={({ currentTarget }) => changed(currentTarget)} />
</label>
