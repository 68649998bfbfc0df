//! The permissions of each role, in one table.

use crate::model::{Participant, Role};

macro_rules! actions {
    ($($(#[$doc:meta])* $name:ident = $description:literal, $minimum:ident, $basis:ident;)*) => {
        /// An action that requires a permission.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum Action { $($(#[$doc])* $name,)* }

        impl Action {
            /// All actions.
            pub const ALL: &'static [Self] = &[$(Self::$name,)*];

            /// The action as a phrase for "your role does not allow you to …".
            #[must_use]
            pub const fn description(self) -> &'static str {
                match self { $(Self::$name => $description,)* }
            }

            /// The lowest rank that may perform the action.
            const fn minimum(self) -> Rank {
                match self { $(Self::$name => Rank::$minimum,)* }
            }

            /// Which of a participant's roles is checked.
            const fn basis(self) -> Basis {
                match self { $(Self::$name => Basis::$basis,)* }
            }
        }
    };
}

// Each row lists an action, its description, the minimum rank, and whether the current or the assigned role is
// checked. Rank `RoomToken` means that any room token suffices, whatever the role. Room tokens allow nothing else.
actions! {
    /// Read the meeting.
    ViewMeeting = "view this meeting", Attendee, Current;
    /// Read the live statistics.
    ViewStatistics = "view the statistics of this meeting", Attendee, Current;
    /// List the participants.
    ViewParticipants = "list the participants", RoomToken, Current;
    /// Read and write chat messages.
    UseChat = "use the chat", RoomToken, Current;
    /// Connect, and set one's own name.
    TakePart = "take part in this meeting", RoomToken, Current;
    /// Leave the call or the waiting room.
    Leave = "leave this meeting", RoomToken, Current;
    /// Change the settings of the meeting.
    UpdateMeeting = "change this meeting", CoHost, Assigned;
    /// Lock the meeting, turn on its waiting room, and set its features and attendee permissions.
    ControlMeeting = "change this meeting", CoHost, Current;
    /// Delete the meeting.
    DeleteMeeting = "delete this meeting", Host, Assigned;
    /// Start the meeting.
    StartMeeting = "start this meeting", CoHost, Current;
    /// End the meeting for everyone.
    EndMeeting = "end this meeting", CoHost, Promoted;
    /// Pause and resume the media of the meeting.
    PauseMeeting = "pause this meeting", CoHost, Current;
    /// Admit or deny people in the waiting room.
    AdmitPeople = "admit people from the waiting room", CoHost, Current;
    /// Mute and rename other participants, and put them into the spotlight.
    ModeratePeople = "moderate other participants", CoHost, Current;
    /// Search for users, invite people, and remove those who are not in the live occurrence.
    InvitePeople = "decide who belongs to this meeting", CoHost, Assigned;
    /// Remove and block participants, and let them join again.
    ManagePeople = "remove participants", CoHost, Current;
    /// Change the roles of participants. Roles that an acting host assigns last until the occurrence ends.
    ChangeRoles = "change roles", Host, Current;
    /// Invite hosts and co-hosts, change their roles, and remove hosts.
    AssignRoles = "decide who is host or co-host", Host, Assigned;
    /// Read the attendance and engagement of participants.
    ViewAnalytics = "view the analytics of this meeting", CoHost, Assigned;
    /// Create polls, see all results, and answer questions.
    ManageActivities = "manage polls and questions", CoHost, Current;
    /// Create, open and close breakout rooms, and assign people to them.
    ManageBreakoutRooms = "manage breakout rooms", CoHost, Current;
    /// Play recordings and read captions from the periods that the participant attended.
    ViewRecordings = "see recordings", RoomToken, Current;
    /// Start and stop recordings, and see who has agreed to be recorded.
    Record = "record this meeting", CoHost, Current;
    /// Change, share and delete recordings.
    ManageRecordings = "manage the recordings of this meeting", CoHost, Assigned;
    /// Start live streams, add targets, and see and change the watch link, which also serves later occurrences.
    Stream = "stream this meeting", CoHost, Assigned;
    /// See the state of a live stream, stop it, and remove its targets.
    StopStream = "stop the stream of this meeting", CoHost, Current;
    /// Read, change and delete stored data regardless of attendance: captions, named votes, breakout room
    /// chats, and all data of earlier occurrences.
    ManageStoredData = "manage the stored data of this meeting", CoHost, Assigned;
}

/// The two roles of a participant, which differ while they are an acting host.
#[derive(Debug, Clone, Copy)]
enum Basis {
    /// [`Participant::role`]: for moderating the live occurrence.
    Current,
    /// [`Participant::assigned_role`]: for actions whose effects outlast the occurrence.
    Assigned,
    /// The assigned role until an acting host is promoted, since the host may be back in a moment.
    Promoted,
}

impl Action {
    /// Whether the action requires an assigned role, so that an acting host can't perform it.
    #[must_use]
    pub const fn needs_assigned_role(self) -> bool {
        matches!(self.basis(), Basis::Assigned)
    }

    /// The role (current or assigned) that decides whether the participant can perform the action.
    pub(super) fn deciding_role(self, participant: &Participant) -> Role {
        match self.basis() {
            Basis::Current => participant.role,
            Basis::Promoted if participant.role == Role::Host => Role::Host,
            Basis::Assigned | Basis::Promoted => participant.assigned_role(),
        }
    }

    /// The meeting's details and the recordings of attended times need no admission to the latest occurrence.
    pub(super) const fn concerns_latest_occurrence(self) -> bool {
        !matches!(self, Self::ViewMeeting | Self::ViewRecordings)
    }
}

/// Permission levels, lowest first.
#[derive(Debug, Clone, Copy)]
enum Rank {
    RoomToken,
    Attendee,
    Presenter,
    CoHost,
    Host,
}

/// Whether a role can perform an action.
#[must_use]
pub const fn allows(role: Role, action: Action) -> bool {
    let rank = match role {
        Role::Host => Rank::Host,
        Role::CoHost => Rank::CoHost,
        Role::Presenter => Rank::Presenter,
        Role::Attendee => Rank::Attendee,
    };
    rank as u8 >= action.minimum() as u8
}

/// Whether a room token is sufficient for an action.
#[must_use]
pub const fn allows_room_token(action: Action) -> bool {
    matches!(action.minimum(), Rank::RoomToken)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn permissions_match_the_documentation() {
        const YES: bool = true;
        const NO: bool = false;
        // Columns: the action; allowed for hosts, co-hosts, presenters, attendees, room tokens; allowed for acting
        // hosts.
        let table = [
            (Action::ViewMeeting, [YES, YES, YES, YES, NO], YES),
            (Action::ViewStatistics, [YES, YES, YES, YES, NO], YES),
            (Action::ViewParticipants, [YES; 5], YES),
            (Action::UseChat, [YES; 5], YES),
            (Action::TakePart, [YES; 5], YES),
            (Action::Leave, [YES; 5], YES),
            (Action::UpdateMeeting, [YES, YES, NO, NO, NO], NO),
            (Action::ControlMeeting, [YES, YES, NO, NO, NO], YES),
            (Action::DeleteMeeting, [YES, NO, NO, NO, NO], NO),
            (Action::StartMeeting, [YES, YES, NO, NO, NO], YES),
            (Action::EndMeeting, [YES, YES, NO, NO, NO], YES),
            (Action::PauseMeeting, [YES, YES, NO, NO, NO], YES),
            (Action::AdmitPeople, [YES, YES, NO, NO, NO], YES),
            (Action::ModeratePeople, [YES, YES, NO, NO, NO], YES),
            (Action::InvitePeople, [YES, YES, NO, NO, NO], NO),
            (Action::ManagePeople, [YES, YES, NO, NO, NO], YES),
            (Action::ChangeRoles, [YES, NO, NO, NO, NO], YES),
            (Action::AssignRoles, [YES, NO, NO, NO, NO], NO),
            (Action::ViewAnalytics, [YES, YES, NO, NO, NO], NO),
            (Action::ManageActivities, [YES, YES, NO, NO, NO], YES),
            (Action::ManageBreakoutRooms, [YES, YES, NO, NO, NO], YES),
            (Action::ViewRecordings, [YES; 5], YES),
            (Action::Record, [YES, YES, NO, NO, NO], YES),
            (Action::ManageRecordings, [YES, YES, NO, NO, NO], NO),
            (Action::Stream, [YES, YES, NO, NO, NO], NO),
            (Action::StopStream, [YES, YES, NO, NO, NO], YES),
            (Action::ManageStoredData, [YES, YES, NO, NO, NO], NO),
        ];
        assert_eq!(table.map(|(action, ..)| action), Action::ALL);
        for (action, expected, by_stand_in) in table {
            let roles = [Role::Host, Role::CoHost, Role::Presenter, Role::Attendee];
            let [host, co_host, presenter, attendee] = roles.map(|role| allows(role, action));
            assert_eq!([host, co_host, presenter, attendee, allows_room_token(action)], expected, "{action:?}");
            assert_eq!(!action.needs_assigned_role(), by_stand_in, "{action:?}");
        }
    }
}
