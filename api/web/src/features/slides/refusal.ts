// The reasons why a file can't be presented.
import { SLIDE_LIMITS } from '@plenary/client';

import { slideTexts } from './texts.svelte';

/** The whole file is held in memory while it is rendered. */
export const PDF_MEGABYTES = 100;

/** Like other readers, pdf.js accepts a header that starts within this many bytes. */
const HEADER_BYTES = 1024;

/** Its message is for the user. */
export class Refusal extends Error {}

export async function checkFile(file: Blob): Promise<void> {
  const words = slideTexts.slides.refusals;
  if (!(await file.slice(0, HEADER_BYTES).text()).includes('%PDF-')) throw new Refusal(words.notPdf);
  if (file.size > PDF_MEGABYTES * 1_000_000) throw new Refusal(words.tooLarge(PDF_MEGABYTES));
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
