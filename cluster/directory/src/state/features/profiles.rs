//! What users do with their own identity: preferences, single sign-on, confirmations and password resets.

pub(crate) mod ended_sessions;
mod mailed_links;
pub(crate) mod sign_outs;

use std::sync::Arc;

use crate::format::{enum_layout, struct_layout};
use crate::model::{Account, Author, MeetingId, Person, Profile, Pseudonym, TenantId, UserId};
use crate::state::{AccountRejection, Applied, FeatureCommand, Properties, Rejection, State, UserSession};

/// The maximum size of one text in a command, in bytes.
const TEXT_MAX: usize = 1024;

/// A command about a user's own identity.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ProfileCommand {
    /// Changes a user's preferences, and the name of their account.
    Update { tenant: TenantId, user: UserId, patch: Arc<ProfilePatch> },
    /// Records a single sign-on at the provider with this issuer URL.
    SignIn { tenant: TenantId, user: UserId, issuer: String, has_persistent_id: bool, unconfirmed_emails: Vec<String> },
    /// Stores [`Profile::unconfirmed_name`].
    HoldSignIn { tenant: TenantId, user: UserId, name: String },
    /// Makes an unconfirmed address or name the user's own, and ends their sessions, which lack it.
    Confirm { tenant: TenantId, user: UserId, email: Option<String>, name: Option<String> },
    /// Queues an email with a link that confirms one of the user's unconfirmed addresses.
    MailAddressLink { tenant: TenantId, user: UserId, address: String },
    /// Remembers that a user is erasing themselves, so that their next sign-in does not count as a first one.
    NoteSelfErasure { user: Pseudonym },
    /// Queues an email with a reset link for each of these accounts. The list is empty for an unknown address, so that
    /// every request takes the same time and advances the revision.
    MailResetLinks { accounts: Vec<(TenantId, UserId)> },
    /// Records in the audit trail that an administrator has created a reset link. The link itself is not stored.
    RecordResetLink { tenant: TenantId, user: UserId },
    /// Ends the single sign-on sessions that have one of these labels. Rejected if `request` was carried out before.
    SignOut {
        request: Pseudonym,
        labels: Vec<Pseudonym>,
        /// The user whom the provider has named, for the audit trail.
        user: Option<(TenantId, UserId)>,
    },
    /// Ends one session at the request of its user.
    EndSession { tenant: TenantId, user: UserId, session: UserSession },
}

/// The changes to a profile. `None` keeps a value, and an empty text removes a preference.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ProfilePatch {
    /// Only for users with an account on this cluster.
    pub name: Option<String>,
    pub language: Option<String>,
    pub timezone: Option<String>,
    pub browser_language: Option<String>,
}

impl ProfilePatch {
    /// Whether this is only what the web client reports by itself, which is no action of the user.
    const fn is_automatic(&self) -> bool {
        matches!(self, Self { name: None, language: None, timezone: None, browser_language: Some(_) })
    }
}

struct_layout!(Profile { language, timezone, issuer, created_revision } since 4 { browser_language } since 6 { has_persistent_id }
    since 7 { unconfirmed_emails, unconfirmed_name });
struct_layout!(ProfilePatch { name, language, timezone } since 4 { browser_language });
enum_layout!(ProfileCommand {
    0 since 3: Update { tenant, user, patch },
    1 since 3: SignIn { tenant, user, issuer; since 6 has_persistent_id; since 7 unconfirmed_emails },
    2 since 3: MailResetLinks { accounts },
    3 since 3: RecordResetLink { tenant, user },
    4 since 4: SignOut { request, labels; since 5 user },
    420 since 5: EndSession { tenant, user, session },
    421 since 7: HoldSignIn { tenant, user, name },
    422 since 7: Confirm { tenant, user, email, name },
    423 since 7: MailAddressLink { tenant, user, address },
    424 since 7: NoteSelfErasure { user },
});

impl FeatureCommand for ProfileCommand {
    fn meeting(&self) -> Option<MeetingId> {
        None
    }

    fn properties(&self) -> Properties<'_> {
        // People must be able to sign in on a nearly full disk, since an administrator has to free space.
        match self {
            Self::Update { patch, .. } if patch.is_automatic() => Properties::default(),
            Self::Update { .. } => Properties::audited("account.update").by_anyone(),
            Self::SignIn { .. } => Properties::audited("account.sign_in").by_anyone().frees_space(),
            Self::MailResetLinks { .. } | Self::MailAddressLink { .. } | Self::HoldSignIn { .. } => {
                Properties::default()
            }
            Self::Confirm { .. } => Properties::audited("account.confirm").by_anyone(),
            Self::RecordResetLink { .. } => Properties::audited("account.create_reset_link").frees_space(),
            Self::EndSession { .. } | Self::NoteSelfErasure { .. } => Properties::default().frees_space(),
            Self::SignOut { .. } => Properties::audited("user.back_channel_logout").by_anyone().frees_space(),
        }
    }

    fn execute(&self, state: &mut State, _: Option<&Author>) -> Result<Applied, Rejection> {
        match self {
            Self::Update { tenant, user, patch } => state.update_profile(tenant, user, patch)?,
            Self::SignIn { tenant, user, issuer, has_persistent_id, unconfirmed_emails } => {
                check_size([issuer, &unconfirmed_emails.concat()])?;
                state.change_profile(tenant, user, |profile| {
                    (profile.issuer, profile.has_persistent_id) = (Some(issuer.clone()), *has_persistent_id);
                    (profile.unconfirmed_emails, profile.unconfirmed_name) = (unconfirmed_emails.clone(), None);
                });
                state.delete_expired_sign_outs();
            }
            Self::HoldSignIn { tenant, user, name } => {
                check_size([name])?;
                state.person(tenant, user).ok_or(Rejection::PersonNotFound)?;
                state.change_profile(tenant, user, |profile| profile.unconfirmed_name = Some(name.clone()));
            }
            Self::Confirm { tenant, user, email, name } => {
                state.confirm(tenant, user, email.as_ref(), name.as_ref())?
            }
            Self::MailAddressLink { tenant, user, address } => state.mail_address_link(tenant, user, address)?,
            Self::NoteSelfErasure { user } => {
                state.self_erasures.insert(user.number(), ());
            }
            Self::SignOut { request, labels, .. } => state.sign_out(*request, labels)?,
            Self::EndSession { tenant, user, session } => state.end_user_session(tenant, user, *session),
            Self::MailResetLinks { accounts } => state.mail_reset_links(accounts),
            Self::RecordResetLink { tenant, user } => {
                state.account(tenant, user).ok_or(AccountRejection::NotFound)?;
            }
        }
        Ok(Applied::Done)
    }
}

impl State {
    /// The users of all tenants whose latest sign-in was at this provider. It visits all profiles.
    pub fn users_of_provider<'s>(&'s self, issuer: &'s str) -> impl Iterator<Item = &'s (TenantId, UserId)> {
        self.profiles.iter().filter(move |(_, profile)| profile.issuer.as_deref() == Some(issuer)).map(|(user, _)| user)
    }

    /// The provider of each user's latest sign-in, with [`Profile::has_persistent_id`]. It visits all profiles.
    pub fn sign_ins(&self) -> impl Iterator<Item = (&str, bool)> {
        self.profiles.values().filter_map(|profile| Some((profile.issuer.as_deref()?, profile.has_persistent_id)))
    }

    /// Whether the user with this pseudonym has ever erased themselves after a sign-in at a provider.
    #[must_use]
    pub fn has_erased_themselves(&self, user: Pseudonym) -> bool {
        self.self_erasures.contains_key(&user.number())
    }

    fn update_profile(&mut self, tenant: &TenantId, user: &UserId, patch: &ProfilePatch) -> Result<(), Rejection> {
        let ProfilePatch { name, language, timezone, browser_language } = patch;
        check_size([name, language, timezone, browser_language].into_iter().flatten())?;
        if let Some(name) = name {
            self.rename_account(tenant, user, name)?;
        }
        self.change_profile(tenant, user, |profile| {
            for (stored, new) in [
                (&mut profile.language, language),
                (&mut profile.timezone, timezone),
                (&mut profile.browser_language, browser_language),
            ] {
                if let Some(new) = new {
                    *stored = Some(new.clone()).filter(|new| !new.is_empty());
                }
            }
        });
        Ok(())
    }

    fn rename_account(&mut self, tenant: &TenantId, user: &UserId, name: &str) -> Result<(), Rejection> {
        let account = self.account(tenant, user).cloned().ok_or(AccountRejection::NotFound)?;
        if let Some(person) = self.person(tenant, user).cloned() {
            self.update_person(&Person { name: name.to_owned(), ..person })?;
        }
        self.record_rename(tenant, user, &account.name, name);
        self.accounts.insert((tenant.clone(), user.clone()), Arc::new(Account { name: name.to_owned(), ..account }));
        Ok(())
    }

    fn change_profile(&mut self, tenant: &TenantId, user: &UserId, change: impl FnOnce(&mut Profile)) {
        let new = || Profile { created_revision: self.revision, ..Profile::default() };
        let mut profile = self.profile(tenant, user).cloned().unwrap_or_else(new);
        change(&mut profile);
        self.profiles.insert((tenant.clone(), user.clone()), Arc::new(profile));
    }
}

fn check_size<'t>(texts: impl IntoIterator<Item = &'t String>) -> Result<(), Rejection> {
    if texts.into_iter().any(|text| text.len() > TEXT_MAX) { Err(Rejection::TooLarge) } else { Ok(()) }
}
