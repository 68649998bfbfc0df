<script lang="ts">
  // A field for a meeting's code, link or id. An unknown code is reported here, where it is easy to correct.
  import { Api, ApiError, resolveCode } from '@plenary/client';

  import { errorMessage } from '../../rest/errors';
  import { codeIn, meetingIdIn, ROOT, secretIn } from '../../rest/link';
  import { codesText as words } from './en';

  const id = $props.id();

  let typed = $state('');
  let error = $state('');

  async function join(event: SubmitEvent): Promise<void> {
    event.preventDefault();
    const code = codeIn(typed);
    const meeting = code ?? (/\/m\/|meeting_/iu.test(typed) ? meetingIdIn(typed) : undefined);
    error = meeting === undefined ? words.malformed : '';
    if (meeting === undefined) return;
    try {
      if (code !== undefined) await resolveCode(new Api(ROOT), code);
      location.assign(`${ROOT}m/${meeting}${secretIn(typed)}`);
    } catch (cause) {
      const isUnknown = cause instanceof ApiError && cause.code === 'MEETING_NOT_FOUND';
      error = isUnknown ? `${words.unknown} ${words.unknownHint}` : errorMessage(cause);
    }
  }
</script>

<form onsubmit={join}>
  <label class="field">
    <span>{words.field}</span>
    <input
      bind:value={typed}
      name="link"
      autocomplete="off"
      autocapitalize="none"
      spellcheck="false"
      enterkeyhint="go"
      placeholder={words.example}
      data-testid="link"
      aria-invalid={error !== ''}
      aria-describedby={id}
      oninput={() => (error = '')}
    />
  </label>
  <button class="button plain" disabled={typed.trim() === ''} data-testid="go">{words.join}</button>
  <p class="error-text" {id} role="alert">{error}</p>
</form>

<style>
  form {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
    align-items: end;
    gap: 0 0.5rem;
  }

  p {
    grid-column: 1 / -1;
    font-size: 0.92rem;
  }

  p:not(:empty) {
    margin-top: 0.5rem;
  }
</style>
