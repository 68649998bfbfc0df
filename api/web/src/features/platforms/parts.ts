// The code that only the calls of an application's meetings load.
import { translateGroups } from '../../ui/live-texts';
import { platformRoomText } from './en-live';

export { default as RoomNotices } from './RoomNotices.svelte';

export const loadTexts = (): Promise<void> => translateGroups({ platformRoom: platformRoomText });
