//! `plenary explain`: shows how the cluster serves a meeting, and who has poor quality.

use std::fmt::{self, Write};

use clap::Args;
use plenary_api::features::quality::{Cause, QualitySummary, Rating};
use plenary_api::ports::relays::RelayCondition;
use plenary_directory::model::{MediaTransport, MeetingId};

use super::folder::Folder;
use super::say;
use crate::admin::{self, Request};
use crate::features::quality::explain::view::{Explanation, MeetingExplanation, MeetingSummary, Relay, ServingNode};

/// The maximum number of participants or meetings in the text. `--json` has all.
const SHOWN_MAX: usize = 20;

/// Show which nodes serve a meeting and why, its relays, and who has poor quality. Without a meeting, list the live
/// meetings, worst first.
#[derive(Debug, Args)]
pub(super) struct Explain {
    /// Id of the meeting, or a link to it. The meeting may have ended.
    meeting: Option<String>,
    #[command(flatten)]
    folder: Folder,
    /// Print the response as JSON.
    #[arg(long)]
    json: bool,
}

impl Explain {
    pub(super) fn run(self) -> anyhow::Result<()> {
        let meeting = self.meeting.as_deref().and_then(meeting_in);
        let answer: Explanation = admin::ask(&self.folder.path()?, &Request::Explain { meeting })?;
        say(if self.json { serde_json::to_string_pretty(&answer)? } else { text(&answer)? }.trim_end())?;
        match (self.meeting, meeting) {
            (Some(given), None) => anyhow::bail!("{given:?} contains no meeting id: use one from the list, or a link"),
            (_, Some(id)) if answer.meeting.is_none() => {
                anyhow::bail!("this node knows no {id}: use an id from the list, or a link")
            }
            _ => Ok(()),
        }
    }
}

/// Finds a meeting id in pasted text, such as a link.
fn meeting_in(text: &str) -> Option<MeetingId> {
    let text = text.to_lowercase();
    // An id is its prefix, an underscore and 32 digits.
    let length = MeetingId::PREFIX.len() + 33;
    text.match_indices(MeetingId::PREFIX).find_map(|(at, _)| text.get(at..at + length)?.parse().ok())
}

fn text(answer: &Explanation) -> Result<String, fmt::Error> {
    let mut text = String::new();
    if let Some(MeetingExplanation { summary, .. }) = &answer.meeting {
        let MeetingSummary { id, name, status, participants, viewers, .. } = summary;
        writeln!(text, "{id}  {name:?}  {status}  participants {participants}  viewers {viewers}\n")?;
    }
    for problem in &answer.problems {
        writeln!(text, "PROBLEM: {}\n  To do: {}\n", problem.message, problem.advice)?;
    }
    match &answer.meeting {
        Some(meeting) => {
            write_quality(&mut text, &meeting.quality)?;
            write_nodes(&mut text, &meeting.nodes)?;
            if meeting.summary.status != "ended" {
                write_relays(&mut text, &meeting.relays)?;
            }
        }
        None => write_list(&mut text, &answer.live_meetings)?,
    }
    // Participants choose their names, which must not control the operator's terminal.
    Ok(text.replace(|letter: char| letter.is_control() && letter != '\n', " "))
}

fn write_list(text: &mut String, meetings: &[MeetingSummary]) -> fmt::Result {
    if meetings.is_empty() {
        return writeln!(text, "No meeting is live.");
    }
    writeln!(text, "{:<40}  participants  viewers  poor  unknown  name", "live meeting")?;
    for MeetingSummary { id, name, participants, viewers, poor, unknown, bad_relays, .. } in
        meetings.iter().take(SHOWN_MAX)
    {
        writeln!(text, "{id}  {participants:>12}  {viewers:>7}  {poor:>4}  {unknown:>7}  {name}")?;
        bad_relays.iter().try_for_each(|(from, to)| writeln!(text, "  BAD LINK: node {from} -> node {to}"))?;
    }
    write_omitted(text, meetings.len())?;
    writeln!(text, "\n`plenary explain MEETING` shows who has poor quality, and why.")
}

fn write_quality(text: &mut String, people: &[QualitySummary]) -> fmt::Result {
    let rated = |rating| people.iter().filter(|one| one.rating == rating).count();
    let [poor, fair, good, unknown] = [Rating::Poor, Rating::Fair, Rating::Good, Rating::Unknown].map(rated);
    writeln!(text, "Quality: {poor} poor, {fair} fair, {good} good, {unknown} not measured")?;
    for one in people.iter().filter(|one| one.rating <= Rating::Fair).take(SHOWN_MAX) {
        let rating = if one.rating == Rating::Poor { "poor" } else { "fair" };
        let transport = match one.transport {
            Some(MediaTransport::Udp) | None => "udp",
            Some(MediaTransport::Tcp) => "tcp",
            Some(MediaTransport::Turn) => "turn",
        };
        let (node, worker, left) =
            (known(one.node_id), known(one.worker), if one.connected { "" } else { ", disconnected" });
        writeln!(text, "  {rating}: {} (node {node}, worker {worker}, {transport}{left})", one.name)?;
        writeln!(text, "    {}", one.conclusion)?;
        one.advice.iter().try_for_each(|advice| writeln!(text, "    To do: {advice}"))?;
    }
    write_omitted(text, poor + fair)?;
    if fair > 0 {
        writeln!(text, "  Ratings show how long problems lasted, not how severe they were.")?;
    }
    let impaired = people.iter().filter(|one| one.rating == Rating::Good && one.cause == Some(Cause::Sender)).count();
    if impaired > 0 {
        writeln!(text, "  With a good connection, but impaired media from those above: {impaired}")?;
    }
    for one in people.iter().filter(|one| one.rating == Rating::Unknown).take(SHOWN_MAX) {
        writeln!(text, "  not measured: {} (node {})", one.name, known(one.node_id))?;
    }
    write_omitted(text, unknown)
}

fn write_nodes(text: &mut String, nodes: &[ServingNode]) -> fmt::Result {
    writeln!(text, "\nNodes:{}", if nodes.is_empty() { " none" } else { "" })?;
    for ServingNode { node, host, reasons, load_percent, workers } in nodes {
        let load = load_percent.map(|load| format!("  load {load} %")).unwrap_or_default();
        writeln!(text, "  node {node}  {host}{load}  ({})", reasons.join("; "))?;
        for one in workers {
            let (load, mark) = (known(one.load_percent), if one.overloaded { " OVERLOADED" } else { "" });
            write!(text, "    worker {}  load {load} %{mark}  participants {}", one.worker, one.participants)?;
            if one.viewers > 0 {
                write!(text, "  viewers {} ({} poor)", one.viewers, one.poor_viewers)?;
            }
            writeln!(text, "  sessions of other meetings {}", one.other_sessions)?;
        }
    }
    Ok(())
}

fn write_relays(text: &mut String, relays: &[Relay]) -> fmt::Result {
    writeln!(text, "\nRelays:{}", if relays.is_empty() { " none" } else { "" })?;
    for Relay { from, to, publishers, condition, at_limit, round_trip_ms, loss_percent, .. } in relays {
        let measured = format!("round trip {} ms  loss {} %", known(*round_trip_ms), known(*loss_percent));
        let link = match condition {
            RelayCondition::Down => "DOWN".to_owned(),
            RelayCondition::Lossy => format!("{measured}  LOSSY"),
            RelayCondition::Full => format!("{measured}  FULL"),
            RelayCondition::Unknown => "not measured".to_owned(),
            RelayCondition::Up if *at_limit => format!("{measured}  at `media_link.zone_limits_mbps`"),
            RelayCondition::Up => measured,
        };
        writeln!(text, "  node {from} -> node {to}  publishers {publishers}  {link}")?;
    }
    if relays.iter().any(|relay| matches!(relay.condition, RelayCondition::Down)) {
        writeln!(
            text,
            "  Speech that is lost while a relay is down counts in the ratings only once media arrives again."
        )?;
    }
    Ok(())
}

fn write_omitted(text: &mut String, count: usize) -> fmt::Result {
    match count.saturating_sub(SHOWN_MAX) {
        0 => Ok(()),
        more => writeln!(text, "  and {more} more; --json lists all"),
    }
}

fn known(value: Option<impl ToString>) -> String {
    value.map_or_else(|| "?".to_owned(), |value| value.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn people_without_measurements_are_named() {
        let ada = serde_json::json!({
            "participant_id": plenary_directory::model::ParticipantId::from_uuid(uuid::Uuid::nil()),
            "name": "Ada", "connected": true, "node_id": 3, "rating": "unknown", "ongoing": false,
            "conclusion": "", "total_moves": 0,
        });
        let mut text = String::new();
        write_quality(&mut text, &[serde_json::from_value(ada).expect("a summary")]).expect("a text");
        assert_eq!(text, "Quality: 0 poor, 0 fair, 0 good, 1 not measured\n  not measured: Ada (node 3)\n");
    }

    #[test]
    fn the_meeting_is_found_in_pasted_text() {
        let id = format!("meeting_{}", "0a".repeat(16));
        let pasted = [
            format!(" {id}\n"),
            id.to_uppercase(),
            format!("<https://meeting.example.org/m/{id}?invitation=x#y>."),
            format!("https://example.org/api/meeting/{id}/quality"),
        ];
        for text in pasted {
            assert_eq!(meeting_in(&text).map(|id| id.to_string()), Some(id.clone()), "{text}");
        }
        assert_eq!(["Algebra", "meeting_0a0a", &"meeting_ü".repeat(9)].map(meeting_in), [None; 3]);
    }
}
