//! Describes the changes to a meeting in an email.

use plenary_calendar::occurrences::next_start;
use plenary_directory::model::{Meeting, Timestamp};

use super::content::when;
use super::language::{Language, fill_plain};
use super::page::one_line;

/// The maximum number of occurrences that are listed individually.
const MAX_NAMED: usize = 10;

/// One sentence for each change to the title, time or location since `before`.
pub(super) fn changes(language: &Language, before: &Meeting, meeting: &Meeting, now: Timestamp) -> Vec<String> {
    let texts = &language.texts;
    let mut lines = Vec::new();
    if before.name != meeting.name {
        lines.push(language.fill(&texts.previous_title, &[("title", &one_line(&before.name))]));
    }
    let series = |meeting: &Meeting| {
        let rule = meeting.recurrence.as_ref().map(|one| (one.rule.clone(), one.timezone.clone()));
        (meeting.start_time, meeting.end_time, rule)
    };
    if series(before) == series(meeting) {
        lines.extend(single_occurrences(language, before, meeting));
    } else if let Some(start) = next_start(before, now).or(before.start_time) {
        // The stored copy of the earlier meeting lacks the metadata, which may name the time zone.
        let before = Meeting { meta_data: meeting.meta_data.clone(), ..before.clone() };
        lines.push(language.fill(&texts.previous_time, &[("time", &when(language, &before, start))]));
    }
    if before.location != meeting.location {
        let place = one_line(&meeting.location);
        let text = if place.is_empty() { &texts.online } else { &texts.location };
        lines.push(fill_plain(text, &[("location", &place)]));
    }
    lines
}

/// The occurrences that were cancelled, rescheduled or added.
fn single_occurrences(language: &Language, before: &Meeting, meeting: &Meeting) -> Vec<String> {
    let (Some(old), Some(new)) = (&before.recurrence, &meeting.recurrence) else { return Vec::new() };
    let (texts, when) = (&language.texts, |time| when(language, meeting, time));
    let moved = new.moved.iter().filter(|one| !old.moved.contains(one));
    let moved = moved
        .map(|one| language.fill(&texts.occurrence_moved, &[("time", &when(one.to)), ("previous", &when(one.from))]));
    let is_moved = |time: &Timestamp| new.moved.iter().any(|one| one.from == *time || one.to == *time);
    let changed = |times: &[Timestamp], known: &[Timestamp], text: &str| -> Vec<String> {
        let new = times.iter().filter(|time| !known.contains(time) && !is_moved(time));
        new.map(|time| language.fill(text, &[("time", &when(*time))])).collect()
    };
    let cancelled = changed(&new.except, &old.except, &texts.occurrence_cancelled);
    let was_moved = old.moved.iter().filter(|one| !new.also.contains(&one.to) && new.except.contains(&one.from));
    let was_moved = was_moved.filter(|one| !is_moved(&one.from));
    let cancelled_later = was_moved.map(|one| language.fill(&texts.occurrence_cancelled, &[("time", &when(one.to))]));
    let added = changed(&new.also, &old.also, &texts.occurrence_added);
    moved.chain(cancelled).chain(cancelled_later).chain(added).take(MAX_NAMED).collect()
}
