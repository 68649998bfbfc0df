//! What attendee permissions forbid, whom a webinar shows, and who reads slides.

use crate::model::facts::{Facts, Limit, Meeting, Person};

impl Facts {
    /// Whether a person in the call can do what a limit forbids. `None` if the rules leave that open.
    pub(crate) fn is_free_of(&self, who: Person, meeting: &Meeting, limit: Limit) -> Option<bool> {
        let call = &meeting.call;
        let is_about_speech = matches!(limit, Limit::NoMicrophone | Limit::MutedOnEntry);
        let is_exempt = self.is_host(who, meeting)
            || call.asked.contains(&(who, limit))
            || call.stage.get(&who) == Some(&true) && (is_about_speech || limit == Limit::NoCamera)
            || call.in_breakout.contains(&who) && is_about_speech;
        if is_exempt || !meeting.has(limit) {
            return Some(true);
        }
        let may_speak = limit == Limit::NoMicrophone && call.may_keep_speaking.contains(&who);
        (!may_speak && !self.may_moderate(who, meeting)).then_some(false)
    }

    /// Whether `reader` may learn that another person takes part.
    pub(crate) fn may_know(&self, reader: Person, of: Person, meeting: &Meeting) -> bool {
        !meeting.has(Limit::HiddenAttendees)
            || reader == of
            || self.may_moderate(reader, meeting)
            || self.is_admin(reader)
            || meeting.revealed.contains(&of)
            || meeting.items.iter().any(|item| item.author == of)
            || [reader, of].iter().all(|who| meeting.breakout_visitors.contains(who))
    }

    pub(crate) fn may_read_slide(&self, who: Person, meeting: &Meeting, page: u16) -> bool {
        let is_shown = meeting
            .deck
            .as_ref()
            .is_some_and(|deck| [None, Some(who)].iter().any(|to| deck.shown.contains(&(page, *to))));
        let belongs = (meeting.has_seen(who) || meeting.invited.contains(&who)) && !meeting.shuts_out(who);
        self.is_host(who, meeting) || is_shown && belongs
    }
}
