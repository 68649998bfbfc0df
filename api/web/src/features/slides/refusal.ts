// The reasons why a file can't be presented.
import { SLIDE_LIMITS } from '@plenary/client';

import { slideTexts } from './texts.svelte';

/** The whole file is held in memory while it is rendered. */
export const FILE_MEGABYTES = 100;

/** Its message is for the user. */
export class Refusal extends Error {}

export function checkSize(file: Blob, bytes = FILE_MEGABYTES * 1_000_000): void {
  if (file.size > bytes) throw new Refusal(slideTexts.slides.refusals.tooLarge(Math.floor(bytes / 1_000_000)));
}

export function checkPages(pages: number): void {
  const words = slideTexts.slides.refusals;
  if (pages === 0) throw new Refusal(words.damaged);
  if (pages > SLIDE_LIMITS.pages) throw new Refusal(words.tooMany(pages, SLIDE_LIMITS.pages));
}

/** Explains an error of pdf.js. It wraps the errors of its worker, so any other one means that it can't run here. */
export function refusalOf(cause: unknown): Refusal {
  const words = slideTexts.slides.refusals;
  const name = cause instanceof Error ? cause.name : '';
  if (name === 'PasswordException') return new Refusal(words.protected, { cause });
  const isDamaged = ['InvalidPDFException', 'UnknownErrorException'].includes(name);
  return new Refusal(isDamaged ? words.damaged : words.noRenderer, { cause });
}
