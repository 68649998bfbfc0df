//! Selects the meetings in a feed.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use plenary_calendar::ical::{Joining, feed, size_in_feed};
use plenary_calendar::occurrences::next_start;
use plenary_directory::model::{TenantId, Timestamp, UserId};
use plenary_directory::state::State;

use crate::app::App;
use crate::auth::User;
use crate::features::agenda::budget::visit_meetings;
use crate::features::agenda::listing::awaits_admission;
use crate::features::mail::content::link;
use crate::features::telephone::view::DialIn;
use crate::http::problem::Problem;

/// How long a meeting stays in the feed after its last occurrence has started, in milliseconds: 90 days.
const PAST_MS: i64 = 90 * 24 * 3600 * 1000;

/// The maximum number of meetings in a feed. A series counts once. Creators with the most meetings lose their oldest.
const MAX_MEETINGS: usize = 2000;

/// The owner of a feed, with their current addresses, since meetings may invite them by address.
pub(super) fn owner(state: &State, tenant: &TenantId, id: &UserId) -> User {
    let mut addresses = state.stored_addresses(tenant, id).into_iter().map(str::to_owned);
    User { email: addresses.next(), other_emails: addresses.collect(), ..User::new(id.clone(), tenant.clone()) }
}

/// The iCalendar file with a user's meetings. `site` is the URL of the web client.
pub(super) fn calendar(app: &App, state: &State, user: &User, site: &str, now: Timestamp) -> Result<String, Problem> {
    let since = Timestamp::from_millis(now.millis() - PAST_MS);
    let (mut found, mut counts) = (Vec::new(), BTreeMap::new());
    visit_meetings(state, user, |meeting| {
        let count = counts.entry(meeting.creator.clone()).or_insert(0);
        if *count == MAX_MEETINGS || next_start(&meeting, since).is_none() || awaits_admission(state, &meeting, user) {
            return 0;
        }
        *count += 1;
        let telephone = DialIn::for_user(app, state, &meeting, user).map(|dial_in| dial_in.for_calendar());
        let joining = Joining { link: link(site, meeting.id), telephone };
        let bytes = size_in_feed(&meeting, &joining);
        found.push((*count, meeting, joining));
        bytes
    })?;
    found.sort_by_key(|(rank, ..)| *rank);
    found.truncate(MAX_MEETINGS);
    found.sort_by_key(|(_, meeting, _)| Reverse(meeting.id));
    let meetings: Vec<_> = found.into_iter().map(|(_, meeting, joining)| (meeting.into_owned(), joining)).collect();
    Ok(feed("Meetings", &meetings))
}
