// The types of the parts of a language's file.
import type enMail from './en-mail.json';

/** The English texts of `call`, `portal` and `live`. `catalogue.ts` declares them, since it knows the features. */
// eslint-disable-next-line @typescript-eslint/no-empty-object-type
export interface English {}

/** A translation has the keys and the parameters of the English texts. It may lack keys. */
type Translated<Texts> = Texts extends string
  ? string
  : Texts extends (...values: infer Values) => infer Result
    ? (...values: Values) => Translated<Result>
    : { [Key in keyof Texts]?: Translated<Texts[Key]> };

export type CallTexts = Translated<English['call']>;
export type PortalTexts = Translated<English['portal']>;
export type LiveTexts = Translated<English['live']>;
export type MailTexts = Partial<typeof enMail>;
