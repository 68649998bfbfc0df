<script lang="ts">
  // The settings for a public audience.
  import Card from '../../portal/Card.svelte';
  import Switch from '../../ui/Switch.svelte';
  import { schedulingText } from './en-portal';
  import type { Form } from './form';

  interface Props {
    form: Form;
    /** The meeting has a password, or gets one. */
    hasPassword: boolean;
    sendsMail: boolean;
  }

  let { form = $bindable(), hasPassword, sendsMail }: Props = $props();

  const SWITCHES = ['backstage', 'review_questions', 'presenters_answer'] as const;
  const MODES = ['off', 'automatic', 'approval'] as const;

  const words = schedulingText.webinar;
  const obstacle = $derived(!sendsMail ? words.needsMail : hasPassword || !form.allowsGuests ? words.needsGuests : '');

  function set(name: (typeof SWITCHES)[number], isOn: boolean): Promise<boolean> {
    form.webinar[name] = isOn;
    return Promise.resolve(true);
  }
</script>

<Card title={words.title} testid="webinar-fields">
  <div>
    {#each SWITCHES as name (name)}
      <Switch
        label={words[name]}
        hint={words.hints[name]}
        on={form.webinar[name]}
        testid="webinar-{name}"
        onchange={(isOn) => set(name, isOn)}
      />
    {/each}
  </div>
  <label class="field">
    <span>{words.registration}</span>
    <select class="text-input" bind:value={form.webinar.registration} data-testid="registration-mode">
      {#each MODES as mode (mode)}
        <option value={mode} disabled={mode !== 'off' && obstacle !== ''}>{words.modes[mode]}</option>
      {/each}
    </select>
    <small class="field-hint">{obstacle || words.hints.registration}</small>
  </label>
</Card>
