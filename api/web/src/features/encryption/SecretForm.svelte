<script lang="ts">
  // A field for a meeting's full link or passphrase.
  import type { MeetingSecret } from '@plenary/client';

  import { encryptionText } from './en';
  import { readSecret, type EntryProblem } from './new-secret';

  interface Props {
    meeting: string;
    /** The meeting's short code. Without it, short links are accepted for any meeting. */
    code: string | undefined;
    problem?: EntryProblem | undefined;
    onenter: (secret: MeetingSecret) => void;
  }

  let { meeting, code, problem, onenter }: Props = $props();

  const words = encryptionText.ask;
  const id = $props.id();

  let entered = $state('');

  function submit(event: SubmitEvent): void {
    event.preventDefault();
    const secret = readSecret(entered, meeting, code);
    if (typeof secret === 'string') problem = secret;
    else onenter(secret);
  }
</script>

<form class="control-row" onsubmit={submit}>
  <label class="field">
    <span>{words.field}</span>
    <!-- Some browsers send text to a service for spell checking. -->
    <input
      bind:value={entered}
      required
      pattern=".*\S.*"
      autocomplete="off"
      autocapitalize="none"
      spellcheck="false"
      enterkeyhint="go"
      dir="auto"
      aria-invalid={problem !== undefined}
      aria-describedby={id}
      data-testid="secret"
      oninput={() => (problem = undefined)}
    />
  </label>
  <button class="button" data-testid="enter-secret">{words.submit}</button>
  <p class="error-text" {id} role="alert" data-testid="secret-problem">{problem ? words.problems[problem] : ''}</p>
</form>

<style>
  form {
    align-items: end;
    text-align: start;
  }

  label {
    flex: 100 1 14rem;
  }

  button {
    flex: 1 0 auto;
  }

  p {
    flex-basis: 100%;
    font-size: 0.92rem;
  }
</style>
