import { render } from '@testing-library/svelte/pure';
import type { ComponentProps } from 'svelte';
import { expect, it } from 'vitest';

import { textsOf } from '../../testing/page';
import RecordingDialog from './RecordingDialog.svelte';

/** Opens the dialog after a reload, while nothing is being recorded. */
function open(role: string, consent: string | undefined): void {
  const props = {
    recordings: { consent, wasRecorded: false, readNotice: () => () => undefined },
    roster: { self: { role } },
    permissions: { mayRecord: true, settings: { disabled: [] } },
    onclose: () => undefined,
  };
  render(RecordingDialog, props as unknown as ComponentProps<typeof RecordingDialog>);
}

it.each([
  [undefined, 'you agree to be recorded'],
  ['declined', "won't have you"],
])('tells a host whose answer is %s whether a new recording has them', (consent, hint) => {
  open('host', consent);
  expect(textsOf('start-hint')[0]).toContain(hint);
});

it('still lets someone who has answered remove themselves', () => {
  open('attendee', 'agreed');
  expect(textsOf('erase-me')).toEqual(['Remove me from recordings']);
});
