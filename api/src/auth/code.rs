//! Short codes that can be read aloud, such as `kfm-trqa-wdx`, and those that callers enter, such as `481902773615`.
//!
//! A code is a keyed hash of an id. It therefore needs no storage, every meeting has one whichever version created it, and
//! nobody can compute one without the cluster's secret.

use std::fmt::{self, Write as _};
use std::ops::Range;

use aws_lc_rs::hmac;
use plenary_directory::model::{Meeting, MeetingId, PersonalRoom, RecordingShare};
use plenary_input::text;
use schemars::JsonSchema;
use serde::{Serialize, Serializer};

/// Domain separation from other uses of the secret.
const PURPOSE: &[u8] = b"plenary meeting codes";

/// The letters of a code. `l` is missing, because it looks like a capital `I`.
const ALPHABET: &[u8; 25] = b"abcdefghijkmnopqrstuvwxyz";

/// The number of letters. There are 25¹⁰ codes, which is about 2⁴⁶.
const LENGTH: usize = 10;

/// The code of a meeting or of a personal room, in lower case.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, JsonSchema)]
#[schemars(inline, with = "String", description = "")]
pub(crate) struct MeetingCode([u8; LENGTH]);

impl MeetingCode {
    /// Reads a code in any letter case, and with any separators.
    pub(crate) fn parse(typed: &str) -> Option<Self> {
        let letters: String = text::compatible(typed).chars().filter(|one| one.is_alphanumeric()).collect();
        let letters: [u8; LENGTH] = letters.to_ascii_lowercase().as_bytes().try_into().ok()?;
        letters.iter().all(u8::is_ascii_lowercase).then_some(Self(letters))
    }

    /// The first letters, which are enough to narrow a search down to very few meetings.
    pub(crate) const fn prefix(self) -> [u8; 4] {
        [self.0[0], self.0[1], self.0[2], self.0[3]]
    }
}

impl fmt::Display for MeetingCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (position, letter) in self.0.into_iter().enumerate() {
            if matches!(position, 3 | 7) {
                f.write_char('-')?;
            }
            f.write_char(letter.into())?;
        }
        Ok(())
    }
}

impl Serialize for MeetingCode {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// The values of a telephone code: twelve digits. The first is not 0, because platforms read the code as a number.
const TELEPHONE_CODES: Range<u64> = 100_000_000_000..1_000_000_000_000;

/// The code that a caller enters to join a meeting.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, JsonSchema)]
#[schemars(inline, with = "String", description = "")]
pub(crate) struct TelephoneCode(u64);

impl TelephoneCode {
    pub(crate) fn parse(digits: &str) -> Option<Self> {
        let code = Self(digits.parse().ok().filter(|number| TELEPHONE_CODES.contains(number))?);
        (code.to_string() == digits).then_some(code)
    }

    /// The code in three groups, which are easier to copy to a keypad.
    pub(crate) fn grouped(self) -> String {
        format!("{} {:04} {:04}", self.0 / 100_000_000, self.0 / 10_000 % 10_000, self.0 % 10_000)
    }
}

impl fmt::Display for TelephoneCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Serialize for TelephoneCode {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// The key from which codes are derived.
#[derive(Debug, Clone)]
pub struct CodeKey(hmac::Key);

impl CodeKey {
    /// Derives the key from [`crate::settings::Settings::secret`].
    #[must_use]
    pub fn new(secret: &[u8]) -> Self {
        let derived = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret), PURPOSE);
        Self(hmac::Key::new(hmac::HMAC_SHA256, derived.as_ref()))
    }

    pub(crate) fn of_meeting(&self, meeting: MeetingId) -> MeetingCode {
        self.derive(meeting.uuid().as_bytes())
    }

    pub(crate) fn of_room(&self, room: &PersonalRoom) -> MeetingCode {
        self.derive(room.seed.as_bytes())
    }

    pub(crate) fn for_callers(&self, meeting: &Meeting) -> TelephoneCode {
        self.for_callers_after(meeting.id, meeting.replaced_telephone_codes)
    }

    /// The telephone code of a meeting whose hosts have replaced it this often.
    pub(crate) fn for_callers_after(&self, meeting: MeetingId, replacements: u32) -> TelephoneCode {
        let input = [b"telephone".as_slice(), meeting.uuid().as_bytes(), &replacements.to_be_bytes()].concat();
        let number =
            u64::from_be_bytes(*hmac::sign(&self.0, &input).as_ref().first_chunk().expect("SHA-256 has 32 bytes"));
        TelephoneCode(TELEPHONE_CODES.start + number % (TELEPHONE_CODES.end - TELEPHONE_CODES.start))
    }

    /// The id of a share. It has the form of a meeting id, so that clients use it in the same paths, but UUID version 8.
    pub(crate) fn of_share(&self, share: &RecordingShare) -> MeetingId {
        let tag = hmac::sign(&self.0, &[b"share".as_slice(), &share.secret].concat());
        let bytes = *tag.as_ref().first_chunk().expect("SHA-256 has 32 bytes");
        MeetingId::from_uuid(uuid::Builder::from_custom_bytes(bytes).into_uuid())
    }

    fn derive(&self, id: &[u8]) -> MeetingCode {
        let tag = hmac::sign(&self.0, id);
        let mut number = tag.as_ref().iter().take(16).fold(0, |number, byte| number << 8 | u128::from(*byte));
        let base = ALPHABET.len() as u128;
        MeetingCode([(); LENGTH].map(|()| {
            let digit = usize::try_from(number % base).expect("a digit is smaller than the alphabet");
            number /= base;
            ALPHABET[digit]
        }))
    }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    #[test]
    fn the_code_of_a_meeting_never_changes_and_depends_on_the_secret() {
        let of = |secret: &[u8]| CodeKey::new(secret).of_meeting(MeetingId::from_uuid(Uuid::from_u128(1))).to_string();
        assert_eq!(of(b"one"), "pkz-wqir-fke", "a change would break every short link that has been sent");
        assert_ne!(of(b"one"), of(b"two"));
    }

    #[test]
    fn a_telephone_code_never_changes_and_has_exactly_twelve_digits() {
        let code = CodeKey::new(b"one").for_callers_after(MeetingId::from_uuid(Uuid::from_u128(1)), 0);
        assert_eq!(code.to_string(), "533880554533", "a change would break every invitation that has been sent");
        assert_eq!(TelephoneCode::parse("100000200003").map(TelephoneCode::grouped).as_deref(), Some("1000 0020 0003"));
        for typed in ["", "10000020000", "1000002000030", "0100000200003", "+100000200003", "10000020000*"] {
            assert_eq!(TelephoneCode::parse(typed), None, "{typed}");
        }
    }

    #[test]
    fn codes_are_read_as_people_type_them() {
        let read = |typed| MeetingCode::parse(typed).map(|code| code.to_string());
        for typed in ["KFM-TRQA-WDX", " kfm trqa wdx. ", "kfmtrqawdx", "kfm–trqa‑wdx", "ｋｆｍ－ｔｒｑａ－ｗｄｘ"]
        {
            assert_eq!(read(typed).as_deref(), Some("kfm-trqa-wdx"), "{typed}");
        }
        for typed in ["", "kfm-trqa-wd", "kfm-trqa-wdxx", "kfm-trqa-wd1", "kfm-trqa-wä"] {
            assert_eq!(read(typed), None, "{typed}");
        }
    }
}
