/** The tabs of the settings dialog. */
export type SettingsTab = 'audio' | 'video' | 'backgrounds' | 'appearance';
