//! The permissions of attendees as one value, as policies store them and the API shows them.

use std::borrow::Cow;
use std::collections::BTreeMap;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Serialize, Serializer};

use super::{BreakoutPermissions, Permission};

impl BreakoutPermissions {
    pub const ALL: Self = Self { share_screen: true, draw: true };

    /// Without those that `limits` denies.
    #[must_use]
    pub const fn within(self, limits: AttendeePermissions) -> Self {
        Self {
            share_screen: self.share_screen && limits.allows(Permission::ShareScreen),
            draw: self.draw && limits.allows(Permission::Draw),
        }
    }
}

/// What attendees may do. By default, everything is allowed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct AttendeePermissions {
    /// A bit for each [`Permission`], so that the type is `Copy`. The bits are not a stored format.
    denied: u16,
}

const fn bit(permission: Permission) -> u16 {
    1 << permission as u16
}

impl AttendeePermissions {
    pub fn denying(denied: impl IntoIterator<Item = Permission>) -> Self {
        denied.into_iter().fold(Self::default(), |all, permission| all.with(permission, false))
    }

    #[must_use]
    pub const fn allows(self, permission: Permission) -> bool {
        self.denied & bit(permission) == 0
    }

    #[must_use]
    pub const fn with(self, permission: Permission, is_granted: bool) -> Self {
        Self { denied: if is_granted { self.denied & !bit(permission) } else { self.denied | bit(permission) } }
    }

    /// These permissions after some were granted (`true`) or revoked (`false`).
    #[must_use]
    pub fn changed(self, changes: &BTreeMap<Permission, bool>) -> Self {
        changes.iter().fold(self, |all, (permission, is_granted)| all.with(*permission, *is_granted))
    }

    pub fn denied(self) -> impl Iterator<Item = Permission> {
        Permission::ALL.into_iter().filter(move |permission| !self.allows(*permission))
    }

    /// Whether everything is allowed.
    #[must_use]
    pub const fn is_open(&self) -> bool {
        self.denied == 0
    }
}

/// The actions that attendees are allowed to perform.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "AttendeePermissions")]
#[expect(clippy::struct_excessive_bools, reason = "the API has a switch for each permission")]
struct Switches {
    share_screen: bool,
    chat: bool,
    unmute: bool,
    rename: bool,
    react: bool,
    share_files: bool,
    draw: bool,
    // The following are omitted while they are allowed, because applications compare the object with what they sent.
    /// Present, and `false`, only if attendees can't turn on their cameras.
    #[serde(skip_serializing_if = "is_true")]
    camera: bool,
    /// Present, and `false`, only if attendees are muted when they join.
    #[serde(skip_serializing_if = "is_true")]
    join_unmuted: bool,
    /// Present, and `false`, only if attendees don't see each other, which makes the meeting a webinar.
    #[serde(skip_serializing_if = "is_true")]
    see_attendees: bool,
    /// Present, and `false`, only if attendees can't ask questions.
    #[serde(skip_serializing_if = "is_true")]
    ask: bool,
    /// Present, and `false`, only if attendees can't ask questions anonymously.
    #[serde(skip_serializing_if = "is_true")]
    ask_anonymously: bool,
    /// Present, and `false`, only if the shared notes are locked.
    #[serde(skip_serializing_if = "is_true")]
    edit_notes: bool,
}

const fn is_true(switch: &bool) -> bool {
    *switch
}

impl Serialize for AttendeePermissions {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let switches = Switches {
            share_screen: self.allows(Permission::ShareScreen),
            chat: self.allows(Permission::Chat),
            unmute: self.allows(Permission::Unmute),
            rename: self.allows(Permission::Rename),
            react: self.allows(Permission::React),
            share_files: self.allows(Permission::ShareFiles),
            draw: self.allows(Permission::Draw),
            camera: self.allows(Permission::Camera),
            join_unmuted: self.allows(Permission::JoinUnmuted),
            see_attendees: self.allows(Permission::SeeAttendees),
            ask: self.allows(Permission::Ask),
            ask_anonymously: self.allows(Permission::AskAnonymously),
            edit_notes: self.allows(Permission::EditNotes),
        };
        switches.serialize(to)
    }
}

impl JsonSchema for AttendeePermissions {
    fn schema_name() -> Cow<'static, str> {
        Switches::schema_name()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        Switches::json_schema(generator)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_permission_has_its_own_switch_and_the_newer_ones_appear_only_while_denied() {
        let open = serde_json::to_value(AttendeePermissions::default()).unwrap();
        for permission in Permission::ALL {
            assert_eq!(open.get(permission.name()).is_none(), permission.is_recent());
            let mut expected = open.clone();
            expected[permission.name()] = false.into();
            let without = AttendeePermissions::denying([permission]);
            assert_eq!(serde_json::to_value(without).unwrap(), expected);
            assert!(without.denied().eq([permission]) && without.changed(&[(permission, true)].into()).is_open());
        }
    }
}
