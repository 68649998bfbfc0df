import { translateGroups } from '../../ui/live-texts';
import { telephoneText } from './en-live';

let loading: Promise<void> | undefined;

/** Translates the feature's texts once. */
export const loadTexts = (): Promise<void> => (loading ??= translateGroups({ telephone: telephoneText }));
