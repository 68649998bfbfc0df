//! Sets the cluster time back after a wrong clock has advanced it.

use super::{Applied, State};
use crate::model::Timestamp;

impl State {
    /// Sets the cluster time back to `to`, and clamps later timestamps in records, so that nothing waits for a wrong
    /// time. The audit trail is left unchanged. Meeting end times are also left unchanged, because if `to` is itself
    /// too early, the meetings would be deleted too soon.
    pub(crate) fn set_time_back(&mut self, to: Timestamp) -> Applied {
        if to >= self.now {
            return Applied::Done;
        }
        self.now = to;
        self.totals.created_at = self.totals.created_at.min(to);
        self.correct_time_jump(to);
        self.correct_nodes(to);
        self.clamp_times_in_meetings(to);
        self.correct_mails(to);
        self.correct_webhooks(to);
        self.correct_certificates(to);
        self.correct_policies(to);
        self.correct_streams(to);
        self.correct_vacancies(to);
        self.correct_callbacks(to);
        self.correct_jobs(to);
        self.correct_telephone_calls(to);
        Applied::Done
    }

    /// Clamps the timestamps in resident meetings. Those in an archive are clamped when it is restored.
    pub(crate) fn clamp_times_in_meetings(&mut self, to: Timestamp) {
        self.correct_meetings(to);
        self.correct_sharing_times(to);
        self.correct_files(to);
        self.correct_waiting_room_messages(to);
        self.correct_breakouts(to);
        self.correct_backstages(to);
        self.correct_recordings(to);
        self.correct_consents(to);
        self.correct_captions(to);
        self.correct_participants(to);
        self.correct_absences(to);
        self.correct_quality(to);
    }
}
