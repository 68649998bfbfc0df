//! Who has made a user without an account an administrator. Only they can demote the user.
//!
//! One person can hold tokens of several issuers, each with another role. The stored role follows the latest token, so it
//! can't tell a demotion from a change of tokens.

use std::collections::BTreeSet;

use super::ACCOUNT_TEXT_MAX;
use super::user_types::is_admin;
use crate::format::{enum_layout, struct_layout};
use crate::model::{Author, TenantId, UserId};
use crate::state::{AccountCommand, Applied, Command, Rejection, State};

/// Before this cluster version, every token with another role demotes an administrator.
const APPOINTMENTS_SINCE: u8 = 6;

/// Who says that a user has a role.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum RoleSource {
    /// A token of `plenary token user`. The operator can make one with any role, so it demotes nobody.
    Operator,
    /// The identity provider that the user belongs to.
    Provider,
    /// An application's token. The text is the configured `issuer`, or empty.
    Application(String),
}

/// The role with which a user has made a request or signed in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RoleReport {
    pub tenant: TenantId,
    pub user: UserId,
    pub user_type: Option<String>,
    pub source: RoleSource,
    /// Whether the token has an email address, which the operator's never have.
    pub has_address: bool,
    /// Whether the token is that of a sign-in, which has stored its role already and may be outdated.
    pub is_session: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Appointment {
    /// The user was an administrator before [`APPOINTMENTS_SINCE`], and has not acted as one since. Any issuer may
    /// have made them one.
    Unrecorded,
    By(BTreeSet<RoleSource>),
    WithdrawnBy(RoleSource),
}

enum_layout!(RoleSource { 0 since 6: Operator, 1 since 6: Provider, 2 since 6: Application(issuer) });
struct_layout!(RoleReport { tenant, user, user_type, source, has_address, is_session });
enum_layout!(Appointment { 0 since 6: Unrecorded, 1 since 6: By(sources), 2 since 6: WithdrawnBy(source) });

impl RoleReport {
    /// The role that an identity provider gives a user now.
    #[must_use]
    pub fn of_provider(tenant: &TenantId, user: &UserId, user_type: Option<&String>) -> Self {
        let (tenant, user, user_type) = (tenant.clone(), user.clone(), user_type.cloned());
        Self { tenant, user, user_type, source: RoleSource::Provider, has_address: false, is_session: false }
    }
}

impl State {
    /// Whether the cluster accepts [`AccountCommand::ReportRole`].
    #[must_use]
    pub fn records_appointments(&self) -> bool {
        self.cluster_version() >= APPOINTMENTS_SINCE
    }

    /// Whether a report has to be proposed even if the user's stored role is the same.
    #[must_use]
    pub fn changes_appointment(&self, report: &RoleReport) -> bool {
        let RoleReport { tenant, user, source, .. } = report;
        if !is_admin(report.user_type.as_ref()) {
            return self.is_demotion(report);
        }
        if self.is_former_administrator(tenant, user) {
            return !report.is_session;
        }
        match self.appointment(tenant, user) {
            Some(Appointment::By(sources)) => !sources.contains(source),
            Some(Appointment::Unrecorded | Appointment::WithdrawnBy(_)) => true,
            None => *source != RoleSource::Operator,
        }
    }

    /// Whether a report takes the role `admin` from a user.
    #[must_use]
    pub fn is_demotion(&self, report: &RoleReport) -> bool {
        let RoleReport { tenant, user, source, .. } = report;
        if is_admin(report.user_type.as_ref()) || report.is_session || *source == RoleSource::Operator {
            return false;
        }
        let known = self.person(tenant, user);
        match self.appointment(tenant, user) {
            Some(Appointment::By(sources)) => sources.contains(source),
            // An issuer that sends addresses would have left one in the record.
            Some(Appointment::Unrecorded) => !report.has_address || known.is_some_and(|one| one.email.is_some()),
            Some(Appointment::WithdrawnBy(_)) => false,
            // A first sign-in stores its role without a report.
            None => {
                *source == RoleSource::Provider
                    && known.is_some_and(|one| is_admin(one.user_type.as_ref()))
                    && self.signs_in_here(tenant, user)
            }
        }
    }

    /// Takes in the role of a token. No request asks for that, so only a demotion and its reversal are audited.
    pub(super) fn report_role(&mut self, report: &RoleReport) -> Result<Applied, Rejection> {
        let RoleReport { tenant, user, user_type, .. } = report.clone();
        if user_type.as_ref().is_some_and(|text| text.len() > ACCOUNT_TEXT_MAX) {
            return Err(Rejection::TooLarge);
        }
        // An account has its own role.
        if self.account(&tenant, &user).is_some() {
            return Ok(Applied::Done);
        }
        let was_demoted = self.is_former_administrator(&tenant, &user);
        self.follow_report(report);
        if was_demoted != self.is_former_administrator(&tenant, &user) {
            let author = Author::provider(tenant.clone());
            let change = Command::Account(AccountCommand::SetUserTypeByProvider { tenant, user, user_type });
            self.append_audit_entry(&author, &change, &Applied::Done);
        }
        Ok(Applied::Done)
    }

    pub(super) fn follow_report(&mut self, report: &RoleReport) {
        let RoleReport { tenant, user, source, .. } = report;
        let (key, user_type) = ((tenant.clone(), user.clone()), report.user_type.as_ref());
        if self.is_demotion(report) {
            self.appointments.insert(key, Appointment::WithdrawnBy(source.clone()));
            return self.demote(tenant, user, user_type);
        }
        if report.is_session && self.is_former_administrator(tenant, user) {
            return;
        }
        let mut is_reinstated = false;
        if is_admin(user_type) {
            let mut sources = BTreeSet::from([source.clone()]);
            if let Some(Appointment::By(others)) = self.appointment(tenant, user) {
                sources.extend(others.iter().cloned());
            }
            is_reinstated = self.former_administrators.remove(&key).is_some();
            self.appointments.insert(key, Appointment::By(sources));
        } else if *source != RoleSource::Operator && self.appointment(tenant, user) == Some(&Appointment::Unrecorded) {
            // The record is about to get this issuer's address, and would then no longer tell the two apart.
            self.appointments.remove(&key);
        }
        let before = self.person(tenant, user).map(|known| known.user_type.clone());
        if let Some(before) = before.filter(|before| before.as_ref() != user_type && !report.is_session) {
            self.change_role(tenant, user, before.as_ref(), user_type);
        }
        if is_reinstated {
            self.restore_webhooks(tenant);
        }
    }

    /// Takes over the administrators of earlier cluster versions.
    pub(crate) fn begin_appointments(&mut self) {
        let administrators = self.people.iter().filter(|(_, one)| is_admin(one.user_type.as_ref()));
        let keys = administrators.map(|(key, _)| key.clone()).filter(|key| !self.accounts.contains_key(key));
        let keys: Vec<(TenantId, UserId)> = keys.collect();
        for key in &keys {
            self.appointments.insert(key.clone(), Appointment::Unrecorded);
        }
        for tenant in keys.into_iter().map(|(tenant, _)| tenant).collect::<BTreeSet<TenantId>>() {
            // Their role has gone back and forth, and the next token must not disable the webhooks again.
            for maker in self.restore_webhooks(&tenant) {
                self.appointments.remove(&(tenant.clone(), maker));
            }
        }
    }
}
