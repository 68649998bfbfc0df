//! Sends every HTTP request and every signalling request as every kind of caller, during and after a meeting, and compares the
//! results with a table.

#![expect(clippy::print_stdout, reason = "the number of checks is part of the result")]
#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod credentials;
mod occurrences;
mod periods;
mod policies;
mod requests;
mod routes;
mod scene;
mod table;
mod tokens;

use std::collections::BTreeSet;

use self::scene::Setting;
use self::table::{Table, differences, expected};

/// The kinds of callers described in the table, each with the situation in which it calls.
const CALLERS: [(&str, Setting); 26] = [
    ("nobody", Setting::Usual),
    ("late", Setting::Usual),
    ("node", Setting::Usual),
    ("other_tenant", Setting::Usual),
    ("stranger", Setting::Usual),
    ("admin", Setting::Usual),
    ("lobby", Setting::Usual),
    ("viewer", Setting::Usual),
    ("attendee", Setting::Usual),
    ("attendee_rt", Setting::Usual),
    ("presenter", Setting::Usual),
    ("former", Setting::Usual),
    ("co_host", Setting::Usual),
    ("host", Setting::Usual),
    ("left", Setting::Usual),
    ("left_co_host_rt", Setting::Usual),
    ("removed", Setting::Usual),
    ("removed_rt", Setting::Usual),
    ("blocked", Setting::Usual),
    ("blocked_rt", Setting::Usual),
    ("waiting", Setting::Approval),
    ("waiting_rt", Setting::Approval),
    ("other_room", Setting::BreakoutRooms),
    ("stand_in", Setting::StandIn),
    ("promoted", Setting::Promoted),
    ("no_account_rt", Setting::AccountRemoved),
];

/// How many table cells are mutated, one at a time, to check that the comparison detects errors.
const MUTATIONS: usize = 10;

#[tokio::test]
async fn permissions_match_the_table() {
    let (routes, requests) = (routes::actual().await, requests::actual().await);
    println!(
        "{} routes and {} signalling requests, with {} kinds of callers",
        routes.len(),
        requests.len(),
        CALLERS.len()
    );
    let (mut actual, expected) = (routes, expected());
    actual.extend(requests);
    let wrong = differences(&actual, &expected);
    let cells: usize = actual.values().flatten().map(Vec::len).sum();
    println!("{cells} cells; {} rows are wrong or missing", wrong.len());
    assert!(wrong.is_empty(), "the server answers otherwise than rights/table.txt says:\n{}", wrong.join("\n"));
    let names = |table: &Table| table.keys().cloned().collect::<BTreeSet<_>>();
    assert_eq!(names(&actual), names(&expected), "the table and the server have the same requests");

    for number in 0..MUTATIONS {
        let mut flipped = actual.clone();
        // The changed cells are spread over the whole table.
        let row = flipped.values_mut().nth(number * actual.len() / MUTATIONS + number / 2).unwrap();
        let phase = number % row.len();
        let cell = &mut row[phase][number * CALLERS.len() / MUTATIONS];
        *cell = if cell == "+" { "403" } else { "+" }.to_owned();
        assert_eq!(differences(&flipped, &expected).len(), 1, "the changed cell is found");
    }
    println!("{MUTATIONS} of {MUTATIONS} changed cells found");
}
