// The types of the three parts of a language's file.
import type enMail from './en-mail.json';

/** The English texts of the `call` and of the `portal`. `catalogue.ts` declares both, since it knows the features. */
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
export type MailTexts = Partial<typeof enMail>;
