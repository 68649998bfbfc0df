// The texts of the call and of the pages that lead to it, in the page's language.
import { en } from './en';
import { translation } from './translation';
import type { CallTexts } from './types';

export const language = translation?.language ?? 'en';
export const text: CallTexts = translation?.call ?? en;
