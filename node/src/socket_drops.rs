//! Reads how many datagrams the kernel has dropped because a socket's receive buffer was full, and how full it is.

use std::os::fd::AsFd;

use nix::libc;
use nix::sys::socket::{getsockopt, sockopt};

/// The values of `SO_MEMINFO` (Linux `sock_diag.h`). The first is the use of the receive buffer, and the last counts the drops.
type Values = [u32; 9];

#[derive(Clone, Copy)]
struct MemoryInfo;

nix::getsockopt_impl!(MemoryInfo, libc::SOL_SOCKET, libc::SO_MEMINFO, Values, sockopt::GetStruct<Values>);

/// The total since the socket was opened; 0 if the kernel doesn't tell. Unlike `SO_RXQ_OVFL`, this costs nothing per packet.
pub(crate) fn count(socket: &impl AsFd) -> u64 {
    getsockopt(socket, MemoryInfo).map_or(0, |[.., drops]| drops.into())
}

/// The bytes that wait in the receive buffer, with the kernel's overhead.
pub(crate) fn unread_bytes(socket: &impl AsFd) -> u64 {
    getsockopt(socket, MemoryInfo).map_or(0, |[unread, ..]| unread.into())
}
