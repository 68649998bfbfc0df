//! Asks the operator of a restored cluster to confirm that it replaces the original.

use plenary_directory::state::State;

use super::finding::Finding;

pub(super) fn check(state: &State) -> Option<Finding> {
    state.awaits_takeover().then(|| {
        Finding::problem(
            "takeover",
            "this cluster was restored from a backup, and has not taken over from the original",
            "no email, webhook event or callback is sent, and erasures leave the original's files",
            "stop all nodes of the original for good, and run `plenary cluster take-over`; never do that in a rehearsal",
        )
    })
}
