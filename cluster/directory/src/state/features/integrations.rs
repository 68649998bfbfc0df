//! Join links, and the origins that may embed a tenant's calls (`api/adr/0031-join-links.md`).

use super::participants::{PARTICIPANT_TEXT_MAX, new_participant};
use crate::format::{enum_layout, struct_layout};
use crate::model::{
    ApiKey, Author, Device, KeyId, LinkGrant, LtiRegistration, LtiRole, MeetingId, Participant, ParticipantId,
    Platform, TenantId, UserId,
};
use crate::state::index::lookup::Term;
use crate::state::records::participants::is_present;
use crate::state::{Applied, FeatureCommand, Place, Properties, Rejection, State};

/// The first cluster version in which join links count against the quotas.
const LINK_QUOTA_SINCE: u8 = 6;

/// A meeting can have this many unused links whatever the quotas say, so that people can still join it.
const UNUSED_LINKS_FREE: usize = 100;

/// The key of the only row in the table of LTI keys.
const LTI_KEY: u32 = 0;

/// A command of an application that lets its own users in, or about such applications.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum IntegrationCommand {
    /// Creates or updates the record that a join link stands for. `participant` is the id for a new one.
    Link {
        meeting: MeetingId,
        participant: ParticipantId,
        user: UserId,
        name: String,
        grant: LinkGrant,
        has_typed_name: bool,
    },
    SetOrigins {
        tenant: TenantId,
        origins: Vec<String>,
    },
    /// Stores what a platform has sent for a pending dynamic registration. That works once.
    Register {
        key: KeyId,
        registration: LtiRegistration,
    },
    /// Stores the key that signs LTI messages, unless there is one, which platforms may have fetched.
    AddLtiKey {
        sealed_key: Vec<u8>,
    },
    /// Sets whom a platform's key trusts. Each value is ignored for a key of the other protocol.
    SetTrust {
        tenant: TenantId,
        key: KeyId,
        trusts_user_ids: bool,
        host_roles: Vec<LtiRole>,
    },
}

enum_layout!(IntegrationCommand {
    0 since 5: Link { meeting, participant, user, name, grant; since 6 has_typed_name },
    1 since 5: SetOrigins { tenant, origins },
    2 since 6: Register { key, registration },
    3 since 6: AddLtiKey { sealed_key },
    4 since 7: SetTrust { tenant, key, trusts_user_ids, host_roles },
});
enum_layout!(Platform {
    0 since 5: BigBlueButton { sealed_secret; since 6 doubts_user_ids, has_lasting_links; since 7 trusts_user_ids },
    1 since 5: Lti(registration),
});
struct_layout!(LtiRegistration { issuer, client_id, deployment_ids, authorization_url, jwks_url } since 6 { host_roles }
    since 7 { has_confirmed_roles });
enum_layout!(LtiRole {
    0 since 6: Instructor,
    1 since 6: TeachingAssistant,
    2 since 6: ContentDeveloper,
    3 since 6: Administrator,
    4 since 6: InstitutionInstructor,
    5 since 6: InstitutionAdministrator,
});
struct_layout!(LinkGrant { role, is_guest, skips_waiting_room });

impl FeatureCommand for IntegrationCommand {
    fn meeting(&self) -> Option<MeetingId> {
        match self {
            Self::Link { meeting, .. } => Some(*meeting),
            Self::SetOrigins { .. } | Self::Register { .. } | Self::AddLtiKey { .. } | Self::SetTrust { .. } => None,
        }
    }

    fn properties(&self) -> Properties<'_> {
        match self {
            // Links are as frequent as joins, and must not push the hosts' actions out of the audit trail.
            Self::Link { meeting, .. } => Properties::audited_in("join_link.create", *meeting).by_anyone(),
            Self::SetOrigins { .. } => Properties::audited("embedding.update"),
            Self::Register { .. } => Properties::audited("platform.register"),
            Self::AddLtiKey { .. } => Properties::default(),
            Self::SetTrust { .. } => Properties::audited("platform.update"),
        }
    }

    fn batchable_since(&self) -> Option<u8> {
        matches!(self, Self::Link { .. }).then_some(5)
    }

    fn execute(&self, state: &mut State, _: Option<&Author>) -> Result<Applied, Rejection> {
        match self {
            Self::Link { meeting, participant, user, name, grant, has_typed_name } => {
                let linked = state.link(*meeting, *participant, user, name, *grant, *has_typed_name)?;
                // A platform's empty meeting must not end while someone who returns is setting up their devices.
                if state.platform_meeting(*meeting).is_some() {
                    state.note_if_empty(*meeting);
                }
                Ok(Applied::Participants(vec![linked]))
            }
            Self::SetOrigins { tenant, origins } => {
                state.embedding_origins.change(tenant.clone(), |stored| stored.clone_from(origins));
                Ok(Applied::Done)
            }
            Self::Register { key, registration } => {
                let is_pending = |key: &&ApiKey| key.lti().is_some_and(LtiRegistration::is_pending);
                let key = state.key(*key).filter(is_pending).ok_or(Rejection::KeyNotFound)?.clone();
                if state.is_registered_by_another(&key.tenant, &key.user, registration) {
                    return Err(Rejection::AlreadyExists);
                }
                state.put_key(ApiKey { platform: Some(Platform::Lti(registration.clone())), ..key });
                Ok(Applied::Done)
            }
            Self::AddLtiKey { sealed_key } => {
                if state.lti_key().is_none() {
                    state.lti_keys.insert(LTI_KEY, sealed_key.clone());
                }
                Ok(Applied::Done)
            }
            Self::SetTrust { tenant, key, trusts_user_ids: is_trusted, host_roles } => {
                let mut key =
                    state.key(*key).filter(|key| key.tenant == *tenant).ok_or(Rejection::KeyNotFound)?.clone();
                match key.platform.as_mut().ok_or(Rejection::KeyNotFound)? {
                    Platform::BigBlueButton { doubts_user_ids, trusts_user_ids, .. } => {
                        (*doubts_user_ids, *trusts_user_ids) = (!is_trusted, *is_trusted);
                    }
                    Platform::Lti(lti) => *lti = lti.clone().with_host_roles(host_roles.clone()),
                }
                state.put_key(key);
                Ok(Applied::Done)
            }
        }
    }
}

impl State {
    /// The origins of the pages that may show a tenant's calls in a frame.
    #[must_use]
    pub fn embedding_origins(&self, tenant: &TenantId) -> &[String] {
        self.embedding_origins.get(tenant).map_or(&[], Vec::as_slice)
    }

    /// The keys of learning platforms in all tenants, oldest first.
    pub fn platform_keys(&self) -> impl DoubleEndedIterator<Item = &ApiKey> {
        let keys = self.index.lookup.find(&Term::PlatformKeys).filter_map(|id| self.key(KeyId::from_uuid(id)));
        keys.filter(|key| key.platform.is_some())
    }

    /// Whether a registration would take the launches of another application.
    #[must_use]
    pub fn is_registered_by_another(&self, tenant: &TenantId, application: &UserId, new: &LtiRegistration) -> bool {
        let others = self.platform_keys().filter(|key| key.tenant != *tenant || key.user != *application);
        others.filter_map(ApiKey::lti).any(|other| other.overlaps(new))
    }

    /// The private key that signs LTI messages, as PEM, encrypted with the cluster's secret. It is never replaced.
    #[must_use]
    pub fn lti_key(&self) -> Option<&[u8]> {
        self.lti_keys.get(&LTI_KEY).map(Vec::as_slice)
    }

    fn check_new_link(&self, meeting: MeetingId) -> Result<(), Rejection> {
        self.check_new_content(meeting).or_else(|rejection| {
            let mut unused = self
                .participants(meeting)
                .filter(|one| one.link.is_some() && one.joined_at.is_none() && !is_present(one));
            let is_refused = self.cluster_version() >= LINK_QUOTA_SINCE && unused.nth(UNUSED_LINKS_FREE - 1).is_some();
            if is_refused { Err(rejection) } else { Ok(()) }
        })
    }

    fn link(
        &mut self,
        meeting: MeetingId,
        new_id: ParticipantId,
        user: &UserId,
        name: &str,
        grant: LinkGrant,
        has_typed_name: bool,
    ) -> Result<ParticipantId, Rejection> {
        let record = self.unless_ended(meeting)?;
        if name.len() > PARTICIPANT_TEXT_MAX {
            return Err(Rejection::TooLarge);
        }
        if grant.is_guest {
            self.check_guest(record, None, None)?;
        }
        let (name, link) = (name.to_owned(), Some(grant));
        let Some(known) = self.participant_of(meeting, user) else {
            if self.participant(meeting, new_id).is_some() {
                return Err(Rejection::AlreadyExists);
            }
            // Without a host, nobody could admit those who wait.
            if !grant.role.can_moderate() {
                self.check_new_link(meeting)?;
            }
            let new = new_participant(meeting, new_id, Some(user), grant.role, self.now);
            self.put_participant(Participant {
                name,
                link,
                device: Device { has_typed_name, ..Device::default() },
                ..new
            });
            return Ok(new_id);
        };
        let (id, place) = (known.id, self.place_of(known));
        if place == Place::Blocked {
            return Err(Rejection::ParticipantRemoved);
        }
        // Applications make a new link for each reload of their page, which must not undo a promotion or a renaming.
        let kept = (known.name.clone(), known.device.has_typed_name);
        let (name, has_typed_name) = if place == Place::Outside { (name, has_typed_name) } else { kept };
        if known.link.is_none_or(|earlier| earlier.role != grant.role) {
            self.set_role(meeting, id, grant.role, None)?;
        }
        let differs =
            |one: &&Participant| one.link != link || one.name != name || one.device.has_typed_name != has_typed_name;
        if let Some(known) = self.participant(meeting, id).filter(differs) {
            let device = Device { has_typed_name, ..known.device.clone() };
            self.put_and_notify(Participant { name, link, device, ..known.clone() });
        }
        Ok(id)
    }
}
