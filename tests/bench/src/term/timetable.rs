//! What happens in each class. Every course has one class a week.

use std::fmt;

/// The sizes of consecutive courses, in fifths of the average.
const SIZES: [u32; 4] = [2, 3, 5, 10];

const COURSES_PER_STUDENT: u32 = 2;

/// A student misses one week in this many.
const ABSENCE: u32 = 5;

#[derive(Debug, Clone, Copy)]
pub(super) struct Timetable {
    pub(super) courses: u32,
    /// The students that a course has on average.
    pub(super) seats: u32,
    /// The pages of a deck.
    pub(super) pages: u32,
    /// One in this many classes is recorded.
    pub(super) recorded: u32,
}

/// How a course meets.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// In the occurrences of one weekly meeting.
    Series,
    /// In a new meeting each week, which is scheduled a week ahead.
    Single,
    /// In a room that a learning platform opens through BigBlueButton's API.
    Room,
}

#[derive(Debug, Clone)]
pub(super) struct Class {
    pub(super) course: u32,
    /// Counted from 1.
    pub(super) week: u32,
    pub(super) kind: Kind,
    /// The numbers of the students who attend.
    pub(super) students: Vec<u32>,
    /// The pages of its deck; 0 if it has none.
    pub(super) pages: u32,
    pub(super) is_recorded: bool,
    /// Whether everybody leaves, and nobody presses End.
    pub(super) is_deserted: bool,
}

impl Timetable {
    /// The number of all students, which is at least that of the largest course.
    pub(super) fn students(&self) -> u32 {
        (self.courses * self.seats / COURSES_PER_STUDENT).max(2 * self.seats)
    }

    pub(super) fn class(&self, course: u32, week: u32) -> Class {
        let sizes = || SIZES.into_iter().cycle().map(|fifths| fifths * self.seats / 5);
        let first: u32 = sizes().take(course as usize).sum();
        let size = sizes().nth(course as usize).unwrap_or_default();
        let enrolled = (first..first + size).map(|seat| seat % self.students());
        Class {
            course,
            week,
            kind: [Kind::Series, Kind::Single, Kind::Room][course as usize % 3],
            students: enrolled.filter(|student| !(student + week).is_multiple_of(ABSENCE)).collect(),
            pages: if (course + week).is_multiple_of(2) { self.pages } else { 0 },
            is_recorded: (course + week).is_multiple_of(self.recorded),
            is_deserted: (course / 3 + week).is_multiple_of(3),
        }
    }
}

impl Class {
    pub(super) fn teacher(&self) -> String {
        format!("teacher-{}", self.course)
    }

    /// Whether its meeting never ends. It stays in memory for over a week, since its link may be used again.
    pub(super) fn stays_live(&self) -> bool {
        self.is_deserted && self.kind == Kind::Single
    }

    /// Tells this class from all others, in texts, URLs and addresses.
    pub(super) fn label(&self) -> String {
        format!("course-{}-week-{}", self.course, self.week)
    }
}

/// The id and the name of a student.
pub(super) fn student(number: u32) -> String {
    format!("student-{number}")
}

impl fmt::Display for Class {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({:?}, {})", self.label(), self.kind, if self.is_deserted { "deserted" } else { "ended" })
    }
}
