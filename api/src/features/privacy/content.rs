//! The lists that each kind of content has in the export of a person's data. A new kind does not compile without a line.

use plenary_directory::state::ContentKind;
use plenary_protocol::QuestionInfo;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};

use super::view::Participation;
use crate::features::attendance::view::ExportedAttendance;
use crate::features::quality::view::ExportedQuality;
use crate::features::registrations::view::ExportedRegistration;
use crate::features::{breakouts, captions, chat, files, notes, polls, questions, recordings, whiteboards};
use crate::http::personal_data::{Exported, Subject};

/// Finds a person's entries of one list in one meeting.
pub(super) type Entries = for<'a> fn(&'a Subject<'a>) -> Box<dyn Iterator<Item = Value> + 'a>;

fn as_json<'a, T: Serialize + 'a, I: IntoIterator<Item = T> + 'a>(
    subject: &'a Subject<'a>,
    entries: impl FnOnce(&'a Subject<'a>) -> I,
) -> Box<dyn Iterator<Item = Value> + 'a> {
    Box::new(entries(subject).into_iter().map(|entry| json!(entry)))
}

macro_rules! exported_content {
    ($($kind:ident { $($(#[$doc:meta])* $list:ident: $type:ty = $entries:expr,)* })+) => {
        // This type only describes the response: `export.rs` streams the lists one by one.
        #[derive(Debug, Serialize, JsonSchema)]
        pub(super) struct ExportedContent { $($($(#[$doc])* $list: Vec<$type>,)*)+ }

        /// The names and entries of the lists of a kind.
        pub(super) const fn lists_of(kind: ContentKind) -> &'static [(&'static str, Entries)] {
            match kind {
                $(ContentKind::$kind => &[$((stringify!($list), |subject| as_json::<$type, _>(subject, $entries))),*],)+
            }
        }
    };
}

exported_content! {
    Stays {
        breakout_rooms: breakouts::personal_data::ExportedVisit = breakouts::personal_data::visits,
        participations: Participation = |who| who.record().map(|one| Participation::new(who.state, one)),
    }
    Polls {
        /// The person's votes, except in anonymous polls.
        votes: polls::personal_data::ExportedVote = polls::personal_data::votes,
    }
    Chat {
        message_reactions: chat::personal_data::ExportedReactions = chat::personal_data::reactions,
        messages: Exported<chat::view::MessageView> = chat::personal_data::messages,
    }
    Files { files: Exported<files::view::SharedFile> = files::personal_data::files, }
    Whiteboards { drawings: whiteboards::personal_data::ExportedDrawing = whiteboards::personal_data::drawings, }
    // A recording has other people in it too. The person can play those that they attended.
    Recordings {}
    Captions { captions: captions::personal_data::ExportedCaption = captions::personal_data::captions, }
    Consents { consents: recordings::personal_data::ExportedConsent = recordings::personal_data::consents, }
    Attendance {
        /// The person's times and activity in each occurrence that has ended.
        attendance: ExportedAttendance = |who| who.record().into_iter().flat_map(|one| ExportedAttendance::all(who.state, one)),
    }
    Quality {
        /// The measurements of the person's connections.
        quality: ExportedQuality = |who| ExportedQuality::new(who.state, who.meeting, who.id),
    }
    Questions {
        /// The questions that the person asked or answered.
        questions: Exported<QuestionInfo> = questions::personal_data::questions,
    }
    // A summary is made from many people's captions, and names none of them as its author.
    Summaries {}
    PlannedGroups { planned_groups: breakouts::personal_data::ExportedGroup = breakouts::personal_data::groups, }
    Registrations {
        /// The approved registrations. The others are in `registration_requests`, since they have no participant record.
        registrations: ExportedRegistration = |who| who.record().and_then(ExportedRegistration::of_record),
    }
    Notes { notes: notes::personal_data::ExportedNotes = notes::personal_data::notes, }
}
