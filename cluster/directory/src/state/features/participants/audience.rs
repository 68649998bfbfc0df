//! Viewers: people who watch a meeting without participating. They have no participant records and don't appear in the
//! roster. Each node reports only how many it serves, so thousands of viewers cause only an occasional update.

use crate::model::{MeetingId, NodeId};
use crate::state::index::is_live;
use crate::state::invariant::ensure;
use crate::state::{Applied, EventKind, Rejection, State};

impl State {
    /// The number of viewers of a meeting on all nodes.
    #[must_use]
    pub fn audience(&self, meeting: MeetingId) -> u32 {
        let sizes = self.audience_nodes(meeting).filter_map(|node| self.audiences.get(&(node, meeting)));
        sizes.fold(0, |sum, size| sum.saturating_add(*size))
    }

    pub(crate) fn set_audience(
        &mut self,
        meeting: MeetingId,
        node: NodeId,
        node_epoch: u64,
        size: u32,
    ) -> Result<Applied, Rejection> {
        if !is_live(self.unless_ended(meeting)?) {
            return Err(Rejection::MeetingNotLive);
        }
        if !self.is_current(node, node_epoch) {
            return Err(Rejection::NodeNotCurrent);
        }
        if size > 0 {
            self.end_preparation(meeting);
        }
        self.set_audience_size(node, meeting, size);
        Ok(Applied::Done)
    }

    /// Resets the number of viewers when a meeting ends.
    pub(crate) fn clear_audience(&mut self, meeting: MeetingId) {
        for node in self.audience_nodes(meeting).collect::<Vec<_>>() {
            self.set_audience_size(node, meeting, 0);
        }
    }

    /// Resets the number of viewers on a node that has gone down, restarted or been removed.
    pub(crate) fn clear_audiences_on(&mut self, node: NodeId) {
        let (first, last) = (MeetingId::from_uuid(uuid::Uuid::nil()), MeetingId::from_uuid(uuid::Uuid::max()));
        let served: Vec<MeetingId> =
            self.audiences.range((node, first)..=(node, last)).map(|((_, meeting), _)| *meeting).collect();
        for meeting in served {
            self.set_audience_size(node, meeting, 0);
        }
    }

    fn set_audience_size(&mut self, node: NodeId, meeting: MeetingId, size: u32) {
        let before = if size == 0 {
            self.audiences.remove(&(node, meeting))
        } else {
            self.audiences.insert((node, meeting), size)
        };
        if before.unwrap_or(0) != size {
            self.index.nodes.change_audience(node, meeting, before.unwrap_or(0), size);
            self.emit(EventKind::AudienceChanged { meeting, size: self.audience(meeting) });
        }
    }

    pub(crate) fn check_audiences(&self) -> Result<(), String> {
        for ((node, meeting), size) in self.audiences.iter() {
            let live = self.meetings.get(meeting).is_some_and(|meeting| is_live(meeting));
            let served = self.nodes.get(node).is_some_and(|node| self.is_current(node.id, node.epoch));
            ensure(live && served && *size > 0, || {
                format!("{meeting} has viewers on node {node} only while it is live and the node is up")
            })?;
        }
        Ok(())
    }
}
