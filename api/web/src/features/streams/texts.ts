// The texts of live streams that the first load leaves out.
import { translateLive } from '../../text/live';
import { consentText, dialogText, watchText } from './en-live';

/** In English until `loadTexts` has finished. */
export const texts = { consent: consentText, dialog: dialogText, watch: watchText };

/** Returns the language of the texts, which stays English if the translation fails to load. */
export const loadTexts = (preferred: readonly string[]): Promise<string> => translateLive(texts, preferred);
