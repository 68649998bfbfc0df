//! The privacy parameters of BigBlueButton's API that Plenary has no equal setting for. Each turns off what it would have
//! hidden, and stays in [`RoomSettings::unsupported`], so that hosts learn why.

use std::collections::BTreeSet;

use super::RoomSettings;
use crate::model::{BreakoutPermissions, Meeting, MeetingId, Permission, PrivateChat, RecordingConfig};
use crate::state::{MeetingPatch, State};

/// The metadata with which a platform asks for a recorded chat without names.
const ANONYMOUS_CHAT: [&str; 2] = ["bbb-anonymize-chat", "bbb-anonymize-chat-moderators"];

impl RoomSettings {
    /// Tightens a meeting's settings.
    pub fn protect(
        &self,
        denied: &mut BTreeSet<Permission>,
        in_groups: &mut BreakoutPermissions,
        private_chat: &mut PrivateChat,
        recording: &mut RecordingConfig,
    ) {
        for name in &self.unsupported {
            match name.trim_start_matches("meta_") {
                "webcamsOnlyForModerator" => denied.extend([Permission::Camera]),
                // Only those who can draw have a pointer.
                "lockSettingsHideViewersAnnotation" | "lockSettingsHideViewersCursor" => {
                    denied.insert(Permission::Draw);
                    in_groups.draw = false;
                }
                "breakoutRoomsPrivateChatEnabled" => *private_chat = PrivateChat::Hosts,
                name => recording.record_chat &= !ANONYMOUS_CHAT.contains(&name),
            }
        }
    }
}

impl State {
    /// Applies the parameters that nodes only reported before cluster version 7, to open rooms and to recordings.
    pub(crate) fn protect_platform_meetings(&mut self) {
        for id in self.open_rooms.values().copied().collect::<Vec<MeetingId>>() {
            let Some((settings, meeting)) = self.room_settings(id).zip(self.meeting(id)) else { continue };
            let Meeting { mut denied, mut breakout_permissions, mut private_chat, mut recording, .. } = meeting.clone();
            settings.protect(&mut denied, &mut breakout_permissions, &mut private_chat, &mut recording);
            let patch = MeetingPatch {
                permissions: denied.into_iter().map(|permission| (permission, false)).collect(),
                breakout_permissions: Some(breakout_permissions),
                private_chat: Some(private_chat),
                recording: Some(recording),
                ..MeetingPatch::default()
            };
            // The meeting was valid, and no check refuses stricter permissions.
            let _ = self.update_meeting(id, &patch, None);
        }
        let hides_names = |(name, value): &(String, String)| {
            ANONYMOUS_CHAT.contains(&name.as_str()) && !["false", "0"].contains(&&*value.trim().to_ascii_lowercase())
        };
        let meetings = self.platform_meetings.iter().filter(|(_, row)| row.metadata.iter().any(hides_names));
        for meeting in meetings.map(|(id, _)| *id).collect::<Vec<MeetingId>>() {
            self.remove_chat_from_recordings(meeting);
        }
    }
}
