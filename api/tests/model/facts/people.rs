//! The people of a run, and their credentials.

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Person {
    /// Creates all meetings. Every policy gives them all rights.
    Host,
    Admin,
    Member,
    /// This administrator and the next user have no account, but a token of another issuer.
    ExternalAdmin,
    External,
    /// Has such a token too. Their id is the host's address.
    Namesake,
    /// Signs in with OpenID Connect.
    Federated,
    /// Signs in there too, and has chosen the addressee's address as their id.
    Impostor,
    /// A guest with a user token.
    Parent,
    /// Has only an email address.
    Addressee,
    Guest,
    OtherGuest,
    /// Has only anonymous viewers, encoders and players.
    Passerby,
    /// Comes through a LiveKit application.
    AppUser,
    /// This host and the next two attendees come with the join links of an application.
    Teacher,
    Learner,
    OtherLearner,
    /// Knows the id of every meeting, and never attends.
    Stranger,
}

impl Person {
    pub(crate) const ALL: [Self; 18] = [
        Self::Host,
        Self::Admin,
        Self::Member,
        Self::ExternalAdmin,
        Self::External,
        Self::Namesake,
        Self::Federated,
        Self::Impostor,
        Self::Parent,
        Self::Addressee,
        Self::Guest,
        Self::OtherGuest,
        Self::Passerby,
        Self::AppUser,
        Self::Teacher,
        Self::Learner,
        Self::OtherLearner,
        Self::Stranger,
    ];

    pub(crate) const fn has_account(self) -> bool {
        matches!(self, Self::Host | Self::Admin | Self::Member)
    }

    pub(crate) const fn has_issuer(self) -> bool {
        matches!(self, Self::ExternalAdmin | Self::External | Self::Namesake | Self::Parent)
    }

    pub(crate) const fn has_provider(self) -> bool {
        matches!(self, Self::Federated | Self::Impostor)
    }

    pub(crate) const fn has_token(self) -> bool {
        self.has_account() || self.has_issuer() || self.has_provider()
    }

    pub(crate) fn is_user(self) -> bool {
        self.has_token() && self != Self::Parent
    }

    pub(crate) const fn is_linked(self) -> bool {
        matches!(self, Self::Teacher | Self::Learner | Self::OtherLearner)
    }

    pub(crate) const fn is_anonymous(self) -> bool {
        matches!(self, Self::Guest | Self::OtherGuest | Self::Passerby | Self::Stranger)
    }

    pub(crate) const fn knows_password(self) -> bool {
        !matches!(self, Self::Impostor | Self::Stranger) && !self.is_linked()
    }

    pub(crate) fn name(self) -> String {
        format!("{self:?}").to_lowercase()
    }

    /// The name under which they join. It is a marker, unlike their account's name, which the user search shows.
    pub(crate) fn alias(self) -> String {
        format!("alias.{}.", self.name())
    }

    /// An address is a marker, so none is part of another.
    pub(crate) fn address(self) -> String {
        format!("to.{}@example.org", self.name())
    }
}

/// The kind of a credential. The numbers are the positions of a meeting and of an item in it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Secret {
    None,
    UserToken,
    OtherTenantsToken,
    GuestToken,
    RoomToken(usize),
    DeviceToken(usize),
    ViewerToken(usize),
    RejoinToken(usize),
    MailLink(usize),
    PasswordLink(usize),
    JoinLink(usize),
    LtiPage,
    FileLink(usize, usize),
    PlaybackLink(usize, usize, Playback),
    /// One person's track, which an instructor's playback link has given.
    TrackLink,
    ShareLink(usize, usize),
    WatchLink(usize),
    CalendarFeed,
    RoomCode,
    MailedResetLink,
    ApiKey,
    LiveKitKey,
    ResetLink,
    AccountInvitation,
    PlatformKey,
    /// Nobody presents it, but it is sent content for as long as it is valid.
    Webhook {
        has_chat: bool,
    },
}

/// The kind of a platform's link to a recording.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Playback {
    Permanent,
    Temporary,
    Instructor,
}

#[derive(Debug, Clone)]
pub(crate) struct Credential {
    pub(crate) secret: Secret,
    pub(crate) text: String,
    /// Who received or made it, even if through a key.
    pub(crate) owner: Person,
    pub(crate) issued_at: usize,
    pub(crate) is_revoked: bool,
    /// The path of the resource whose deletion revokes it.
    pub(crate) resource: Option<String>,
}

impl Credential {
    /// The alias of the meeting's id in a link to a recording, the recording's id, and the link's token.
    pub(crate) fn as_share(&self) -> (&str, &str, &str) {
        let (page, token) = self.text.split_once("#share=").unwrap();
        (page.rsplit('/').nth(2).unwrap(), page.rsplit('/').next().unwrap(), token)
    }
}
