//! What follows from any step, without a further request.

use super::Entry;
use crate::model::facts::{Credential, Facts, Kind, Limit, Secret, Status, Via};

impl Facts {
    pub(crate) fn settle(&mut self) {
        self.apply_policy();
        self.review_call();
        self.revoke_links();
    }

    /// Judges everyone again who waits or watches, and finds those who may be the acting host.
    fn review_call(&mut self) {
        let (before, mut meeting) = (self.meeting(), self.meeting().clone());
        let released = before.call.waiting.iter().filter(|who| self.entry(**who, before, Via::Page) == Entry::Enters);
        for who in released.chain(&before.call.present) {
            meeting.let_in(*who, self.now);
        }
        let call = &mut meeting.call;
        call.viewers
            .retain(|who| self.newest(*who, Secret::ViewerToken(self.current())).is_some_and(|one| self.is_valid(one)));
        if self.kind == Kind::PersonalRoom {
            call.admitted.clone_from(&call.present);
        } else {
            let needs_host = !call.present.contains(&self.creator());
            let candidates = call.present.iter().copied().filter(|who| who.has_token() && self.has_right(*who, "host"));
            // An acting host would get the names of all attendees.
            let is_eligible = |who: &_| !before.has(Limit::HiddenAttendees) || before.co_hosts.contains(who);
            call.successors = candidates.filter(|who| needs_host && is_eligible(who)).collect();
        }
        meeting.revealed.extend(call.successors.iter().chain(&before.co_hosts).chain([&self.creator()]));
        if let Some(makers) = &mut call.stream {
            makers.retain(|who| self.may_stream(*who, before));
        }
        *self.meeting_mut() = meeting;
    }

    /// A public link ends for good when its maker could no longer make it.
    fn revoke_links(&mut self) {
        for place in 0..self.credentials.len() {
            let Credential { secret, owner, .. } = self.credentials[place];
            let has_ended = matches!(secret, Secret::ShareLink(of, _) if !self.may_share(owner, &self.meetings[of]))
                || matches!(secret, Secret::WatchLink(of) if !self.may_stream(owner, &self.meetings[of]));
            self.credentials[place].is_revoked |= has_ended;
        }
    }

    /// What the passing of at least two minutes does.
    pub(crate) fn pass(&mut self, minutes: i64) {
        if let Some((_, is_open)) = &mut self.livekit_room {
            *is_open &= minutes < 5;
        }
        let (kind, now, meeting) = (self.kind, self.now, self.meeting_mut());
        if minutes >= 10 {
            meeting.call.promoted.extend(&meeting.call.successors);
        }
        if meeting.status != Status::Live || !meeting.call.is_empty() {
            return;
        }
        if kind == Kind::PersonalRoom || kind.is_platform() && minutes >= 5 {
            meeting.end(Status::Ended);
        } else if meeting.call.is_rehearsal || kind.is_series() && minutes >= 48 * 60 {
            meeting.end(Status::Scheduled);
        } else if minutes >= 15 {
            meeting.lapsed_at.extend(std::mem::take(&mut meeting.call.admitted).into_iter().map(|who| (who, now)));
            meeting.call.promoted.clear();
            meeting.call.stream = None;
        }
    }
}
