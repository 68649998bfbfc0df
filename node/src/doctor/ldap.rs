//! Checks each LDAP server: its certificate, the service account, that users and groups are found, and that it shows who
//! is disabled.

use futures_util::future::join_all;
use reqwest::Url;

use super::answer_in_time;
use super::finding::{Finding, Level};
use crate::config::Ldap;
use crate::features::ldap::{ACCOUNT_CONTROL, Examination, LdapServers};

const CHECK: &str = "ldap";

pub(super) async fn check(config: &Ldap) -> Vec<Finding> {
    // An invalid section is reported when the configuration is loaded.
    let Ok(Some(servers)) = LdapServers::from_config(config) else { return Vec::new() };
    let mut examinations = Vec::new();
    for url in servers.urls() {
        examinations.push(answer_in_time(examine(&servers, url)));
    }
    let results = join_all(examinations).await;
    let has_spare = results.iter().any(Result::is_ok);
    servers.urls().iter().zip(results).flat_map(|(url, result)| judge(url, result, has_spare)).collect()
}

async fn examine(servers: &LdapServers, url: &Url) -> Result<Examination, String> {
    servers.examine(url).await.map_err(|error| error.detail)
}

fn judge(url: &Url, result: Result<Examination, String>, has_spare: bool) -> Vec<Finding> {
    match result {
        Ok(Examination { missing_groups, hidden_status }) => {
            let groups = (!missing_groups.is_empty()).then(|| lacks_groups(url, &missing_groups));
            let mut findings = Vec::from_iter(groups);
            findings.extend(hidden_status.map(|attribute| hides_status(url, attribute)));
            if findings.is_empty() {
                findings.push(Finding::ok(CHECK, format!("{url} has a valid certificate, and finds users and groups")));
            }
            findings
        }
        Err(error) => {
            let (problem, fix) = error.rsplit_once(": ").unwrap_or((error.as_str(), "check the server"));
            let (level, affected) = if has_spare {
                (Level::Warning, "nobody, while another LDAP server works")
            } else {
                (Level::Problem, "LDAP users can't sign in, and those who are disabled there keep their sessions")
            };
            vec![Finding::problem(CHECK, format!("{url} can't be used: {problem}"), affected, fix).at(level)]
        }
    }
}

fn lacks_groups(url: &Url, groups: &[String]) -> Finding {
    Finding::problem(
        CHECK,
        format!("{url} has no group `{}` in `group_base`", groups.join("`, `")),
        "its members don't get their role, and other roles change only when users sign in",
        "correct `admins`, `roles` or `group_base` in `auth.ldap`, and restart the node",
    )
}

fn hides_status(url: &Url, attribute: &str) -> Finding {
    let permission =
        if attribute == ACCOUNT_CONTROL { "\"Read account restrictions\"" } else { "read access to this attribute" };
    Finding::problem(
        CHECK,
        format!("`bind_dn` may not read `{attribute}` at {url}"),
        "users who are disabled there keep their sessions, calls and keys",
        format!("grant it {permission} on the users below `base`"),
    )
}
