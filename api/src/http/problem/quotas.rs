//! The errors for used-up quotas and for memory pressure. Each names the limit and who can raise it.

use plenary_directory::state::{MemoryPressure, Quota};
use plenary_protocol::ErrorCode;

use super::{Code, Problem, shown_size};

pub(super) fn quota_reached(quota: Quota, limit: u64) -> Problem {
    let size = shown_size(limit);
    let (cause, deleted) = match quota {
        Quota::MeetingBytes => (format!("this meeting has used its quota of {size}"), "some of its content"),
        Quota::UserBytes => (format!("the meeting's creator has used their quota of {size}"), "some of their meetings"),
        Quota::UserMeetings => (format!("one person can have at most {limit} meetings"), "some of your meetings"),
        Quota::TenantBytes => (format!("the organisation has used its quota of {size}"), "old meetings"),
        Quota::TenantMeetings => (format!("the organisation can have at most {limit} meetings"), "old meetings"),
        Quota::ClusterBytes => (format!("the server has used its quota of {size}"), "old meetings"),
        Quota::ClusterMeetings => (format!("the server can have at most {limit} meetings"), "old meetings"),
    };
    let message = format!("{cause}: delete {deleted}, or ask the server's operator to raise `{}`", quota.key());
    Problem::new(Code::QuotaReached, message).in_signalling(ErrorCode::QuotaReached)
}

pub(super) fn memory_low(level: MemoryPressure) -> Problem {
    let message = match level {
        MemoryPressure::Normal | MemoryPressure::High => {
            "the server is low on memory, and the meeting's creator is among those who use the most: end or delete \
             some of their meetings, or ask the server's operator to add memory"
        }
        MemoryPressure::Critical => {
            "the server is nearly out of memory and stores no new content: try again later, or ask the server's \
             operator to add memory"
        }
    };
    Problem::new(Code::MemoryLow, message).in_signalling(ErrorCode::MemoryLow)
}

pub(super) fn too_many_guests(limit: u32) -> Problem {
    let message = format!(
        "{limit} guests have joined and left this meeting from your network address: sign in, or ask a host to invite \
         you by email"
    );
    Problem::new(Code::QuotaReached, message).in_signalling(ErrorCode::QuotaReached)
}

pub(super) fn list_full() -> Problem {
    let message = "this meeting's list of messages, questions or captions is full: continue in a new meeting";
    Problem::new(Code::QuotaReached, message).in_signalling(ErrorCode::QuotaReached)
}

pub(super) fn share_of_list_used() -> Problem {
    let message = "this meeting's list of messages, questions or captions is nearly full, and the rest is kept for those \
                   who have written less than you: delete some of yours, or continue in a new meeting";
    Problem::new(Code::QuotaReached, message).in_signalling(ErrorCode::QuotaReached)
}
