//! Reports the API keys and LiveKit keys that are refused because their maker was demoted.

use std::collections::BTreeMap;

use plenary_directory::state::{Demotion, RoleSource, SuspendedKey};

use super::finding::{Finding, listed};

/// One finding for each demoted administrator.
pub(super) fn check(keys: &[SuspendedKey<'_>]) -> Vec<Finding> {
    let mut by_maker: BTreeMap<_, Vec<&SuspendedKey<'_>>> = BTreeMap::new();
    for key in keys {
        by_maker.entry((key.tenant, key.maker)).or_default().push(key);
    }
    by_maker.values().map(|keys| judge(keys)).collect()
}

fn judge(keys: &[&SuspendedKey<'_>]) -> Finding {
    let SuspendedKey { tenant, maker, cause, .. } = keys[0];
    let why = match cause {
        Demotion::OfAccount => "an administrator changed their role".to_owned(),
        Demotion::By(RoleSource::Provider) => "their identity provider changed their role".to_owned(),
        Demotion::By(RoleSource::Application(issuer)) if !issuer.is_empty() => {
            format!("a token of `{issuer}` had another role")
        }
        Demotion::By(RoleSource::Application(_) | RoleSource::Operator) => "a token had another role".to_owned(),
        Demotion::Unrecorded => "a token or sign-in had another role, which version 0.5 took for a demotion".to_owned(),
    };
    let names = listed(keys.iter().map(|key| format!("{:?} ({})", key.name, key.id)));
    let summary =
        format!("the keys that `{maker}` made in the tenant `{tenant}` are suspended, because {why}: {names}");
    let restore = match cause {
        Demotion::OfAccount => "make them an administrator again",
        Demotion::By(_) | Demotion::Unrecorded => {
            "send POST /api/auth/activity with a token for them that has the role `admin`"
        }
    };
    let fix = format!("replace and revoke the keys; if the demotion was a mistake, {restore}");
    Finding::warning("api_keys", summary, "requests with these keys get 401", fix)
}

#[cfg(test)]
mod tests {
    use plenary_directory::model::{KeyId, TenantId, UserId};

    use super::super::finding::assert_faults;
    use super::*;

    #[test]
    fn suspended_keys_are_listed_by_maker_with_the_cause() {
        let tenant: TenantId = "campus".parse().unwrap();
        let [ada, eve]: [UserId; 2] = ["ada", "eve"].map(|name| name.parse().unwrap());
        let (id, portal) = (KeyId::from_uuid(uuid::Uuid::nil()), RoleSource::Application("portal".to_owned()));
        let key = |name, maker, cause| SuspendedKey { tenant: &tenant, id, name, maker, cause };
        let keys = [
            key("Timetable", &ada, Demotion::By(&portal)),
            key("Export", &eve, Demotion::OfAccount),
            key("Agent", &ada, Demotion::By(&portal)),
        ];
        assert_faults(
            &check(&keys),
            &[
                "Warning api_keys…`ada`…`campus`…a token of `portal`…Timetable…Agent…POST /api/auth/activity",
                "Warning api_keys…`eve`…an administrator changed…Export…administrator again",
            ],
        );
    }
}
