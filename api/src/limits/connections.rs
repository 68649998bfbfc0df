//! Concurrency limits for signalling connections.

use std::sync::Arc;

use super::concurrency::{ConcurrencyLimit, Full, Permit};
use super::rate::Limits;
use crate::client_address::ClientAddress;

/// Standby connections are cheap, so their limit is this multiple of the limit for active connections.
const STANDBY_FACTOR: u32 = 4;

/// How many browser connections may be accepted just to tell them that they are refused: per address, and in total.
const REFUSED: (u32, u32) = (20, 200);

#[derive(Debug)]
pub(crate) struct ConnectionLimits {
    open: Arc<ConcurrencyLimit>,
    unjoined: Arc<ConcurrencyLimit>,
    /// Connections that have sent `prepare`. They stay for minutes, so they must not use up `unjoined`.
    preparing: Arc<ConcurrencyLimit>,
    standing_by: Arc<ConcurrencyLimit>,
    pub(crate) refused: Arc<ConcurrencyLimit>,
}

/// The permits that a connection holds.
#[derive(Debug)]
pub(crate) struct ConnectionPermits {
    /// The permit for an active connection. Standby and preparing connections don't hold it.
    open: Option<Permit>,
    /// The permit of the limit `unjoined` or `preparing`.
    unjoined: Option<Permit>,
    standing_by: Option<Permit>,
}

impl ConnectionLimits {
    pub(crate) fn new(limits: Limits) -> Self {
        Self {
            open: ConcurrencyLimit::new(limits.connections, limits.all_connections),
            unjoined: ConcurrencyLimit::new(limits.unjoined, limits.all_unjoined),
            preparing: ConcurrencyLimit::new(limits.unjoined, limits.all_unjoined),
            standing_by: ConcurrencyLimit::new(
                limits.connections.saturating_mul(STANDBY_FACTOR),
                limits.all_connections.saturating_mul(STANDBY_FACTOR),
            ),
            refused: ConcurrencyLimit::new(REFUSED.0, REFUSED.1),
        }
    }

    pub(crate) fn take(&self, address: ClientAddress) -> Result<ConnectionPermits, Full> {
        let unjoined = Some(self.unjoined.take(address.to_string())?);
        Ok(ConnectionPermits { open: Some(self.open.take(address.to_string())?), unjoined, standing_by: None })
    }
}

impl ConnectionPermits {
    /// Marks the connection as joined, once the client has proved that it may join a meeting.
    pub(crate) fn set_joined(&mut self, limits: &ConnectionLimits, address: ClientAddress) -> Result<(), Full> {
        if self.open.is_none() {
            self.open = Some(limits.open.take(address.to_string())?);
        }
        (self.unjoined, self.standing_by) = (None, None);
        Ok(())
    }

    /// Marks the connection as prepared for a join, which may never come.
    pub(crate) fn set_preparing(&mut self, limits: &ConnectionLimits, address: ClientAddress) -> Result<(), Full> {
        (self.unjoined, self.open) = (Some(limits.preparing.take(address.to_string())?), None);
        Ok(())
    }

    /// Marks the connection as a standby: the client has a session on another node, and may fail over to this one.
    pub(crate) fn set_standing_by(&mut self, limits: &ConnectionLimits, address: ClientAddress) -> Result<(), Full> {
        if self.standing_by.is_none() {
            self.standing_by = Some(limits.standing_by.take(address.to_string())?);
        }
        (self.unjoined, self.open) = (None, None);
        Ok(())
    }
}
