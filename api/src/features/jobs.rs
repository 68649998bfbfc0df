//! The queues of background jobs, for administrators. Nodes do the jobs.

pub(crate) mod routes;
mod view;

use plenary_directory::state::Queue;

/// Whose fault it is that an attempt at a job has failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    /// Such as a full disk. The job returns to its queue, and the node is barred for a while.
    Node,
    /// Such as a bucket that does not respond. The job returns to its queue.
    Service,
    /// Another attempt would fail too, so the job is given up.
    Input,
}

impl Fault {
    /// Counts a failed attempt in the metrics.
    pub fn count(self, queue: Queue) {
        let fault = match self {
            Self::Node => "node",
            Self::Service => "service",
            Self::Input => "input",
        };
        metrics::counter!("plenary_job_failures_total", "fault" => fault, "queue" => queue.name()).increment(1);
    }
}
