// The types of the three parts of a language's file.
import type { en } from './en.ts';
import type enMail from './en-mail.json';
import type { enPortal } from './en-portal.ts';

/** A translation has the keys and the parameters of the English texts. */
type Translated<English> = English extends string
  ? string
  : English extends (...values: infer Values) => infer Result
    ? (...values: Values) => Translated<Result>
    : { [Key in keyof English]: Translated<English[Key]> };

export type CallTexts = Translated<typeof en>;
export type PortalTexts = Translated<typeof enPortal>;
export type MailTexts = typeof enMail;
