// The texts of slides. They are reactive, because they are in English until their translation has loaded.
import { language } from '../../text';
import { translateLive } from '../../text/live';
import { slidesText } from './en-live';

export const slideTexts = $state({ slides: slidesText });

void translateLive(slideTexts, [language]);
