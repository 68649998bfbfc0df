//! An entry that a search returned.

use std::collections::BTreeMap;

use ldap3::SearchEntry;
use plenary_directory::model::Timestamp;

/// The attributes that [`Entry::is_disabled`] reads. Servers ignore those that they don't know.
pub(super) const STATUS_ATTRIBUTES: [&str; 4] = [ACCOUNT_CONTROL, "accountExpires", LOCKED_TIME, "nsAccountLock"];

/// Where Active Directory and OpenLDAP record that an account is disabled.
pub(crate) const ACCOUNT_CONTROL: &str = "userAccountControl";
pub(super) const LOCKED_TIME: &str = "pwdAccountLockedTime";

/// The bit `ACCOUNTDISABLE` of Active Directory's `userAccountControl`.
const ACCOUNT_DISABLED: i64 = 2;

/// Active Directory counts time in steps of 100 ns since 1601.
const STEPS_PER_MILLISECOND: i64 = 10_000;
const MILLISECONDS_BEFORE_1970: i64 = 11_644_473_600_000;

/// The `pwdAccountLockedTime` with which an administrator locks an account in OpenLDAP.
pub(super) const LOCKED_PERMANENTLY: &str = "000001010000Z";

#[derive(Debug)]
pub(super) struct Entry {
    pub(super) dn: String,
    /// By name in lower case, since names of attributes ignore case.
    attributes: BTreeMap<String, Vec<Vec<u8>>>,
}

impl From<SearchEntry> for Entry {
    fn from(SearchEntry { dn, attrs, bin_attrs }: SearchEntry) -> Self {
        // `ldap3` takes a binary value for text if it happens to be valid UTF-8.
        let bytes = |values: Vec<String>| values.into_iter().map(String::into_bytes).collect::<Vec<_>>();
        let all = attrs.into_iter().map(|(name, values)| (name, bytes(values))).chain(bin_attrs);
        Self { dn, attributes: all.map(|(name, values)| (name.to_lowercase(), values)).collect() }
    }
}

impl Entry {
    pub(super) fn values(&self, attribute: &str) -> &[Vec<u8>] {
        self.attributes.get(&attribute.to_lowercase()).map_or(&[], Vec::as_slice)
    }

    pub(super) fn texts(&self, attribute: &str) -> Vec<String> {
        let texts = self.values(attribute).iter().filter_map(|value| str::from_utf8(value).ok());
        texts.map(str::trim).filter(|text| !text.is_empty()).map(str::to_owned).collect()
    }

    fn number(&self, attribute: &str) -> Option<i64> {
        self.texts(attribute).first()?.parse().ok()
    }

    /// A lockout after wrong passwords doesn't count, or anybody could end the user's calls by guessing.
    pub(super) fn is_disabled(&self, now: Timestamp) -> bool {
        let is_past = |steps: i64| steps > 0 && steps / STEPS_PER_MILLISECOND - MILLISECONDS_BEFORE_1970 < now.millis();
        self.number(ACCOUNT_CONTROL).is_some_and(|flags| flags & ACCOUNT_DISABLED != 0)
            || self.number("accountExpires").is_some_and(is_past)
            || self.texts(LOCKED_TIME).iter().any(|time| time == LOCKED_PERMANENTLY)
            || self.texts("nsAccountLock").iter().any(|lock| lock.eq_ignore_ascii_case("true"))
    }

    /// The security identifier of the user's primary group in Active Directory, which doesn't list these members. It
    /// differs from the user's own in the last four bytes.
    pub(super) fn primary_group(&self) -> Option<Vec<u8>> {
        let (domain, _) = self.values("objectSid").first()?.split_last_chunk::<4>()?;
        let group = u32::try_from(self.number("primaryGroupID")?).ok()?.to_le_bytes();
        Some([domain, group.as_slice()].concat())
    }
}
