//! Puts findings and moves into English sentences.

use plenary_calendar::zone::Zone;
use plenary_directory::model::{MoveCause, NodeMove, Timestamp};

use super::findings::{Cause, Finding, Symptom, lost_connections};
use crate::http::spreadsheet::local_time;

/// The maximum number of findings that a conclusion mentions.
const FINDINGS_MAX: usize = 3;

/// How times are written.
#[derive(Debug, Clone, Copy)]
pub(super) struct Wording {
    pub(super) zone: Zone,
    /// Times on another day than this one get a date.
    pub(super) now: Timestamp,
}

impl Wording {
    /// The conclusion from sorted findings. Each comes with the name of its sender, if the reader may know it.
    pub(super) fn conclusion(self, findings: &[(&Finding, Option<&str>)], moves: &[NodeMove]) -> String {
        let mut sentences = Vec::new();
        if findings.iter().all(|(one, _)| one.cause == Cause::Sender) && lost_connections(moves) == 0 {
            sentences.push("No problems with this participant's connection.".to_owned());
        }
        sentences.extend(findings.iter().take(FINDINGS_MAX).map(|(one, sender)| self.finding(one, *sender)));
        if let Some(more @ 1..) = findings.len().checked_sub(FINDINGS_MAX) {
            sentences.push(format!("{} not listed.", count(more, "further problem")));
        }
        if let Some(last) = moves.last() {
            sentences.push(self.last_move(last, moves.len()));
        }
        sentences.join(" ")
    }

    pub(super) fn finding(self, one: &Finding, sender: Option<&str>) -> String {
        let (period, time) = (&one.period, self.span(one));
        let loss = (one.traffic().and_then(|traffic| traffic.loss_permille()).unwrap_or(0) + 5) / 10;
        let freezes = count(one.traffic().map_or(0, |traffic| traffic.freezes as usize), "freeze");
        let symptom = match one.symptom {
            Symptom::Overload => {
                let (worker, node, load) = (period.worker, period.node, period.load_percent);
                return format!("Worker {worker} of node {node} was overloaded {time}, at up to {load} % load.");
            }
            Symptom::UplinkLoss => format!("{loss} % uplink loss"),
            Symptom::UplinkFreezes => format!("{freezes} of the camera"),
            Symptom::DownlinkLoss => format!("{loss} % downlink loss"),
            Symptom::LowBandwidth => period.available_kbps.map_or_else(
                || "Video paused for lack of downlink bandwidth".to_owned(),
                |kbps| format!("Video paused on a downlink of {kbps} kbit/s"),
            ),
            Symptom::HighDelay => format!("{} ms round-trip time", period.round_trip_ms.unwrap_or(0)),
            Symptom::RelayFreezes => format!("{freezes} of received video"),
            Symptom::RelayLoss => format!("{loss} % loss of the speech from other nodes"),
        };
        let meanwhile = if one.is_ongoing { "since" } else { "meanwhile" };
        let effect = match one.cause {
            Cause::Sender => {
                let sender = sender.unwrap_or("another participant");
                return format!("The media of {sender} was impaired at its source: {symptom} {time}.");
            }
            Cause::Node => ", caused by the overloaded node".to_owned(),
            Cause::Relay => match one.link {
                Some(link) => format!(", caused by the link from node {} to node {}", link.from, link.to),
                None if one.symptom == Symptom::RelayFreezes => ", although no sender had any".to_owned(),
                None => String::new(),
            },
            Cause::Uplink if one.has_only_small_layer() => format!("; others received the small layer {meanwhile}"),
            Cause::Downlink if one.has_only_small_layer() => format!("; received only the small layer {meanwhile}"),
            Cause::Uplink | Cause::Downlink | Cause::Network => String::new(),
        };
        format!("{symptom} {time}{effect}.")
    }

    fn last_move(self, last: &NodeMove, moves: usize) -> String {
        let (from, at) = (last.from, self.time(last.at, " %Z"));
        let what = match last.to {
            None => format!("Disconnected from node {from}"),
            Some(to) if to == from => format!("Reconnected to node {from}"),
            Some(to) => format!("Moved from node {from} to node {to}"),
        };
        let why = match last.cause {
            MoveCause::Draining => format!("node {from} was being drained"),
            MoveCause::NodeDown => format!("node {from} went down"),
            MoveCause::Overloaded => format!("node {from} was overloaded"),
            MoveCause::ConnectionLost => "the connection was lost".to_owned(),
        };
        let earlier = if moves > 1 { format!(" ({} before)", count(moves - 1, "interruption")) } else { String::new() };
        format!("{what} at {at}, because {why}{earlier}.")
    }

    fn span(self, one: &Finding) -> String {
        let (from, to) = (one.period.from, one.period.to);
        if one.is_ongoing { format!("from {}", self.time(from, " %Z")) } else { self.range(from, to) }
    }

    pub(super) fn range(self, start: Timestamp, end: Timestamp) -> String {
        let [from, to] = [start, end].map(|time| self.time(time, " %Z"));
        if from == to {
            format!("at {from}")
        } else {
            // Both ends name their zone only if the clocks were changed in between.
            let [first, second] = [start, end].map(|time| local_time(time, self.zone, "%Z"));
            format!("from {} to {to}", if first == second { self.time(start, "") } else { from })
        }
    }

    /// A time with the pattern `suffix`.
    fn time(self, time: Timestamp, suffix: &str) -> String {
        let day = |time| local_time(time, self.zone, "%F");
        let date = if day(time) == day(self.now) { "" } else { "%-d %b " };
        local_time(time, self.zone, &format!("{date}%H:%M{suffix}"))
    }
}

/// What to do about a finding.
pub(super) const fn advice(one: &Finding) -> &'static str {
    match one.cause {
        Cause::Uplink if matches!(one.symptom, Symptom::UplinkFreezes) => {
            "The participant should close other programs, and check their camera and their network."
        }
        Cause::Uplink => {
            "The participant should use a cable or move closer to their Wi-Fi, stop other uploads, or turn off their \
             camera."
        }
        Cause::Downlink => {
            "The participant should use a cable or move closer to their Wi-Fi, stop other downloads, or show fewer \
             videos."
        }
        Cause::Network => "The participant should turn off any VPN, stop other transfers, or use a nearer node.",
        Cause::Sender => "The sender should check their connection. This participant need not change anything.",
        Cause::Node => "The operator should add a node or give this one more CPU. The participant can't fix this.",
        Cause::Relay if one.link.is_some() => {
            "The operator should repair this link, or give it more bandwidth. The participant can't fix this."
        }
        Cause::Relay => {
            "The operator should check the load of the nodes and the links between them at that time, in the metrics."
        }
    }
}

fn count(number: usize, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

#[cfg(test)]
mod tests {
    use plenary_directory::model::QualityProblem::{
        DownlinkLoss, HighDelay, LowBandwidth, Overload, RelayLoss, UplinkLoss,
    };
    use plenary_directory::model::{NodeId, QualityPeriod};

    use super::super::findings::tests::{at, period, sending};
    use super::super::findings::{attribute_to_links, link_findings, own_findings, sort};
    use super::*;

    fn berlin(now: u32) -> Wording {
        Wording { zone: Zone::named("Europe/Berlin").unwrap(), now: at(now) }
    }

    fn conclude(wording: Wording, periods: &[QualityPeriod], moves: &[NodeMove]) -> String {
        let mut findings = own_findings(periods, true);
        sort(&mut findings);
        wording.conclusion(&findings.iter().map(|one| (one, None)).collect::<Vec<_>>(), moves)
    }

    #[test]
    fn a_conclusion_has_the_local_time_and_the_effect() {
        let mut periods = vec![period(0, 1_860, &[]), period(1_860, 2_700, &[UplinkLoss])];
        assert_eq!(
            conclude(berlin(2_700), &periods, &[]),
            "15 % uplink loss from 10:31 CEST; others received the small layer since."
        );
        periods.push(period(2_700, 3_000, &[]));
        assert_eq!(
            conclude(berlin(3_000), &periods, &[]),
            "15 % uplink loss from 10:31 to 10:45 CEST; others received the small layer meanwhile."
        );
        // In Los Angeles, the reader's day has not changed yet 20 hours later. In Berlin, it has.
        assert!(conclude(berlin(72_000), &periods, &[]).contains("from 1 Jul 10:31 to 1 Jul 10:45 CEST"));
        let west = Wording { zone: Zone::named("America/Los_Angeles").unwrap(), now: at(72_000) };
        assert!(conclude(west, &periods, &[]).contains("from 01:31 to 01:45 PDT"));
    }

    #[test]
    fn an_overload_comes_before_its_effects() {
        assert_eq!(
            conclude(berlin(60), &[period(0, 60, &[DownlinkLoss, Overload])], &[]),
            "Worker 2 of node 1 was overloaded from 10:00 CEST, at up to 97 % load. \
             15 % downlink loss from 10:00 CEST, caused by the overloaded node."
        );
    }

    #[test]
    fn lost_speech_names_the_link() {
        let mut findings = own_findings(&[period(0, 60, &[RelayLoss])], false);
        attribute_to_links(&mut findings, &link_findings([sending(0, 60, 450)].iter()), &[]);
        assert_eq!(
            berlin(60).finding(&findings[0], None),
            "15 % loss of the speech from other nodes from 10:00 to 10:01 CEST, caused by the link from node 2 to node 1."
        );
    }

    #[test]
    fn a_lost_connection_is_a_problem() {
        let lost = NodeMove { at: at(60), from: NodeId::new(1), to: None, cause: MoveCause::ConnectionLost };
        assert_eq!(
            conclude(berlin(60), &[period(0, 60, &[])], &[lost]),
            "Disconnected from node 1 at 10:01 CEST, because the connection was lost."
        );
    }

    #[test]
    fn long_lists_are_cut_and_the_last_move_is_explained() {
        let periods = [period(0, 5, &[UplinkLoss]), period(5, 300, &[DownlinkLoss, LowBandwidth, HighDelay])];
        let moved =
            NodeMove { at: at(120), from: NodeId::new(1), to: Some(NodeId::new(4)), cause: MoveCause::NodeDown };
        assert_eq!(
            conclude(berlin(300), &periods, &[moved, moved]),
            "15 % downlink loss from 10:00 CEST; received only the small layer since. \
             Video paused on a downlink of 150 kbit/s from 10:00 CEST; received only the small layer since. \
             650 ms round-trip time from 10:00 CEST. 1 further problem not listed. \
             Moved from node 1 to node 4 at 10:02 CEST, because node 1 went down (1 interruption before)."
        );
    }
}
