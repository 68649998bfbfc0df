//! The running telephone calls, stored so that another node can take one over. Their content is sealed by the nodes.
//!
//! A call belongs to no meeting, because a caller in the menu has none. In a meeting, a caller is a guest whose device
//! [is a telephone](crate::model::Device::is_telephone), and [`State::check_callers`] decides whether they get in.

pub(crate) mod rejection;

#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::Duration;

use self::rejection::TelephoneRejection;
use crate::format::{enum_layout, struct_layout};
use crate::model::{Author, MeetingId, NodeId, Timestamp};
use crate::state::due::DUE_MAX;
use crate::state::{Applied, Command, FeatureCommand, Hooks, Properties, Rejection, State};

plenary_model::uuid_id!(CallId, CallIdKind, "call");

/// The maximum size of [`TelephoneCall::sealed`].
pub const SEALED_CALL_BYTES_MAX: usize = 8 * 1024;

/// The maximum number of running calls in a cluster.
pub const CALLS_MAX: usize = if cfg!(test) { 4 } else { 20_000 };

/// The leader ends a call after this long, in case no node serves calls any more.
const LIFETIME: Duration = Duration::from_hours(25);

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TelephoneCall {
    pub id: CallId,
    /// The node that serves the call.
    pub node: NodeId,
    pub node_epoch: u64,
    /// The number of takeovers. Commands name it, so that a node that has lost the call can't change it.
    pub generation: u32,
    pub started_at: Timestamp,
    /// What a node needs to continue the call.
    pub sealed: Vec<u8>,
}

/// A command about a running call. Each but `Start` is rejected unless `generation` is the call's.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CallCommand {
    /// Adds a call of generation 0. Has no effect if this node has added it already, and still serves it.
    Start {
        call: CallId,
        node: NodeId,
        node_epoch: u64,
        sealed: Vec<u8>,
    },
    Update {
        call: CallId,
        generation: u32,
        sealed: Vec<u8>,
    },
    /// Gives the call to a node, in its next generation.
    TakeOver {
        call: CallId,
        generation: u32,
        node: NodeId,
        node_epoch: u64,
    },
    /// Has no effect if there is no such call.
    End {
        call: CallId,
        generation: u32,
    },
}

struct_layout!(TelephoneCall { id, node, node_epoch, generation, started_at, sealed });
enum_layout!(CallCommand {
    0 since 6: Start { call, node, node_epoch, sealed },
    1 since 6: Update { call, generation, sealed },
    2 since 6: TakeOver { call, generation, node, node_epoch },
    3 since 6: End { call, generation },
});

impl TelephoneCall {
    pub(crate) const fn end(&self) -> Command {
        Command::TelephoneCall(CallCommand::End { call: self.id, generation: self.generation })
    }
}

impl FeatureCommand for CallCommand {
    fn meeting(&self) -> Option<MeetingId> {
        None
    }

    fn properties(&self) -> Properties<'_> {
        match self {
            Self::Start { .. } => Properties::default(),
            // A running call goes on when a disk is full.
            Self::Update { .. } | Self::TakeOver { .. } | Self::End { .. } => Properties::default().frees_space(),
        }
    }

    fn execute(&self, state: &mut State, _: Option<&Author>) -> Result<Applied, Rejection> {
        match *self {
            Self::Start { call, node, node_epoch, ref sealed } => state.start_call(call, node, node_epoch, sealed)?,
            Self::Update { call, generation, ref sealed } => {
                let call = TelephoneCall { sealed: checked(sealed)?, ..*state.call_in(call, generation)? };
                state.put_call(call);
            }
            Self::TakeOver { call, generation, node, node_epoch } => {
                let call = state.call_in(call, generation)?.clone();
                if !state.is_current(node, node_epoch) {
                    return Err(Rejection::NodeNotCurrent);
                }
                state.put_call(TelephoneCall { node, node_epoch, generation: generation.wrapping_add(1), ..call });
            }
            Self::End { call, generation } if state.telephone_calls.contains_key(&call) => {
                let started_at = state.call_in(call, generation)?.started_at;
                state.telephone_calls.remove(&call);
                state.telephone_call_starts.remove(&(started_at, call));
            }
            Self::End { .. } => {}
        }
        Ok(Applied::Done)
    }
}

pub(crate) const HOOKS: Hooks = Hooks { due: expired_calls, ..Hooks::NONE };

fn expired_calls(state: &State, now: Timestamp) -> Vec<Command> {
    let starts = state.telephone_call_starts.keys();
    let expired = starts.take_while(|(at, _)| at.after(LIFETIME) <= now && state.trusts_time(now)).take(DUE_MAX);
    expired.filter_map(|(_, id)| state.telephone_call(*id)).map(TelephoneCall::end).collect()
}

fn checked(sealed: &[u8]) -> Result<Vec<u8>, Rejection> {
    if sealed.len() > SEALED_CALL_BYTES_MAX { Err(Rejection::TooLarge) } else { Ok(sealed.to_vec()) }
}

impl State {
    /// All running calls, by id.
    pub fn telephone_calls(&self) -> impl Iterator<Item = &TelephoneCall> {
        self.telephone_calls.values().map(|call| &**call)
    }

    #[must_use]
    pub fn telephone_call(&self, id: CallId) -> Option<&TelephoneCall> {
        self.telephone_calls.get(&id).map(|call| &**call)
    }

    /// The calls that have changed since an older state, each with its old and its new record.
    pub fn telephone_calls_changed_since<'s>(
        &'s self,
        old: &'s Self,
    ) -> impl Iterator<Item = (&'s CallId, Option<&'s TelephoneCall>, Option<&'s TelephoneCall>)> {
        let changes = self.telephone_calls.changes(&old.telephone_calls);
        changes.map(|(id, before, after)| (id, before.map(|call| &**call), after.map(|call| &**call)))
    }

    fn start_call(&mut self, id: CallId, node: NodeId, node_epoch: u64, sealed: &[u8]) -> Result<(), Rejection> {
        if let Some(call) = self.telephone_call(id) {
            let is_same = (call.node, call.node_epoch, call.generation) == (node, node_epoch, 0);
            return if is_same { Ok(()) } else { Err(Rejection::AlreadyExists) };
        }
        if !self.is_current(node, node_epoch) {
            return Err(Rejection::NodeNotCurrent);
        }
        if self.telephone_calls.len() >= CALLS_MAX {
            return Err(TelephoneRejection::TooManyCalls.into());
        }
        let (started_at, sealed) = (self.now, checked(sealed)?);
        self.put_call(TelephoneCall { id, node, node_epoch, generation: 0, started_at, sealed });
        self.telephone_call_starts.insert((started_at, id), ());
        Ok(())
    }

    fn call_in(&self, id: CallId, generation: u32) -> Result<&TelephoneCall, TelephoneRejection> {
        let call = self.telephone_call(id).ok_or(TelephoneRejection::CallNotFound)?;
        if call.generation == generation { Ok(call) } else { Err(TelephoneRejection::WrongGeneration) }
    }

    fn put_call(&mut self, call: TelephoneCall) {
        self.telephone_calls.insert(call.id, Arc::new(call));
    }

    /// Clamps the starts of calls to `to`.
    pub(crate) fn correct_telephone_calls(&mut self, to: Timestamp) {
        for call in self.telephone_calls().filter(|call| call.started_at > to).cloned().collect::<Vec<_>>() {
            self.telephone_call_starts.remove(&(call.started_at, call.id));
            self.telephone_call_starts.insert((to, call.id), ());
            self.put_call(TelephoneCall { started_at: to, ..call });
        }
    }
}
