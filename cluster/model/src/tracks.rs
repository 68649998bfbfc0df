//! Published tracks.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::SessionId;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MediaKind {
    Audio,
    Video,
}

/// What a track carries. Permissions apply to types, and Plenary's own clients know nothing more of a [`Source`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SourceType {
    Microphone,
    Camera,
    Screen,
    /// The audio of a shared screen.
    ScreenAudio,
}

/// The source of a track: a [`SourceType`], and an index among the participant's sources of that type. Each source has
/// one track and its own m-line. Sources after the first of a type need cluster version 4.
///
/// It is a single byte, because the SFU compares sources for every packet.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "u8", into = "u8")]
pub struct Source(u8);

/// The number of [`SourceType`]s.
const TYPES: u8 = 4;

/// The first source of each type.
#[expect(non_upper_case_globals, reason = "they are named after the variants of `SourceType`")]
impl Source {
    pub const Microphone: Self = Self(0);
    pub const Camera: Self = Self(1);
    pub const Screen: Self = Self(2);
    pub const ScreenAudio: Self = Self(3);
}

impl Source {
    /// The number of sources of each type. Relay frames have no room for more.
    pub const PER_TYPE: u8 = 16;

    /// The source that sorts last. [`Self::Microphone`] sorts first.
    pub const LAST: Self = Self(Self::PER_TYPE * TYPES - 1);

    /// All sources, in order.
    pub fn all() -> impl Iterator<Item = Self> {
        (0..=Self::LAST.0).map(Self)
    }

    /// The source with the same type and another index, which is counted from 0. `None` if the index is too high.
    #[must_use]
    pub const fn with_index(self, index: u8) -> Option<Self> {
        if index < Self::PER_TYPE { Some(Self(index * TYPES + self.first().0)) } else { None }
    }

    /// The first source of the same type.
    #[must_use]
    pub const fn first(self) -> Self {
        Self(self.0 % TYPES)
    }

    #[must_use]
    pub const fn is_first(self) -> bool {
        self.0 < TYPES
    }

    #[must_use]
    pub const fn source_type(self) -> SourceType {
        match self.0 % TYPES {
            0 => SourceType::Microphone,
            1 => SourceType::Camera,
            2 => SourceType::Screen,
            _ => SourceType::ScreenAudio,
        }
    }

    #[must_use]
    pub const fn kind(self) -> MediaKind {
        match self.source_type() {
            SourceType::Microphone | SourceType::ScreenAudio => MediaKind::Audio,
            SourceType::Camera | SourceType::Screen => MediaKind::Video,
        }
    }

    /// The source that is played in sync with this one: the second camera for the second microphone, and so on.
    #[must_use]
    pub const fn partner(self) -> Self {
        Self(self.0 ^ 1)
    }

    /// The name of the type in signalling messages.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self.source_type() {
            SourceType::Microphone => "microphone",
            SourceType::Camera => "camera",
            SourceType::Screen => "screen",
            SourceType::ScreenAudio => "screen_audio",
        }
    }
}

/// The number of a source in records, relay frames and recordings.
impl From<Source> for u8 {
    fn from(source: Source) -> Self {
        source.0
    }
}

impl TryFrom<u8> for Source {
    type Error = &'static str;

    fn try_from(number: u8) -> Result<Self, Self::Error> {
        if number <= Self::LAST.0 { Ok(Self(number)) } else { Err("no source has this number") }
    }
}

/// `camera`, `camera_2`, `camera_3` and so on.
impl fmt::Display for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())?;
        if self.is_first() { Ok(()) } else { write!(f, "_{}", self.0 / TYPES + 1) }
    }
}

impl fmt::Debug for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// Identifies a published track. A resumed participant has a new session and therefore new track ids, so that late
/// frames of the old session can be dropped.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct TrackId {
    pub session: SessionId,
    pub source: Source,
}

impl fmt::Display for TrackId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.session, self.source)
    }
}

impl fmt::Debug for TrackId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// A published track as stored in the directory. A source without such a record is not published.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct PublishedTrack {
    pub source: Source,
    /// The publisher has muted the track. None of its media is forwarded.
    pub muted: bool,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn further_sources_have_the_type_of_the_first_and_a_name_of_their_own() {
        let third = Source::Screen.with_index(2).expect("within the limit");
        assert_eq!((third.first(), third.kind()), (Source::Screen, MediaKind::Video));
        assert_eq!([Source::Screen, third].map(|source| source.to_string()), ["screen", "screen_3"]);
        assert_eq!(Some(third.partner()), Source::ScreenAudio.with_index(2));
        assert_eq!(Source::Microphone.partner(), Source::Camera);
        assert_eq!(Source::Camera.with_index(Source::PER_TYPE), None);
        assert!(Source::try_from(u8::from(Source::LAST) + 1).is_err());
    }
}
