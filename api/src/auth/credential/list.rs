//! Every kind of token, link and key, with the condition of each of its ends.

use plenary_directory::model::{
    ADMIN, ApiKey, Invitation, LiveKitKey, Meeting, MeetingId, Participant, ParticipantStatus, Recording,
    RecordingShare, Right, ShareAudience, TenantId, Timestamp, UserId,
};
use plenary_directory::state::{Action, Secret, State};

use super::Form::{Derived, Foreign, Lasting, Signed, Stored};
use super::{Declaration, End, Holder, Issuer, was_disabled, was_erased};
use crate::auth::address_link::AddressLink;
use crate::auth::join_link::LinkToken;
use crate::auth::key::{has_lasting_links, has_usable_key, is_usable};
use crate::auth::lti::Launch;
use crate::auth::playback_link::PlaybackLink;
use crate::auth::recordings::Watcher;
use crate::auth::{AccountToken, FileLink, Grant, Owner, Rejoin, ResetLink, Session, SessionToken, Tokens, User};

/// An entry is `Kind(what its conditions read): holder, issuer, form => { end => condition, … }`. The kinds after the
/// semicolon are presented `as` another kind, or else end only by expiring.
macro_rules! credentials {
    (
        |$state:ident, $now:ident|
        $($(#[$doc:meta])* $kind:ident($($value:ident: $type:ty),+): $holder:ident, $issuer:ident, $form:expr => {
            $($end:ident => $condition:expr,)+
        })+
        ;
        $($(#[$other_doc:meta])* $other:ident $(as $like:ident)?:
            $other_holder:ident, $other_issuer:ident, $other_form:expr;)+
    ) => {
        /// A kind of token, link or key.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Kind {
            $($(#[$doc])* $kind,)+
            $($(#[$other_doc])* $other,)+
        }

        impl Kind {
            /// In the order of the variants.
            pub const ALL: &[Self] = &[$(Self::$kind,)+ $(Self::$other,)+];

            #[must_use]
            pub const fn declaration(self) -> Declaration {
                match self {
                    $(Self::$kind => {
                        let (holder, issuer) = (Holder::$holder, Issuer::$issuer);
                        Declaration { holder, issuer, form: $form, ends: &[$(End::$end),+] }
                    })+
                    $(Self::$other => {
                        let ends: &[&'static [End]] = &[$(Self::$like.declaration().ends,)? &[]];
                        let (holder, issuer) = (Holder::$other_holder, Issuer::$other_issuer);
                        Declaration { holder, issuer, form: $other_form, ends: ends[0] }
                    })+
                }
            }
        }

        const _: () = {
            $(assert!(Kind::$kind.declaration().is_complete(), concat!(stringify!($kind), " lacks an end"));)+
            $(assert!(Kind::$other.declaration().is_complete(), concat!(stringify!($other), " lacks an end"));)+
        };

        /// A genuine credential that somebody has presented, with the records that it refers to.
        #[derive(Clone, Copy)]
        pub(crate) enum Credential<'a> {
            $($kind($($type),+),)+
        }

        impl Credential<'_> {
            pub(super) const fn kind(self) -> Kind {
                match self {
                    $(Self::$kind(..) => Kind::$kind,)+
                }
            }

            pub(in crate::auth) fn has_ended(self, end: End, $state: &State, $now: Timestamp) -> bool {
                match self {
                    $(Self::$kind($($value),+) => $(if end == End::$end { $condition } else)+ { false },)+
                }
            }
        }
    };
}

const USER: &str = "plenary-user";
const ROOM: &str = "plenary-room";

/// The names of their claims keep the kinds with this audience apart.
const SIGN_IN: &str = "plenary-sign-in";

/// The links with this purpose keep their messages apart.
const INVITATIONS: &str = "plenary account invitations";

credentials! {
    |state, now|

    /// From `plenary token user`.
    UserToken(user: &'a User): Person, Cluster, Signed(USER) => {
        Disabling => state.is_disabled(&user.tenant, &user.id),
        Linking => state.is_closed(&user.tenant, &user.id),
    }

    /// A sign-in with the password of a built-in account.
    AccountSession(token: &'a AccountToken, session: Session): Person, Cluster, Signed(USER) => {
        Erasure => state.account(&token.tenant, &token.id).is_none(),
        PasswordChange => state.credential_revision(&token.tenant, &token.id) != Some(token.password_revision),
        SignOut => state.has_session_ended(&token.tenant, &token.id, session.key),
        Disabling => state.is_disabled(&token.tenant, &token.id),
        Inactivity => state.is_idle(&token.tenant, session.active_at, now),
    }

    /// A sign-in through OpenID Connect, SAML or LDAP.
    ProviderSession(user: &'a User, token: &'a SessionToken, session: Session):
    Person, IdentityProvider, Signed(USER) => {
        // The id may also have passed to another provider.
        Erasure => state.profile(&user.tenant, &user.id).is_none_or(|profile| {
            profile.created_revision > token.revision || token.provider.is_some() && profile.issuer != token.provider
        }),
        SignOut => token.labels.iter().any(|label| state.is_signed_out(*label, token.revision))
            || state.has_session_ended(&user.tenant, &user.id, session.key),
        Disabling => state.is_disabled(&user.tenant, &user.id),
        Linking => state.is_closed(&user.tenant, &user.id),
        Inactivity => state.is_idle(&user.tenant, session.active_at, now),
    }

    /// One participant's admission. Only a removal ends it for someone who is in the call.
    RoomToken(grant: &'a Grant, record: &'a Participant): Person, Cluster, Signed(ROOM) => {
        Removal => grant.predates_removal_of(record),
        Disabling => !is_in_call(record) && state.has_participant_lost_access(record),
        PasswordChange => !is_in_call(record) && grant.has_lost_account(state, record),
        KeyRevocation => !is_in_call(record) && grant.has_lost_key(state, now),
    }

    /// The room token of a second device, an encoder or a player, which must also pass as a `RoomToken`.
    DeviceToken(owner: &'a Owner, meeting: &'a Meeting): Person, Cluster, Signed(ROOM) => {
        Disabling => owner.was_disabled(state),
        Erasure => owner.has_lost_account(state) || owner.is_erased(state, meeting),
        Withdrawal => owner.has_lost_invitation(state, meeting),
    }

    /// The room token of a viewer, who has no participant record.
    ViewerToken(grant: &'a Grant, owner: Option<&'a Owner>, meeting: &'a Meeting): Person, Cluster, Signed(ROOM) => {
        Disabling => owner.is_some_and(|owner| owner.was_disabled(state)),
        Erasure => owner.is_some_and(|owner| owner.has_lost_account(state) || owner.is_erased(state, meeting)),
        Withdrawal => owner.is_some_and(|owner| owner.has_lost_invitation(state, meeting)),
        Removal => {
            let standing = grant.standing(state, meeting);
            standing.is_blocked() || standing.record().is_some_and(|record| grant.predates_removal_of(record))
        },
        NextOccurrence => grant.occurrence.is_some_and(|occurrence| occurrence != meeting.occurrence),
        PasswordChange => owner.is_some_and(|owner| owner.has_new_password(state)),
        KeyRevocation => !grant.inside && grant.has_lost_key(state, now),
    }

    /// Lets a person return to one meeting as the same participant, and see its recordings.
    RejoinToken(token: &'a Rejoin, record: Option<&'a Participant>): Person, Cluster, Signed("plenary-rejoin") => {
        PasswordChange => token.user.as_ref().and_then(|user| state.credential_revision(&user.tenant, &user.id))
            != token.password_revision,
        Erasure => {
            let user = token.user.as_ref().map(|user| &user.id);
            // The record is deleted if its participant never connected. Only the creator's token then stays valid.
            let is_creator = || state.meeting(token.meeting).is_some_and(|meeting| Some(&meeting.creator) == user);
            !record.map_or_else(is_creator, |record| record.user.as_ref() == user)
        },
        Removal => record.is_some_and(|one| one.removals != token.removals || one.status == ParticipantStatus::Removed),
        Disabling => record.is_some_and(|record| state.has_participant_lost_access(record)),
    }

    /// The link in an email that invites to a meeting. It proves access to the mailbox.
    MailLink(guest: &'a User, meeting: &'a Meeting): Person, Host, Lasting("plenary-invited") => {
        Disabling => state.has_lost_access(&guest.tenant, &guest.id),
        Withdrawal => {
            let standing = guest.standing(state, meeting);
            let record = guest.email.as_ref().and_then(|address| state.participant_at(meeting.id, address));
            // Someone who has taken the invitation with an account must sign in. A block has an error of its own.
            !standing.belongs() && !standing.is_blocked() || record.is_some_and(|one| one.account().is_some())
        },
    }

    /// The link in an email that confirms a registration. It only says that somebody can read that mailbox.
    ConfirmationLink(meeting: &'a Meeting): Bearer, Cluster, Signed("plenary-confirmation") => {
        Withdrawal => !meeting.is_open_for_registration(),
    }

    /// The link in an email that confirms an address from an identity provider.
    AddressLink(link: &'a AddressLink): Person, Cluster, Signed("plenary-address") => {
        Disabling => state.is_disabled(&link.tenant, &link.user),
        Withdrawal => !state.is_unconfirmed_address(&link.tenant, &link.user, &link.email),
    }

    /// The invitation link that bypasses a meeting's password.
    PasswordLink(secret: &'a str, meeting: &'a Meeting, tokens: &'a Tokens): Bearer, Host, Derived(INVITATIONS) => {
        Revocation => !tokens.is_password_link_of(meeting, secret),
    }

    /// A user token for one meeting, and the longer-lived one for which a page exchanges it.
    JoinLink(link: &'a LinkToken, user: &'a User): Person, Application, Signed("plenary-join-link") => {
        KeyRevocation => !is_usable(state, link.key, now),
        Demotion => state.key(link.key).zip(state.meeting(link.meeting)).is_none_or(|(key, meeting)| {
            User::from(key).standing(state, meeting).check(Action::InvitePeople).is_err()
        }),
        Erasure => state.participant(link.meeting, link.participant).is_none_or(|record| record.link.is_none()),
        Disabling => state.disabled_at(&user.tenant, &user.id) >= Some(link.revision),
        Linking => state.is_closed(&user.tenant, &user.id),
    }

    /// The token of an LTI room's page. Erasure does not end it, since the platform can launch the user again.
    LtiPage(launch: &'a Launch, tenant: &'a TenantId, user: &'a UserId): Person, Application, Signed(SIGN_IN) => {
        KeyRevocation => !is_usable(state, launch.key, now),
        Disabling => state.is_disabled(tenant, user)
            || launch.revision.is_some_and(|since| state.disabled_at(tenant, user) > Some(since)),
        Linking => state.is_closed(tenant, user),
    }

    /// Downloads one file of the chat.
    FileLink(link: &'a FileLink, meeting: &'a Meeting, record: Option<&'a Participant>):
    Person, Cluster, Signed("plenary-file") => {
        Erasure => link.participant.is_some() && record.is_none(),
        Disabling => record.is_some_and(|record| state.has_participant_lost_access(record)),
        Removal => record.is_some_and(|record| state.standing_of(meeting, record).role_for_links().is_none()),
        PasswordChange => link.account.is_some_and(|revision| {
            state.accounts(&meeting.tenant).all(|account| account.password_revision != revision)
        }),
    }

    /// Plays or downloads one file of a recording.
    RecordingLink(watcher: Watcher, recording: &'a Recording, meeting: &'a Meeting):
    Person, Cluster, Signed("plenary-recording") => {
        Disabling => watcher.subject().is_some_and(|holder| was_disabled(state, &meeting.tenant, holder)),
        Erasure => watcher.subject().is_some_and(|holder| was_erased(state, holder)),
        KeyRevocation => matches!(watcher, Watcher::Platform { .. }) && !has_usable_key(state, meeting, now),
        // This covers the disabling, removal and demotion of the other watchers.
        Withdrawal => !watcher.may_see(state, recording),
    }

    /// A platform's link to a published recording. An instructor's link also plays unpublished ones, and names them.
    PlaybackLink(link: &'a PlaybackLink, recording: &'a Recording, meeting: &'a Meeting):
    Person, Application, Lasting("plenary-playback") => {
        KeyRevocation => !has_usable_key(state, meeting, now)
            || link.holder.as_ref().is_some_and(|holder| !is_usable(state, holder.key, now)),
        Disabling => link.holder.as_ref().is_some_and(|holder| {
            state.is_disabled(&meeting.tenant, &holder.user)
                || state.disabled_at(&meeting.tenant, &holder.user) > Some(holder.revision)
        }),
        Erasure => link.watcher().subject().is_some_and(|holder| was_erased(state, holder)),
        Unpublishing => !link.is_host && state.is_withheld(recording, meeting),
        // A link that never expires is a public one.
        Protection => link.exp.is_none() && is_protected(state, meeting.id),
        Demotion => link.exp.is_none()
            && !state.has_right(&meeting.tenant, Some(&meeting.creator), Right::SharePublicly)
            && !has_lasting_links(state, meeting, now),
    }

    /// A recording's share, whether its audience has a link or their own tokens.
    Share(share: &'a RecordingShare, recording: &'a Recording, meeting: &'a Meeting): Bearer, Host, Stored => {
        Revocation => state.recording_share(meeting.id, recording.id).is_none_or(|one| one.revision != share.revision),
        Expiry => !share.is_open(now),
        Unpublishing => is_unpublished(state, recording, meeting),
        Protection => share.audience == ShareAudience::Anyone && is_protected(state, meeting.id),
    }

    /// The link to a meeting's live streams.
    WatchLink(digest: u128): Bearer, Host, Stored => {
        Revocation => state.watched_meeting(digest).is_none(),
    }

    CalendarFeed(digest: u128): Person, Cluster, Stored => {
        Revocation => state.calendar_feed_owner(digest).is_none(),
    }

    /// Sets the password of an account. Links in emails and from operators depend on no administrator.
    ResetLink(link: &'a ResetLink): Person, Administrator, Signed("plenary-reset") => {
        Demotion => link.by.as_ref().is_some_and(|by| {
            state.account(&link.tenant, by).is_none_or(|by| by.user_type.as_deref() != Some(ADMIN))
        }) || link.maker.is_some_and(|maker| {
            let is_former = state.owner(maker.0).is_none_or(|user| state.is_former_administrator(&link.tenant, user));
            is_former || was_disabled(state, &link.tenant, maker)
        }),
        KeyRevocation => link.key.is_some_and(|key| !state.is_administrator_key(key)),
        Erasure => state.account(&link.tenant, &link.user).is_none(),
        PasswordChange => state.credential_revision(&link.tenant, &link.user) != Some(link.replaces),
        Disabling => state.is_disabled(&link.tenant, &link.user),
    }

    /// Creates an account. Besides its derived link, an invitation has a stored secret.
    AccountInvitation(invitation: &'a Invitation): Bearer, Administrator, Derived(INVITATIONS) => {
        Revocation => state.invitation(invitation.id).is_none(),
        Demotion => state.is_suspended(&invitation.tenant, Secret::Invitation(invitation.id)),
        Expiry => invitation.expires_at <= now,
    }

    ApiKey(key: &'a ApiKey): Application, Administrator, Stored => {
        Revocation => state.key(key.id).is_none(),
        Expiry => key.expires_at.is_some_and(|end| end <= now),
        Demotion => state.is_suspended(&key.tenant, Secret::ApiKey(key.id)),
        Disabling => state.is_disabled(&key.tenant, &key.user),
    }

    /// Also stands for the access tokens that an application signs with it.
    LiveKitKey(key: &'a LiveKitKey): Application, Administrator, Stored => {
        // The key of `plenary dev` has no record.
        Revocation => !key.id.uuid().is_nil() && state.livekit_key(key.id).is_none(),
        Demotion => state.is_suspended(&key.tenant, Secret::LiveKitKey(key.id)),
    }

    ;

    /// From `POST /api/auth/guest`.
    GuestToken as UserToken: Person, Cluster, Signed(USER);
    /// A user token of an application's server or of an identity provider.
    IssuerToken as UserToken: Person, IdentityProvider, Foreign;
    /// The host link of `plenary dev`. The web client knows its audience, too (`api/web/src/rest/development.ts`).
    DevelopmentToken as UserToken: Person, Cluster, Signed("urn:plenary:development");
    /// Resumes a session on another node. It contains the client's room token, of any kind.
    Ticket as RoomToken: Person, Cluster, Signed("plenary-resume");
    /// A shared secret for BigBlueButton's API, or an LTI registration.
    PlatformKey as ApiKey: Application, Administrator, Stored;
    /// An LTI launch or selection in progress. It names its registration.
    LtiLogin as ApiKey: Bearer, Cluster, Signed(SIGN_IN);
    /// A single sign-on in progress.
    SignInFlow: Bearer, Cluster, Signed(SIGN_IN);
    /// For the built-in TURN server, which reaches only the cluster's media workers.
    TurnPassword: Bearer, Cluster, Derived("plenary TURN passwords");
}

const fn is_in_call(record: &Participant) -> bool {
    matches!(record.status, ParticipantStatus::Connected | ParticipantStatus::Reconnecting)
}

fn is_protected(state: &State, meeting: MeetingId) -> bool {
    state.platform_meeting(meeting).is_some_and(|one| one.is_protected)
}

/// Elsewhere, a host can share what the attendees don't get. A platform has only one switch for all.
fn is_unpublished(state: &State, recording: &Recording, meeting: &Meeting) -> bool {
    state.platform_meeting(meeting.id).is_some() && state.is_withheld(recording, meeting)
}
