//! Bounds the work of requests that evaluate the recurrence rules of all meetings of a user.
//!
//! Anyone can put meetings on a user's agenda by inviting them. Each creator therefore gets a share of the budget, and
//! what exceeds it is left out. The user's own meetings come first, and then the creators with the oldest meetings, so
//! that newcomers can't displace what is already there.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::LazyLock;
use std::time::Duration;

use plenary_directory::model::{Meeting, UserId};
use plenary_directory::state::State;
use tokio::time::Instant;

use crate::auth::User;
use crate::http::access::meetings_of;
use crate::http::problem::{Code, Problem};
use crate::limits::background::Background;

/// What one request may cost.
const TOTAL: Cost = Cost { time: Duration::from_secs(10), bytes: 20_000_000 };

/// What the meetings of one other creator may cost.
const SHARE: Cost = Cost { time: Duration::from_secs(2), bytes: 4_000_000 };

/// These requests have their own queue, so that they don't delay previews and scheduling.
static QUEUE: LazyLock<Background> = LazyLock::new(Background::default);

#[derive(Debug, Clone, Copy, Default)]
struct Cost {
    /// It is measured, because the cost of a step depends on the rule.
    time: Duration,
    /// The size of the output.
    bytes: usize,
}

impl Cost {
    fn reaches(self, limit: Self) -> bool {
        self.time >= limit.time || self.bytes >= limit.bytes
    }
}

/// Runs `work` on a background thread, after the user's earlier requests.
pub(crate) async fn evaluate_for<T: Send + 'static>(
    user: User,
    work: impl FnOnce(&User) -> Result<T, Problem> + Send + 'static,
) -> Result<T, Problem> {
    let owner = format!("{} {}", user.tenant, user.id);
    QUEUE.run_for(owner, move || work(&user)).await?
}

/// Calls `visit` with the planned meetings that the user has not hidden, each creator's newest first. It returns the
/// number of bytes that the meeting adds to the output. The result lists the creators whose meetings did not all fit.
///
/// # Errors
/// If the user's own meetings take too long, since the user can correct those.
pub(crate) fn visit_meetings<'s>(
    state: &'s State,
    user: &User,
    mut visit: impl FnMut(Cow<'s, Meeting>) -> usize,
) -> Result<Vec<UserId>, Problem> {
    let hidden = state.hidden_meetings(&user.tenant, &user.id);
    let mut by_creator: BTreeMap<UserId, Vec<_>> = BTreeMap::new();
    for meeting in meetings_of(state, user, None) {
        if meeting.start_time.is_some() && hidden.binary_search(&meeting.id).is_err() {
            by_creator.entry(meeting.creator.clone()).or_default().push(meeting);
        }
    }
    let mut creators = Vec::from_iter(by_creator);
    creators.sort_by_key(|(creator, meetings)| (*creator != user.id, meetings.last().map(|oldest| oldest.id)));
    spend(&user.id, creators, |meeting| {
        let start = Instant::now();
        let bytes = visit(meeting);
        Cost { time: start.elapsed(), bytes }
    })
}

fn spend<M>(
    user: &UserId,
    creators: Vec<(UserId, Vec<M>)>,
    mut visit: impl FnMut(M) -> Cost,
) -> Result<Vec<UserId>, Problem> {
    let (mut total, mut incomplete) = (Cost::default(), Vec::new());
    for (creator, meetings) in creators {
        let (is_own, mut spent) = (creator == *user, Cost::default());
        for meeting in meetings {
            if is_own && spent.time >= TOTAL.time {
                let message = "your recurring meetings take too long to evaluate: delete series that you don't need, \
                    or replace a large `COUNT` in their rules with `UNTIL`";
                return Err(Problem::new(Code::Unprocessable, message));
            }
            if total.reaches(TOTAL) || !is_own && spent.reaches(SHARE) {
                incomplete.push(creator);
                break;
            }
            let Cost { time, bytes } = visit(meeting);
            for sum in [&mut spent, &mut total] {
                *sum = Cost { time: sum.time + time, bytes: sum.bytes + bytes };
            }
        }
    }
    Ok(incomplete)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Visits 50 meetings of each creator for ada. Returns the number of visits, and the incomplete creators.
    fn visits(costs: &[(&str, Cost)]) -> Option<(usize, String)> {
        let creators = costs.iter().map(|(name, cost)| (name.parse().unwrap(), vec![*cost; 50])).collect();
        let mut count = 0;
        let incomplete = spend(&"ada".parse().unwrap(), creators, |cost| {
            count += 1;
            cost
        });
        Some((count, incomplete.ok()?.iter().map(UserId::as_str).collect()))
    }

    #[test]
    fn costly_creators_lose_only_their_own_meetings() {
        let free = Cost::default();
        for costly in [Cost { bytes: 0, ..SHARE }, Cost { time: Duration::ZERO, ..SHARE }] {
            assert_eq!(visits(&[("ada", free), ("eve", costly), ("bob", free)]), Some((101, "eve".to_owned())));
            assert_eq!(visits(&[("eve", costly); 9]).unwrap().0, 5, "the total is bounded, too");
        }
    }

    #[test]
    fn a_request_is_refused_when_own_meetings_use_up_its_time() {
        assert_eq!(visits(&[("ada", Cost { bytes: 0, ..SHARE })]), None);
    }
}
