//! Wire types for polls, shared by REST and signalling.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// New and changed polls. The node sends all polls after `joined`, and when the participant's role changes.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
pub struct PollList {
    /// If true, `polls` replaces all polls that the client knows.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub reset: bool,
    /// New and changed polls, oldest first. Hosts also receive drafts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub polls: Vec<PollInfo>,
    /// New results by poll id. Everything else about these polls is unchanged.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub results: BTreeMap<String, PollResults>,
    /// The ids of polls that no longer exist.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub removed: Vec<String>,
    /// If true, more polls exist, for example from earlier occurrences: see `GET /api/meeting/:id/polls`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub more: bool,
}

/// A poll, limited to the fields that the recipient may see.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PollInfo {
    /// The id of the poll.
    pub id: String,
    /// The question.
    pub question: String,
    /// The voting method.
    pub kind: PollKindName,
    /// The options. Votes refer to them by their zero-based index in this list.
    pub options: Vec<PollOptionInfo>,
    /// If true, nobody can see individual votes. Otherwise, hosts can see them.
    pub anonymous: bool,
    /// Who sees the results.
    pub results_for: ResultsForName,
    /// The status of the poll, which determines whether people can vote.
    pub status: PollState,
    /// When the poll was first opened, as an RFC 3339 time in UTC. Absent for drafts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub opened_at: Option<String>,
    /// The start of the occurrence for which the poll was prepared, as an RFC 3339 time in UTC.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub planned_for: Option<String>,
    /// The poll belongs to an earlier occurrence of the meeting, and can't be opened again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub earlier: bool,
    /// The results. Absent if the recipient can't see them at present.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub results: Option<PollResults>,
    /// Whether the recipient has voted.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub voted: bool,
    /// The positions of the options that the recipient chose. Absent for anonymous polls, whose votes nobody can read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub choices: Option<Vec<u8>>,
}

/// An option of a poll.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PollOptionInfo {
    /// The text.
    pub text: String,
    /// This option is a correct answer. While a quiz is open, only hosts receive this field.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub correct: bool,
}

/// The results of a poll.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
pub struct PollResults {
    /// The number of people who voted.
    pub voters: u32,
    /// The votes for each option, in the order of the options. In a ranking with n options, first place scores n and
    /// last place scores 1. Empty while an anonymous poll has fewer than three voters, since the totals would reveal
    /// their votes.
    pub votes: Vec<u32>,
    /// How many people gave the right answer to a quiz.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub correct: Option<u32>,
}

/// The voting method.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum PollKindName {
    /// Voters choose one option.
    Single,
    /// Voters choose one or more options.
    Multiple,
    /// Voters rank all options, best first.
    Ranking,
}

/// The status of the poll, which determines whether people can vote.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum PollState {
    /// Voting has not started. Only hosts see the poll.
    Draft,
    /// People can vote, and change or withdraw their vote.
    Open,
    /// Voting has ended.
    Closed,
}

/// Who can see the results of a poll. Hosts can always see them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ResultsForName {
    /// Everyone, even while the poll is open.
    Everyone,
    /// Everyone, once the poll is closed.
    EveryoneAfterwards,
    /// Only hosts.
    Hosts,
}
