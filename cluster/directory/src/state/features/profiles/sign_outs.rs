//! The sessions that an identity provider has ended.
//!
//! Sessions are tokens, so the state has no list of them. A token contains labels instead: pseudonyms of its user and of
//! its session at the provider. A sign-out records labels, which ends all earlier sessions that have one of them.

use std::time::Duration;

use crate::format::struct_layout;
use crate::model::{Pseudonym, Timestamp};
use crate::state::{AccountRejection, Rejection, State};

/// How long a sign-out is remembered. No session, and no request to sign out, may be valid for longer.
pub const SIGN_OUT_LIFETIME: Duration = Duration::from_hours(13);

/// The maximum number of rows. A sign-out takes two or three.
const ROWS_MAX: usize = if cfg!(test) { 10 } else { 600_000 };

/// The maximum number of expired rows that one command deletes.
const DELETIONS_MAX: usize = 100;

/// The latest sign-out with a label.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct SignOut {
    /// Log index of its entry.
    revision: u64,
    at: Timestamp,
}

struct_layout!(SignOut { revision, at });

impl State {
    /// Whether a session with this label was ended after its sign-in at the log index `signed_in`.
    #[must_use]
    pub fn is_signed_out(&self, label: Pseudonym, signed_in: u64) -> bool {
        self.sign_outs.get(&label.number()).is_some_and(|sign_out| sign_out.revision > signed_in)
    }

    /// Whether this request to sign out was carried out before.
    #[must_use]
    pub fn knows_sign_out(&self, request: Pseudonym) -> bool {
        self.sign_outs.contains_key(&request.number())
    }

    pub(super) fn sign_out(&mut self, request: Pseudonym, labels: &[Pseudonym]) -> Result<(), Rejection> {
        // A replay would end the sessions that have begun since.
        if self.knows_sign_out(request) {
            return Err(Rejection::AlreadyExists);
        }
        if self.sign_outs.len() >= ROWS_MAX && self.expired_sign_out().is_none() {
            return Err(AccountRejection::TooManySignOuts.into());
        }
        self.delete_expired_sign_outs();
        for label in labels.iter().chain([&request]).map(|label| label.number()) {
            if let Some(earlier) = self.sign_outs.insert(label, SignOut { revision: self.revision, at: self.now }) {
                self.sign_out_times.remove(&(earlier.at, label));
            }
            self.sign_out_times.insert((self.now, label), ());
        }
        Ok(())
    }

    pub(super) fn delete_expired_sign_outs(&mut self) {
        for _ in 0..DELETIONS_MAX {
            let Some((at, label)) = self.expired_sign_out() else { return };
            self.sign_out_times.remove(&(at, label));
            self.sign_outs.remove(&label);
        }
    }

    /// The key of the oldest row, if it has expired. A clock that has jumped ahead must not bring sessions back.
    fn expired_sign_out(&self) -> Option<(Timestamp, u64)> {
        let &((at, label), ()) = self.sign_out_times.get_min()?;
        let is_old = Duration::from_millis(self.now.millis_since(at)) > SIGN_OUT_LIFETIME;
        (is_old && self.time_jump(self.now).is_none()).then_some((at, label))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::ProfileCommand;
    use crate::state::tests::{Applied, Command, Log, campus, user};

    const HOUR: u64 = 3_600;

    fn sign_out(request: u64, label: u64) -> Command {
        let (request, labels) = (Pseudonym::new(request), vec![Pseudonym::new(label)]);
        Command::Profile(ProfileCommand::SignOut { request, labels, user: None })
    }

    /// Signs in once an hour. Each entry of the test's log takes a second.
    fn pass_hours(log: &mut Log, hours: u64) {
        for _ in 0..hours {
            log.index += HOUR - 1;
            let issuer = "https://id.example.org".to_owned();
            log.run(Command::Profile(ProfileCommand::SignIn {
                tenant: campus(),
                user: user("ada"),
                issuer,
                has_persistent_id: false,
                unconfirmed_emails: Vec::new(),
            }));
        }
    }

    fn log() -> Log {
        let mut log = Log::default();
        log.run(Command::SetClusterVersion { version: 4 });
        log
    }

    #[test]
    fn a_sign_out_is_kept_for_thirteen_hours_after_the_latest_request() {
        let (mut log, label) = (log(), Pseudonym::new(7));
        assert_eq!(log.run(sign_out(100, 7)), Applied::Done);
        pass_hours(&mut log, 2);
        let between = log.index;
        assert_eq!(log.run(sign_out(100, 7)), Applied::Rejected(Rejection::AlreadyExists));
        assert!(log.state.is_signed_out(label, 1) && !log.state.is_signed_out(label, between));
        assert_eq!(log.run(sign_out(101, 7)), Applied::Done);
        pass_hours(&mut log, 13);
        assert!(log.state.is_signed_out(label, between) && !log.state.knows_sign_out(Pseudonym::new(100)));
        pass_hours(&mut log, 1);
        assert!(log.state.sign_outs.is_empty() && log.state.sign_out_times.is_empty());
    }

    #[test]
    fn a_full_table_refuses_sign_outs_instead_of_forgetting_one() {
        let mut log = log();
        for n in 0..5 {
            assert_eq!(log.run(sign_out(100 + n, n)), Applied::Done);
        }
        assert_eq!(log.run(sign_out(105, 5)), Applied::Rejected(AccountRejection::TooManySignOuts.into()));
        assert!(log.state.is_signed_out(Pseudonym::new(0), 1));
        pass_hours(&mut log, 14);
        assert_eq!(log.run(sign_out(105, 5)), Applied::Done);
    }
}
