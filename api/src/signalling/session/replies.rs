//! The replies to requests. They are sent in request order, except that media replies must not wait for the cluster,
//! whose decisions can take a long time without a quorum.

use plenary_protocol::{Reply, ReplyFrame, ServerFrame, VERSION};

use super::{Output, Session};

#[derive(Debug)]
pub(super) struct PendingReply {
    pub(super) id: u64,
    pub(super) awaits: Awaits,
    pub(super) reply: Option<Reply>,
}

/// The source of a pending reply.
#[derive(Debug, PartialEq, Eq, Clone, Copy)]
pub(super) enum Awaits {
    Nothing,
    Admission,
    /// The decision about `stand_by` or `prepare`.
    StandBy,
    /// The media session.
    Answer,
    /// The cluster's decision about the tracks of a client.
    Publication,
    /// Like `Publication`, for a client that expects all replies in request order.
    PublicationInOrder,
    /// Another decision of the cluster.
    Directory,
    Rest,
    /// A local decision of this node.
    Node,
}

impl Awaits {
    /// Whether the cluster decides about the request.
    const fn is_decision(self) -> bool {
        matches!(self, Self::Publication | Self::PublicationInOrder | Self::Directory)
    }

    /// Whether the reply to a later request must wait until this reply has been sent.
    const fn holds_back(self, later: Self) -> bool {
        match self {
            Self::Directory | Self::Rest => matches!(later, Self::Directory | Self::Rest),
            Self::Publication | Self::Nothing => !matches!(later, Self::Answer | Self::Node),
            Self::Node => false,
            Self::Admission | Self::StandBy | Self::Answer | Self::PublicationInOrder => true,
        }
    }
}

impl Session {
    pub(super) fn expect_reply(&mut self, id: u64, awaits: Awaits) {
        self.pending_replies.push_back(PendingReply { id, awaits, reply: None });
    }

    pub(super) fn reply_now(&mut self, id: u64, reply: Reply) {
        self.pending_replies.push_back(PendingReply { id, awaits: Awaits::Nothing, reply: Some(reply) });
        self.send_replies();
    }

    pub(super) fn resolve(&mut self, awaits: Awaits, reply: Reply) {
        self.resolve_first(|pending| pending.awaits == awaits, reply);
    }

    pub(super) fn resolve_id(&mut self, id: u64, awaits: Awaits, reply: Reply) {
        self.resolve_first(|pending| pending.id == id && pending.awaits == awaits, reply);
    }

    /// Sets the reply to the oldest request that awaits a decision of the cluster.
    pub(super) fn resolve_decision(&mut self, reply: Reply) {
        self.resolve_first(|pending| pending.awaits.is_decision(), reply);
    }

    fn resolve_first(&mut self, is_wanted: impl Fn(&PendingReply) -> bool, reply: Reply) {
        let mut open = self.pending_replies.iter_mut().filter(|pending| pending.reply.is_none());
        if let Some(pending) = open.find(|pending| is_wanted(pending)) {
            pending.reply = Some(reply);
        }
        self.send_replies();
    }

    pub(super) fn send_replies(&mut self) {
        let Self { pending_replies, outputs, .. } = self;
        // The sources of the earlier replies that are still pending.
        let mut earlier: Vec<Awaits> = Vec::new();
        pending_replies.retain_mut(|PendingReply { id, awaits, reply }| {
            let is_due = !earlier.iter().any(|one| one.holds_back(*awaits));
            if let Some(reply) = reply.take_if(|_| is_due) {
                outputs.push_back(Output::Send(ServerFrame::Reply(ReplyFrame { v: VERSION, re: *id, reply })));
                return false;
            }
            if !earlier.contains(awaits) {
                earlier.push(*awaits);
            }
            true
        });
        self.begin_rest();
    }
}
