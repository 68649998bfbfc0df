//! Going live: the end of the [backstage](crate::state::records::backstage).

use crate::model::{MeetingId, ParticipantId};
use crate::state::index::is_live;
use crate::state::{Applied, Rejection, State};

impl State {
    pub(super) fn go_live(&mut self, id: MeetingId, keeps_drawings: bool) -> Result<Applied, Rejection> {
        let meeting = self.unless_ended(id)?.clone();
        if !is_live(&meeting) {
            return Err(Rejection::MeetingNotLive);
        }
        if self.is_backstage(id) {
            if !keeps_drawings {
                self.set_aside_backstage_drawings(id);
            }
            self.close_backstage(id);
            // Attendees get whatever is open or shown when they arrive.
            self.close_polls(id);
            self.close_notes(id);
            self.clear_rehearsed_boards(id, meeting.started_at);
            self.reset_rehearsed_decks(id, meeting.started_at);
            self.keep_only_current_pages(id);
            // A caption of what was said a moment ago must not reach those who arrive now.
            self.restart_recognition(id);
            self.put_meeting(meeting);
            self.end_preparation(id);
            self.start_automatic_recording(id);
        }
        Ok(Applied::Done)
    }

    /// Moves those who are backstage and have become attendees to the waiting room.
    pub(crate) fn clear_backstage(&mut self, id: MeetingId) {
        let Some(meeting) = self.meeting(id).filter(|_| self.is_backstage(id)) else { return };
        let demoted = self.visible(id).filter(|one| self.check_live_for(meeting, one).is_err());
        let demoted: Vec<ParticipantId> = demoted.map(|one| one.id).collect();
        if !demoted.is_empty() {
            // This fails only in a meeting that has ended.
            let _ = self.move_to_waiting_room(id, &demoted);
        }
    }
}
