//! Checks that all nodes calculate local times with the same, recent rules.

use std::collections::BTreeMap;

use chrono::{DateTime, Datelike, Months};
use plenary_calendar::tzdb::{Database, year_of};
use plenary_directory::model::{NodeId, Timestamp};

use super::finding::Finding;

pub(super) const CHECK: &str = "time_zones";

/// From this far into a year, the rules of earlier years count as old. By then, IANA has usually published a release and
/// distributions have shipped it.
const GRACE: Months = Months::new(6);

const AFFECTED: &str = "where a country has changed its clocks, recurring meetings and times in emails are off";

/// The rules that a node uses if it doesn't report any: those compiled into Plenary 0.3.
pub(super) fn unreported_version() -> String {
    "2025b".to_owned()
}

pub(super) fn version_in_use() -> String {
    Database::current().version().to_owned()
}

/// Checks whether a restart would give this node newer rules.
pub(super) async fn check_system() -> Vec<Finding> {
    let Ok(system) = tokio::task::spawn_blocking(crate::time_zones::newer_on_system).await else { return Vec::new() };
    let installed = system.map(|found| found.map(|database| database.version().to_owned()));
    judge_system(&version_in_use(), installed).into_iter().collect()
}

fn judge_system(in_use: &str, installed: Result<Option<String>, String>) -> Option<Finding> {
    match installed {
        Ok(installed) => installed.filter(|installed| installed.as_str() > in_use).map(|installed| {
            let summary = format!("the time zone rules {installed} are installed, but the node still uses {in_use}");
            Finding::warning(CHECK, summary, AFFECTED, "restart the node")
        }),
        Err(error) => Some(Finding::warning(CHECK, error, AFFECTED, "reinstall `tzdata`, and restart the node")),
    }
}

/// Compares the rules of the nodes with each other and with the date.
pub(super) fn judge(versions: &BTreeMap<NodeId, String>, now: Timestamp) -> Vec<Finding> {
    let Some(newest) = versions.values().max() else { return Vec::new() };
    let now = DateTime::from_timestamp_millis(now.millis()).unwrap_or_default();
    let is_old = year_of(newest) < now.checked_sub_months(GRACE).map(|then| then.year());
    let fix = "update the package `tzdata`, the container image or Plenary, and restart the node";
    let finding = |(node, version): (&NodeId, &String)| {
        let finding = if version != newest {
            let summary = format!("the time zone rules are {version}, but another node has {newest}");
            let affected = "where a country has changed its clocks, the times of recurring meetings depend on the node";
            Finding::warning(CHECK, summary, affected, fix)
        } else if is_old {
            Finding::warning(CHECK, format!("the time zone rules {version} are probably out of date"), AFFECTED, fix)
        } else {
            Finding::ok(CHECK, format!("the time zone rules are {version}"))
        };
        finding.on([*node])
    };
    versions.iter().map(finding).collect()
}

#[cfg(test)]
mod tests {
    use super::super::Examination;
    use super::super::finding::assert_faults;
    use super::*;

    fn judged(versions: &[&str], day: &str) -> Vec<Finding> {
        let versions = (1..).map(NodeId::new).zip(versions.iter().map(|version| (*version).to_owned()));
        judge(&versions.collect(), serde_json::from_value(format!("{day}T00:00:00Z").into()).unwrap())
    }

    #[test]
    fn rules_are_old_from_july_of_the_next_year() {
        assert_faults(&judged(&["2026f", "2026f"], "2027-06-30"), &[]);
        assert_faults(&judged(&["2026f"], "2027-07-01"), &["Warning time_zones [1]…2026f…out of date…`tzdata`"]);
    }

    #[test]
    fn nodes_with_older_rules_than_another_are_named() {
        let of_release = r#"{"findings": [], "links": [], "wrong_clocks": []}"#;
        let of_release = serde_json::from_str::<Examination>(of_release).unwrap().time_zone_rules;
        assert_faults(
            &judged(&["2026f", "2027a", &of_release], "2027-03-01"),
            &["[1]…are 2026f, but another node has 2027a", "[3]…are 2025b, but another node has 2027a"],
        );
    }

    #[test]
    fn an_update_needs_a_restart_and_damage_a_reinstallation() {
        let judged = |installed| Vec::from_iter(judge_system("2027a", installed));
        assert_faults(&judged(Ok(None)), &[]);
        assert_faults(&judged(Ok(Some("2027a".to_owned()))), &[]);
        assert_faults(&judged(Ok(Some("2027b".to_owned()))), &["2027b are installed…uses 2027a -> restart the node"]);
        assert_faults(&judged(Err("CET is damaged".to_owned())), &["CET is damaged -> reinstall"]);
    }
}
