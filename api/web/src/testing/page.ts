// What a user does and sees in a component test. Elements are named by `data-testid`, as in the browser tests.
import { screen, waitFor } from '@testing-library/svelte/pure';
import { userEvent } from '@testing-library/user-event';
import { expect } from 'vitest';

export const user = userEvent.setup({ pointerEventsCheck: 0 });

/** Clicks these elements, one after another. */
export async function click(...testids: string[]): Promise<void> {
  for (const testid of testids) await user.click(await screen.findByTestId(testid));
}

export async function clickRole(role: string, name: string | RegExp): Promise<void> {
  await user.click(await screen.findByRole(role, { name }));
}

/** Presses Ctrl+Shift with this digit. */
export const chord = (digit: number): Promise<void> =>
  user.keyboard(`{Control>}{Shift>}[Digit${String(digit)}]{/Shift}{/Control}`);

export async function press(testid: string, keys: string): Promise<void> {
  (await screen.findByTestId(testid)).focus();
  await user.keyboard(keys);
}

/** Replaces the text of each field, or selects the option with that value. */
export async function fill(fields: Record<string, string>): Promise<void> {
  for (const [testid, value] of Object.entries(fields)) {
    const field = await screen.findByTestId(testid);
    if (field instanceof HTMLSelectElement) await user.selectOptions(field, value);
    else {
      await user.clear(field);
      await user.paste(value);
    }
  }
}

export async function valueOf(testid: string): Promise<string> {
  return (await screen.findByTestId<HTMLInputElement>(testid)).value;
}

export function textsOf(testid: string, descendants = ''): string[] {
  const elements = document.querySelectorAll(`[data-testid=${testid}] ${descendants}`);
  return [...elements].map(({ textContent }) => textContent.trim());
}

export async function shows(testid: string, words: string): Promise<void> {
  await waitFor(() => expect(textsOf(testid).join('\n')).toContain(words));
}

/** What screen readers have been told in the last seconds. */
export function announcements(): string[] {
  const lines = [...document.querySelectorAll('.announcer')].flatMap(({ shadowRoot }) => [
    ...(shadowRoot?.querySelectorAll('p') ?? []),
  ]);
  return lines.map(({ textContent }) => textContent.trim());
}

export async function announces(words: string): Promise<void> {
  await waitFor(() => expect(announcements()).toContain(words));
}

export async function showsAlert(words: string): Promise<void> {
  await waitFor(() => expect(screen.getByRole('alert').textContent).toContain(words));
}

export async function isGone(testid: string): Promise<void> {
  await waitFor(() => expect(textsOf(testid)).toEqual([]));
}

export async function hasFocus(testid: string): Promise<void> {
  await waitFor(() => expect(document.activeElement?.getAttribute('data-testid')).toBe(testid));
}
