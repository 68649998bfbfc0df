// Whether shortcuts of a single key work. Speech input and stray key presses can trigger them (WCAG 2.1.4).
import { loadPrefs } from '../storage/prefs';

export const singleKeys = $state({ isOn: loadPrefs().singleKeys });
