// The shared texts of the call and of the pages that lead to it, in the page's language.
import { en } from './en';
import { translation, withFallback } from './translation';

export const language = translation?.language ?? 'en';
export const text = withFallback(translation?.call, en);
