// Removes what this browser and this tab know about the people in a meeting.
import { forgetMeeting, loadPrefs, savePrefs, saveUserToken } from '../../storage/prefs';
import { forgetPeople, saveChoice, type Person } from '../../storage/remembered';

/** Removes a remembered person, and their name if it is the one that the browser suggests. */
export function forgetPerson(person: Person): void {
  forgetPeople(({ participant }) => participant === person.participant);
  if (loadPrefs().name === person.name) savePrefs({ name: '' });
}

/** Clears this tab's user token, and its secrets and identity in a meeting, so that it joins as a new person. */
export function forgetTabIdentity(meeting: string): void {
  saveUserToken(undefined);
  forgetMeeting(meeting);
  saveChoice(meeting, null);
}
