//! The binary layouts of this feature's records.

use crate::format::{enum_layout, struct_layout};
use crate::model::{AuditCategory, AuditEntry, AuditWriter, Author, IdempotencyKey};

struct_layout!(IdempotencyKey { name, content });
struct_layout!(Author { tenant, user, subject, sealed, request } since 3 { network } since 4 { key });
enum_layout!(AuditWriter { 0 since 3: User, 1 since 3: Guest(network) });
enum_layout!(AuditCategory { 0: Own, 1: Meetings, 2: Administration });
struct_layout!(AuditEntry {
    sequence,
    previous,
    at,
    revision,
    tenant,
    action,
    meeting,
    participants,
    about,
    subject,
    sealed,
} since 2 { category } since 3 { follows, writer });
