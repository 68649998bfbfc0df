//! Where a participant's name comes from, and whether anybody vouches for it (`cluster/adr/0023-people.md`).

use crate::{Participant, UserId, UserKind};

/// Who has chosen a name. Every way into a meeting has to say which of these applies.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NameSource {
    /// An account, an identity provider or a host's invitation.
    Organisation,
    /// An application or a learning platform, for one of its users.
    Application,
    /// A user, because their issuer or platform has sent no name. They keep the rights of a user.
    Typed,
    /// A guest. The meeting's rules for guests apply to them.
    Guest,
}

impl NameSource {
    /// The first cluster version that can store [`Self::Typed`].
    pub const TYPED_SINCE_VERSION: u8 = 6;

    /// Whether the name is shown without a mark.
    #[must_use]
    pub const fn vouches(self) -> bool {
        match self {
            Self::Organisation | Self::Application => true,
            Self::Typed | Self::Guest => false,
        }
    }
}

impl Participant {
    #[must_use]
    pub fn name_source(&self) -> NameSource {
        let (source, is_guest) = match self.user.as_ref().or(self.device.owner.as_ref()).map(UserId::kind) {
            Some(UserKind::Guest | UserKind::Address(_)) => return NameSource::Guest,
            Some(UserKind::Account | UserKind::External) => (NameSource::Organisation, self.device.has_guest_user),
            Some(UserKind::IntegrationUser) => {
                (NameSource::Application, self.link.map_or(self.device.has_guest_user, |link| link.is_guest))
            }
            Some(UserKind::ApplicationUser(_) | UserKind::Application | UserKind::Integration) => {
                (NameSource::Application, false)
            }
            // An invited address may belong to an account, and an erased person may have had one.
            None => (NameSource::Organisation, self.email.is_none() && !self.is_erased),
        };
        match (is_guest, self.device.has_typed_name) {
            (true, _) => NameSource::Guest,
            (false, true) => NameSource::Typed,
            (false, false) => source,
        }
    }

    /// Whether their name is marked, because neither the organisation nor an application vouches for it.
    #[must_use]
    pub fn is_unverified(&self) -> bool {
        !self.name_source().vouches()
    }

    /// Whether they joined as a guest.
    #[must_use]
    pub fn is_guest(&self) -> bool {
        self.name_source() == NameSource::Guest
    }
}
