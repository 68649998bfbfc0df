//! The calls that read and end running meetings. An ended meeting does not exist for them.

use chrono::DateTime;
use plenary_directory::model::{Meeting, MeetingId, Participant, Role, Source, UserId};
use plenary_directory::state::{Command, PlatformMeeting, RoomSettings, State};

use super::call::Call;
use super::failure::Failure;
use super::xml::Xml;
use crate::app::App;
use crate::features::meetings::draft::MAX_PARTICIPANTS;
use crate::features::telephone::view::DialIn;

/// The records of a meeting that has not ended.
pub(super) struct Running<'s> {
    pub(super) meeting: &'s Meeting,
    pub(super) settings: &'s RoomSettings,
    origin: &'s PlatformMeeting,
    dial_in: Option<DialIn>,
}

impl<'s> Running<'s> {
    pub(super) fn find(app: &App, state: &'s State, id: Option<MeetingId>) -> Result<Self, Failure> {
        let records = |id| {
            Some(Self {
                meeting: state.meeting(id)?,
                settings: state.room_settings(id)?,
                origin: state.platform_meeting(id)?,
                dial_in: DialIn::of(app, state, state.meeting(id)?),
            })
        };
        id.and_then(records).ok_or_else(Failure::no_meeting)
    }

    /// Appends the elements that `create` and `getMeetingInfo` share.
    pub(super) fn summary(&self, xml: Xml) -> Xml {
        let Self { meeting, settings, origin, dial_in } = self;
        let number = dial_in.as_ref().and_then(|one| one.numbers.first());
        let created = DateTime::from_timestamp_millis(meeting.created_at.millis()).unwrap_or_default();
        // Rounded, because the end was computed a moment before the meeting was created.
        let minutes = settings.ends_at.map_or(0, |end| (end.millis_since(meeting.created_at) + 30_000) / 60_000);
        xml.text("meetingID", &origin.room)
            .text("internalMeetingID", meeting.id)
            .text("parentMeetingID", "bbb-none")
            .text("attendeePW", &settings.attendee_password)
            .text("moderatorPW", &settings.moderator_password)
            .text("createTime", meeting.created_at.millis())
            .text("createDate", created.format("%a %b %d %T UTC %Y"))
            .text("voiceBridge", dial_in.as_ref().map_or_else(|| "0".to_owned(), |one| one.code.to_string()))
            .text("dialNumber", number.map_or("", |one| &one.number))
            .text("hasUserJoined", meeting.peak_participants > 0)
            .text("duration", minutes)
            .text("hasBeenForciblyEnded", false)
    }

    fn details(&self, state: &State, xml: Xml) -> Xml {
        let meeting = self.meeting;
        let people: Vec<&Participant> = state.connected(meeting.id).collect();
        let count = |is_counted: fn(&Participant) -> bool| people.iter().filter(|one| is_counted(one)).count();
        self.summary(xml.text("meetingName", &meeting.name))
            .text("running", has_people(state, meeting.id))
            .text("recording", meeting.features.recording_enabled)
            .text("startTime", meeting.created_at.millis())
            .text("endTime", 0)
            .text("participantCount", people.len())
            .text("listenerCount", count(|one| !sends(one, Source::Microphone)))
            .text("voiceParticipantCount", count(|one| sends(one, Source::Microphone)))
            .text("videoCount", count(|one| sends(one, Source::Camera)))
            .text("maxUsers", if meeting.max_participants == MAX_PARTICIPANTS { 0 } else { meeting.max_participants })
            .text("moderatorCount", count(|one| one.role.can_moderate()))
            .list("attendees", "attendee", people.iter().map(|one| attendee(one)))
            .metadata(&self.origin.metadata)
            .text("isBreakout", false)
    }
}

/// People who are reconnecting count, since Canvas closes a conference that is not running.
fn has_people(state: &State, meeting: MeetingId) -> bool {
    state.deserted_at(meeting).is_none()
}

fn sends(one: &Participant, source: Source) -> bool {
    one.session.as_ref().is_some_and(|session| session.sends(source))
}

fn attendee(one: &Participant) -> Xml {
    let user = one.user.as_ref().and_then(UserId::integration_identity);
    Xml::default()
        .text("userID", user.map_or_else(|| one.id.to_string(), str::to_owned))
        .text("fullName", &one.name)
        .text("role", if one.role.can_moderate() { "MODERATOR" } else { "VIEWER" })
        .text("isPresenter", one.role == Role::Presenter)
        .text("isListeningOnly", !sends(one, Source::Microphone))
        .text("hasJoinedVoice", sends(one, Source::Microphone))
        .text("hasVideo", sends(one, Source::Camera))
        .text("clientType", "HTML5")
}

/// Succeeds for unknown meetings too, with which Nextcloud checks its secret.
pub(super) fn is_running(call: &Call) -> Result<Xml, Failure> {
    Ok(Xml::success().text("running", call.meeting()?.is_some_and(|id| has_people(&call.state, id))))
}

pub(super) fn info(call: &Call) -> Result<Xml, Failure> {
    Ok(Running::find(&call.app, &call.state, call.meeting()?)?.details(&call.state, Xml::success()))
}

pub(super) fn list(Call { app, state, integration, .. }: &Call) -> Xml {
    let open = state.open_rooms(&integration.key.tenant, &integration.key.user);
    let running = open.iter().filter_map(|id| Running::find(app, state, Some(*id)).ok());
    let xml = Xml::success().list("meetings", "meeting", running.map(|one| one.details(state, Xml::default())));
    if open.is_empty() { xml.message("noMeetings", "There are no meetings.") } else { xml }
}

/// Ignores `password`, which anyone with the secret can read.
pub(super) async fn end(call: &Call) -> Result<Xml, Failure> {
    let meeting = call.meeting()?.ok_or_else(Failure::no_meeting)?;
    call.propose(meeting, Command::EndMeeting { meeting }).await?;
    Ok(Xml::success().message("sentEndMeetingRequest", "The meeting has ended."))
}
