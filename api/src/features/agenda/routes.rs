//! `/api/agenda` and `/api/recordings`.

use super::{calls, hidden, past, recordings, upcoming};
use crate::http::endpoint::{Access, Endpoint};

/// A parameter called `meeting_id` would load the meeting's archive, which these routes don't need.
const HIDDEN: &str = "/api/agenda/hidden/{meeting}";

pub(crate) fn endpoints() -> [Endpoint; 8] {
    [
        Endpoint::get("/api/agenda", "List my planned occurrences", Access::User, upcoming::list)
            .query(upcoming::Query::read)
            .description(
                "The occurrences of all meetings that the caller created, is invited to or attended, earliest first. \
                 Cancelled occurrences are left out, and moved ones have their new time.",
            ),
        Endpoint::get("/api/agenda/live", "List my live meetings", Access::User, upcoming::live)
            .description("Latest start first, at most 200. The cost does not depend on the number of past meetings."),
        Endpoint::get("/api/agenda/past", "List my past occurrences", Access::User, past::list)
            .query(past::Query::read)
            .description(
                "One entry for each occurrence that has ended, newest first. Of a series to which the caller is not \
                 invited, only those that they attended are listed.",
            ),
        Endpoint::get("/api/people/{user_id}/calls", "List a person's calls", Access::Admin, calls::list)
            .query(calls::read_page)
            .description(
                "Newest first: the occurrences of series that the person attended or hosts, and the single meetings \
                 that they belong to. Pass `started_at` to `GET …/quality`.",
            ),
        Endpoint::get("/api/agenda/hidden", "List the meetings that I removed", Access::User, hidden::list),
        Endpoint::put(HIDDEN, "Remove a meeting from my agenda", Access::User, hidden::hide).description(
            "The meeting or series leaves the caller's planned and live meetings and their calendar feed. The caller \
             keeps their access, and nobody is told.",
        ),
        Endpoint::delete(HIDDEN, "Restore a meeting to my agenda", Access::User, hidden::show),
        Endpoint::get("/api/recordings", "List my recordings", Access::User, recordings::list)
            .query(recordings::Query::read)
            .description("The recordings that the caller may see, including those shared with them, newest first."),
    ]
}
