//! Privacy: erasure of personal data, retention, and legal holds on recordings.

pub(crate) mod erasure;
pub(crate) mod holds;
mod occurrences;
mod redaction;
mod retention;

#[cfg(test)]
pub(crate) mod tests;
