//! Privacy: erasure of personal data, and retention.

pub(crate) mod deliveries;
pub(crate) mod erasure;
mod occurrences;
mod redaction;
mod retention;

#[cfg(test)]
pub(crate) mod tests;
