//! Asks for the decisions that the keys of learning platforms from before version 0.7 lack.

use plenary_directory::model::{ApiKey, Platform};

use super::finding::Finding;

/// One finding for each key that needs a decision.
pub(super) fn check<'k>(keys: impl Iterator<Item = &'k ApiKey>) -> Vec<Finding> {
    keys.filter(|key| key.platform.as_ref().is_some_and(Platform::needs_decision)).map(judge).collect()
}

fn judge(key: &ApiKey) -> Finding {
    let (question, affected, field) = if key.lti().is_some() {
        (
            "instructors of the institution host courses in which they have no role",
            "those instructors, who only attend until then",
            "lti.host_roles",
        )
    } else {
        (
            "everyone with a `userID` is known there, as in Moodle and Canvas",
            "viewers without `guest=false`, who are marked as unverified and skip no waiting room until then",
            "trust_user_ids",
        )
    };
    let ApiKey { id, name, tenant, .. } = key;
    let summary = format!("nobody has decided for the platform {name:?} in the tenant `{tenant}` whether {question}");
    let fix =
        format!("at cluster version 7, decide in Admin › Integrations, or send `{field}` to PATCH /api/keys/{id}");
    Finding::warning("platforms", summary, affected, fix)
}

#[cfg(test)]
mod tests {
    use plenary_directory::model::{KeyId, LtiRegistration, LtiRole, Timestamp};

    use super::super::finding::assert_faults;
    use super::*;

    #[test]
    fn only_keys_with_a_former_default_are_reported() {
        let key = |name: &str, platform| ApiKey {
            id: KeyId::from_uuid(uuid::Uuid::nil()),
            tenant: "campus".parse().unwrap(),
            name: name.to_owned(),
            user: "ada".parse().unwrap(),
            user_type: None,
            digest: Default::default(),
            created_at: Timestamp::default(),
            expires_at: None,
            created_by: None,
            platform: Some(platform),
        };
        let secret = |doubts_user_ids, trusts_user_ids| Platform::BigBlueButton {
            sealed_secret: Vec::new(),
            doubts_user_ids,
            trusts_user_ids,
            has_lasting_links: false,
        };
        let roles = vec![LtiRole::Instructor, LtiRole::InstitutionInstructor];
        let old = LtiRegistration { host_roles: roles.clone(), ..LtiRegistration::default() };
        let authorization_url = "https://edx.example/api/lti_consumer/v1/launch/".to_owned();
        let keys = [
            key("Rooms", secret(false, false)),
            key("Greenlight", secret(true, false)),
            key("Moodle", secret(false, true)),
            key("Canvas", Platform::Lti(old.clone())),
            key("Chosen", Platform::Lti(old.clone().with_host_roles(roles))),
            key("Open edX", Platform::Lti(LtiRegistration { authorization_url, ..old })),
        ];
        assert_faults(
            &check(keys.iter()),
            &["Warning platforms…Rooms…`campus`…`trust_user_ids`…PATCH", "Warning platforms…Canvas…`lti.host_roles`"],
        );
    }
}
