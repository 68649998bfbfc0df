//! Pagination: the `next_cursor` of a response is the `cursor` of the next request.

use std::str::FromStr;

use super::fields::Fields;

/// The maximum number of items on a page.
const MAX_LIMIT: u64 = 200;

/// The requested page of a list.
#[derive(Debug)]
pub(crate) struct Page<Id> {
    limit: usize,
    /// The last item of the previous page.
    after: Option<Id>,
}

impl<Id: FromStr> Page<Id> {
    /// Reads `limit` and `cursor`. Without `limit`, a page has `default_limit` items.
    pub(crate) fn read(fields: &mut Fields<'_>, default_limit: usize) -> Self {
        fields.about("cursor", "The `next_cursor` of the previous page.");
        fields.about("limit", "The maximum number of items.");
        let cursor = fields.text("cursor", 1..=1024);
        let after = cursor.as_ref().and_then(|text| text.parse().ok());
        if cursor.is_some() && after.is_none() {
            fields.add_error("cursor", "unknown_value", "`cursor` must be the `next_cursor` of a previous response");
        }
        let limit = fields.integer("limit", 1..=MAX_LIMIT).map(|limit| usize::try_from(limit).unwrap_or(usize::MAX));
        Self { limit: limit.unwrap_or(default_limit), after }
    }

    /// Reads `limit` and `cursor`. Without `limit`, the page has all items.
    pub(crate) fn read_or_all(fields: &mut Fields<'_>) -> Self {
        Self::read(fields, usize::MAX)
    }

    /// The maximum number of items on the page.
    pub(crate) const fn limit(&self) -> usize {
        self.limit
    }

    /// The last item of the previous page. The list begins after it.
    pub(crate) const fn after(&self) -> Option<&Id> {
        self.after.as_ref()
    }

    /// Takes the page from a list that begins after the previous page. Also returns the cursor of the next page.
    pub(crate) fn take_from<T>(
        &self,
        mut list: impl Iterator<Item = T>,
        id: impl Fn(&T) -> Id,
    ) -> (Vec<T>, Option<Id>) {
        let page: Vec<T> = list.by_ref().take(self.limit).collect();
        let next = list.next().and_then(|_| page.last()).map(&id);
        (page, next)
    }
}

impl Page<usize> {
    /// Like [`Self::take_from`], for a whole list in which the items keep their positions.
    pub(crate) fn take_by_position<T>(&self, all: impl Iterator<Item = T>) -> (Vec<T>, Option<usize>) {
        let later = all.enumerate().skip(self.after().map_or(0, |last| last.saturating_add(1)));
        let (items, next) = self.take_from(later, |(place, _)| *place);
        (items.into_iter().map(|(_, one)| one).collect(), next)
    }
}
