//! Writes the leader's `[quotas]` settings to the log, and reports usage in the log and in metrics.

use std::sync::Arc;
use std::time::Duration;

use plenary_directory::directory::Directory;
use plenary_directory::state::{Command, Quota, QuotaCommand, State, UsagePeaks};
use tokio_util::sync::CancellationToken;

use crate::config::Quotas;
use crate::ticks;

/// How often the settings are compared and the totals are reported.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// While writes keep coming, the quotas are measured at every 60th check, so that a busy meeting is examined only once.
const CHECKS_PER_MEASUREMENT: u32 = 60;

/// Runs until cancelled.
pub(crate) async fn run(directory: Arc<dyn Directory>, quotas: Quotas, cancelled: CancellationToken) {
    let mut checks = ticks::interval(CHECK_INTERVAL);
    let (mut settings, mut waited) = (Quota::ALL.map(|_| None), 0);
    let (mut peaks, mut reached) = (UsagePeaks::default(), Vec::new());
    // The revisions at the last check and at the last measurement.
    let (mut checked, mut measured) = (None, None);
    while cancelled.run_until_cancelled(checks.tick()).await.is_some() {
        cancelled.run_until_cancelled(propose_settings(&*directory, &quotas)).await;
        let state = directory.read_local();
        report_totals(&state);
        let current = Quota::ALL.map(|quota| state.quota_setting(quota));
        let is_quiet = checked.replace(state.revision()).is_none_or(|last| last == state.revision());
        if checked == measured {
            continue;
        }
        waited += 1;
        if is_quiet || waited == CHECKS_PER_MEASUREMENT || current != settings {
            (settings, waited, measured) = (current, 0, checked);
            let measurement = tokio::task::spawn_blocking(move || (report_quotas(&state, &mut peaks, &reached), peaks));
            (reached, peaks) = measurement.await.unwrap_or_default();
        }
    }
}

async fn propose_settings(directory: &dyn Directory, quotas: &Quotas) {
    let (status, state) = (directory.status(), directory.read_local());
    let wanted = Quota::ALL.map(|quota| (quota, quotas.setting(quota)));
    let is_current = wanted.iter().all(|(quota, setting)| state.quota_setting(*quota) == Some(*setting));
    if is_current || status.leader != Some(status.node) || state.cluster_version() < 3 {
        return;
    }
    if let Err(error) = directory.propose(None, Command::Quota(QuotaCommand::SetQuotas(wanted.into()))).await {
        tracing::debug!(%error, "could not set the quotas; trying again");
    }
}

fn report_totals(state: &State) {
    let usage = state.total_usage();
    metrics::gauge!("plenary_usage_meetings").set(usage.meetings as f64);
    metrics::gauge!("plenary_usage_bytes").set(usage.bytes as f64);
    metrics::gauge!("plenary_usage_memory_bytes").set(usage.memory_bytes as f64);
    metrics::gauge!("plenary_usage_file_bytes").set(usage.file_bytes as f64);
}

/// Returns the quotas that someone has used up, and logs those that are not in `known`.
fn report_quotas(state: &State, peaks: &mut UsagePeaks, known: &[Quota]) -> Vec<Quota> {
    let mut reached = Vec::new();
    for quota in Quota::ALL {
        let (key, is_enforced) = (quota.key(), state.quota(quota).is_some());
        let limit = state.quota_setting(quota).map_or(0, |setting| setting.limit);
        let used = if limit == 0 { 0 } else { peaks.highest(state, quota) };
        metrics::gauge!("plenary_quota_used_ratio", "quota" => key).set(used as f64 / limit.max(1) as f64);
        metrics::gauge!("plenary_quota_enforced", "quota" => key).set(u8::from(is_enforced));
        if limit == 0 || used < limit {
            continue;
        }
        reached.push(quota);
        match (known.contains(&quota), is_enforced) {
            (true, _) => {}
            (false, true) => tracing::warn!(key, used, limit, "a quota is used up; raise it or delete meetings"),
            (false, false) => {
                tracing::warn!(key, used, limit, "usage is above a default quota; set the key to enforce a limit");
            }
        }
    }
    reached
}

#[cfg(test)]
mod tests {
    use plenary_directory::clock::Clock;
    use plenary_directory::local::Local;
    use plenary_directory::model::{MeetingId, RoomId};
    use plenary_directory::state::NewMeeting;
    use uuid::Uuid;

    use super::*;

    #[tokio::test]
    async fn the_leader_proposes_its_settings_only_when_they_differ() {
        let directory = Local::single(Clock::system(), 1);
        propose_settings(&directory, &Quotas::default()).await;
        let state = directory.read_local();
        assert_eq!([Quota::MeetingBytes, Quota::ClusterBytes].map(|one| state.quota(one)), [Some(500_000_000), None]);
        propose_settings(&directory, &Quotas::default()).await;
        assert_eq!(directory.read_local().revision(), state.revision());

        let (id, room) = (MeetingId::from_uuid(Uuid::nil()), RoomId::from_uuid(Uuid::nil()));
        let new = NewMeeting::new(id, room, "campus".parse().expect("a tenant"), "ada".parse().expect("a user"), "A");
        directory.propose(None, Command::CreateMeeting(Arc::new(new))).await.expect("created");
        let mut peaks = UsagePeaks::default();
        assert_eq!(report_quotas(&directory.read_local(), &mut peaks, &[]), []);
        propose_settings(&directory, &Quotas { user_meetings: Some(1), ..Quotas::default() }).await;
        assert_eq!(report_quotas(&directory.read_local(), &mut peaks, &[]), [Quota::UserMeetings]);
    }
}
