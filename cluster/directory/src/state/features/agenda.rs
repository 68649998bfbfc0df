//! The meetings that users have removed from their own agendas. This changes nobody's access, and hosts don't see it.
//!
//! The rows belong to the user: they stay in memory while a meeting is archived, and are deleted with the account or the
//! personal data. The row of a deleted meeting is ignored, and dropped with the user's next change.

use crate::format::enum_layout;
use crate::model::{Author, MeetingId, TenantId, UserId};
use crate::state::{Applied, FeatureCommand, Hooks, Properties, Rejection, State};

/// The maximum number of meetings that a user can hide.
pub const HIDDEN_MEETINGS_MAX: usize = 1000;

/// A command about a user's agenda.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AgendaCommand {
    Hide { tenant: TenantId, user: UserId, meeting: MeetingId },
    Show { tenant: TenantId, user: UserId, meeting: MeetingId },
}

enum_layout!(AgendaCommand {
    0 since 4: Hide { tenant, user, meeting },
    1 since 4: Show { tenant, user, meeting },
});

impl FeatureCommand for AgendaCommand {
    fn meeting(&self) -> Option<MeetingId> {
        None
    }

    /// A private preference does not belong in the audit trail.
    fn properties(&self) -> Properties<'_> {
        Properties { frees_space: matches!(self, Self::Show { .. }), ..Properties::default() }
    }

    fn execute(&self, state: &mut State, _: Option<&Author>) -> Result<Applied, Rejection> {
        let (Self::Hide { tenant, user, meeting } | Self::Show { tenant, user, meeting }) = self;
        let mut kept = state.hidden_meetings(tenant, user);
        match self {
            Self::Show { .. } => kept.retain(|one| one != meeting),
            Self::Hide { .. } => {
                // An erasure finds only known users, so nobody else may have rows.
                if state.person(tenant, user).is_none() && state.account(tenant, user).is_none() {
                    return Err(Rejection::PersonNotFound);
                }
                if !state.has_meeting(*meeting) {
                    return Err(Rejection::MeetingNotFound);
                }
                if let Err(position) = kept.binary_search(meeting) {
                    if kept.len() >= HIDDEN_MEETINGS_MAX {
                        return Err(Rejection::TooLarge);
                    }
                    kept.insert(position, *meeting);
                    state.hidden_meetings.insert(((tenant.clone(), user.clone()), *meeting), ());
                }
            }
        }
        state.retain_hidden_meetings(tenant, user, &kept);
        Ok(Applied::Done)
    }
}

pub(crate) const HOOKS: Hooks =
    Hooks { erase_user: |state, tenant, user| state.retain_hidden_meetings(tenant, user, &[]), ..Hooks::NONE };

impl State {
    /// The meetings that a user has hidden, oldest first.
    #[must_use]
    pub fn hidden_meetings(&self, tenant: &TenantId, user: &UserId) -> Vec<MeetingId> {
        let rows = self.hidden_meetings.prefixed(&(tenant.clone(), user.clone()), None);
        rows.map(|((_, meeting), ())| *meeting).filter(|meeting| self.has_meeting(*meeting)).collect()
    }

    /// Deletes a user's rows, except for the meetings in the sorted list `kept`.
    fn retain_hidden_meetings(&mut self, tenant: &TenantId, user: &UserId, kept: &[MeetingId]) {
        let keys = self.hidden_meetings.prefixed(&(tenant.clone(), user.clone()), None).map(|(key, ())| key);
        let dropped: Vec<_> = keys.filter(|(_, meeting)| kept.binary_search(meeting).is_err()).cloned().collect();
        for key in dropped {
            self.hidden_meetings.remove(&key);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::Person;
    use crate::state::tests::{Arc, Command, Log, Timestamp, campus, meeting, new_meeting, user};

    #[test]
    fn the_list_is_bounded_and_deleted_meetings_make_room() {
        let mut log = Log::with_node();
        let (tenant, id, name, seen_at) = (campus(), user("bob"), String::new(), Timestamp::default());
        let bob = Person { tenant, id, name, email: None, other_emails: vec![], user_type: None, image: None, seen_at };
        log.run(Command::UpdatePerson(Arc::new(bob)));
        log.run(Command::CreateMeeting(Arc::new(new_meeting(0))));
        let (mut state, last) = (log.state, HIDDEN_MEETINGS_MAX as u128);
        let record = state.meetings.get(&meeting(0)).cloned().unwrap();
        for n in 1..=last {
            state.meetings.insert(meeting(n), Arc::clone(&record));
            state.hidden_meetings.insert(((campus(), user("bob")), meeting(n)), ());
        }
        let hide = |who, n| AgendaCommand::Hide { tenant: campus(), user: user(who), meeting: meeting(n) };
        assert_eq!(hide("eve", 0).execute(&mut state, None), Err(Rejection::PersonNotFound));
        assert_eq!(hide("bob", 0).execute(&mut state, None), Err(Rejection::TooLarge));
        assert_eq!(hide("bob", last).execute(&mut state, None), Ok(Applied::Done));
        state.meetings.remove(&meeting(last));
        assert_eq!(hide("bob", 0).execute(&mut state, None), Ok(Applied::Done));
        assert_eq!(state.hidden_meetings.len(), HIDDEN_MEETINGS_MAX);
    }
}
