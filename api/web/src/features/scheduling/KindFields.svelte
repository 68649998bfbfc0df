<script lang="ts">
  // The kind of a meeting. Choosing one fills in the attendee permissions and the limit, which can then be changed.
  import type { OwnPolicy } from '@plenary/client';

  import RadioCards from '../../portal/RadioCards.svelte';
  import { type Kind, kindOf, KINDS } from '../moderation/presets';
  import { policiesText } from '../policies/en-portal';
  import { schedulingText } from './en-portal';
  import type { Form } from './form';
  import { permitsKind, withKind } from './kinds';

  let { form = $bindable(), policy }: { form: Form; policy: OwnPolicy | undefined } = $props();

  const words = schedulingText.kinds;
  // A saved webinar has no waiting room because of its kind. As a meeting, it must not let everyone with the link speak.
  const isOpenWebinar = kindOf(form.denied) === 'webinar' && form.waitingRoom === 'off' && form.allowsGuests;
  const usual = isOpenWebinar ? 'uninvited' : form.waitingRoom;
  const first = { kind: kindOf(form.denied), webinar: { ...form.webinar } };
  const chosen = $derived(kindOf(form.denied));
  const options = $derived(
    KINDS.map((value) => {
      const obstacle = value === chosen ? undefined : obstacleTo(value);
      return { value, name: words[value].name, hint: obstacle ?? words[value].hint, disabled: obstacle !== undefined };
    }),
  );

  /** Passing through other kinds must not change the settings of a saved webinar. */
  function choose(kind: Kind): void {
    Object.assign(form, withKind(form, kind, policy, usual));
    if (kind === first.kind) form.webinar = { ...first.webinar, registration: form.webinar.registration };
  }

  function obstacleTo(kind: Kind): string | undefined {
    if (!permitsKind(policy, kind)) return policiesText.limited;
    // Choosing a kind must not turn the encryption off unnoticed.
    return kind === 'webinar' && form.e2ee ? words.notEncrypted : undefined;
  }
</script>

<RadioCards name="kind" label={words.title} {options} {chosen} onchoose={choose} />
