//! One scrape of a node's metrics.

use anyhow::Result;
use plenary_tests::Rest;

pub(super) struct Metrics(String);

impl Metrics {
    pub(super) async fn of(node: &Rest) -> Result<Self> {
        node.text("/metrics").await.map(Self)
    }

    /// The value of an integer metric without labels.
    pub(super) fn value(&self, name: &str) -> u64 {
        let value = |line: &str| line.strip_prefix(name)?.strip_prefix(' ')?.parse().ok();
        self.0.lines().find_map(value).unwrap_or(0)
    }

    /// The number of jobs with a status in each queue. Only the leader knows them.
    pub(super) fn jobs(&self, status: &str) -> impl Iterator<Item = (&str, u64)> {
        self.0.lines().filter_map(move |line| {
            let (labels, count) = line.strip_prefix("plenary_jobs{")?.split_once("} ")?;
            let queue = labels.split_once("queue=\"")?.1.split('"').next()?;
            labels.contains(status).then_some((queue, count.parse::<u64>().ok()?))
        })
    }

    /// The number of jobs with a status in all queues.
    pub(super) fn all_jobs(&self, status: &str) -> u64 {
        self.jobs(status).map(|(_, count)| count).sum()
    }
}
