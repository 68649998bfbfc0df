//! The query parameters `from` and `to`, which limit a list to a period, such as one occurrence of a series.

use plenary_directory::model::Timestamp;

use super::fields::Fields;

/// A period that includes both of its limits.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct TimeRange {
    pub(crate) from: Option<Timestamp>,
    pub(crate) to: Option<Timestamp>,
}

impl TimeRange {
    pub(crate) fn read(fields: &mut Fields<'_>) -> Self {
        fields.about("from", "Only what happened at or after this time, such as the `started_at` of an occurrence.");
        fields.about("to", "Only what happened at or before this time, such as the `ended_at` of an occurrence.");
        let (from, to) = (fields.range_start("from"), fields.range_end("to"));
        if from.zip(to).is_some_and(|(from, to)| from > to) {
            fields.add_error("to", "out_of_range", "`to` is before `from`: swap them");
        }
        Self { from, to }
    }

    pub(crate) fn is_limited(self) -> bool {
        self != Self::default()
    }

    pub(crate) fn contains(self, time: Timestamp) -> bool {
        self.overlaps(time, Some(time))
    }

    /// Whether something that may not have happened yet belongs to the range. If it has not, it is only in an
    /// unlimited range.
    pub(crate) fn admits(self, time: Option<Timestamp>) -> bool {
        time.map_or_else(|| !self.is_limited(), |time| self.contains(time))
    }

    /// Whether a period overlaps the range. `end` is `None` if the period has not ended.
    pub(crate) fn overlaps(self, start: Timestamp, end: Option<Timestamp>) -> bool {
        self.to.is_none_or(|to| start <= to) && self.from.zip(end).is_none_or(|(from, end)| end >= from)
    }
}
