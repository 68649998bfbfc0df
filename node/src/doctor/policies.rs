//! Asks whether the tenants want the separate tracks that the upgrade to version 0.7 has taken from their policies.

use plenary_directory::model::TenantId;

use super::finding::Finding;

pub(super) fn check<'t>(tenants: impl Iterator<Item = &'t TenantId>) -> impl Iterator<Item = Finding> {
    tenants.map(|tenant| {
        Finding::warning(
            "policies",
            format!("nobody has decided for the tenant `{tenant}` whether attendees get a recording's separate tracks"),
            "attendees, who get only the recording itself until then",
            "save the policy in Admin › Policies, or with PUT /api/policy. For tracks in new meetings, set \
             `meeting_defaults.recording_access` to `tracks`; hosts decide for their existing meetings and shares",
        )
    })
}

#[cfg(test)]
mod tests {
    use super::super::finding::assert_faults;
    use super::*;

    #[test]
    fn each_tenant_is_asked() {
        let tenants: [TenantId; 2] = ["campus", "school"].map(|id| id.parse().unwrap());
        let expected = ["Warning policies…`campus`…PUT /api/policy", "Warning policies…`school`"];
        assert_faults(&Vec::from_iter(check(tenants.iter())), &expected);
    }
}
