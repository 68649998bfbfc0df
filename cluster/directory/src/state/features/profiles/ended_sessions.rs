//! The sessions from which their users have signed out. Each user has one row of bounded size, so nobody can use up the
//! room for other people's sign-outs.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use crate::format::struct_layout;
use crate::model::{TenantId, Timestamp, UserId};
use crate::state::State;

/// The maximum number of sessions in a row. Beyond that, the user's oldest sessions all end.
const SESSIONS_MAX: usize = if cfg!(test) { 2 } else { 500 };

/// How long an expired session is remembered, for nodes whose clocks are behind.
const CLOCK_MARGIN: Duration = Duration::from_hours(1);

/// One sign-in. It stays the same when its token is renewed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct UserSession {
    pub expires_at: Timestamp,
    pub id: u64,
}

#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct EndedSessions {
    sessions: BTreeSet<UserSession>,
    /// All sessions that expire up to this time have ended too.
    up_to: Timestamp,
}

struct_layout!(UserSession { expires_at, id });
struct_layout!(EndedSessions { sessions, up_to });

impl State {
    #[must_use]
    pub fn has_session_ended(&self, tenant: &TenantId, user: &UserId, session: UserSession) -> bool {
        !self.ended_sessions.is_empty()
            && self.ended_sessions.get(&(tenant.clone(), user.clone())).is_some_and(|ended| {
                session.expires_at <= ended.up_to || ended.sessions.iter().any(|one| one.id == session.id)
            })
    }

    pub(super) fn end_user_session(&mut self, tenant: &TenantId, user: &UserId, session: UserSession) {
        // An erased user has no valid sessions, and must not get a row again.
        if !self.signs_in_here(tenant, user) {
            return;
        }
        let key = (tenant.clone(), user.clone());
        let mut ended = self.ended_sessions.get(&key).map(|old| EndedSessions::clone(old)).unwrap_or_default();
        // A clock that has jumped ahead must not bring sessions back.
        if self.time_jump(self.now).is_none() {
            ended.sessions.retain(|one| one.expires_at >= self.now.before(CLOCK_MARGIN));
        }
        ended.sessions.insert(session);
        if ended.sessions.len() > SESSIONS_MAX
            && let Some(oldest) = ended.sessions.pop_first()
        {
            ended.up_to = ended.up_to.max(oldest.expires_at);
        }
        self.ended_sessions.insert(key, Arc::new(ended));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::ProfileCommand;
    use crate::state::tests::{Command, Log, campus, user};

    #[test]
    fn a_full_row_ends_older_sessions_instead_of_forgetting_one() {
        let mut log = Log::default();
        log.run(Command::SetClusterVersion { version: 5 });
        let issuer = "https://id.example.org".to_owned();
        log.run(Command::Profile(ProfileCommand::SignIn {
            tenant: campus(),
            user: user("ada"),
            issuer,
            has_persistent_id: false,
            unconfirmed_emails: Vec::new(),
        }));
        let now = log.state.now().millis();
        let session = |id: u64| UserSession { id, expires_at: Timestamp::from_millis(now + id.cast_signed()) };
        for session in [2, 4, 5].map(session) {
            log.run(Command::Profile(ProfileCommand::EndSession { tenant: campus(), user: user("ada"), session }));
        }
        let has_ended = |id| log.state.has_session_ended(&campus(), &user("ada"), session(id));
        assert_eq!([1, 2, 3, 4, 5, 6].map(has_ended), [true, true, false, true, true, false]);
        let (alias, pseudonyms) = (user("somebody_1"), Vec::new());
        log.run(Command::ForgetPerson { tenant: campus(), user: user("ada"), alias, pseudonyms });
        assert!(log.state.ended_sessions.is_empty());
    }
}
