//! Lets the kernel sort the datagrams of one port into two sockets, so that video can't crowd speech out of a receive
//! buffer ([decision](../../../../media/adr/0017-cpu-limits.md)).
//!
//! The sockets share the port with `SO_REUSEPORT`, and a classic BPF program returns the index of each datagram's socket
//! (socket(7)). The worker treats both alike, so a datagram in the wrong one loses only its priority.

use std::io;
use std::os::fd::AsFd;

use nix::libc::{sock_filter, sock_fprog};
use nix::sys::socket::{setsockopt, sockopt};

/// The opcodes of Linux `filter.rst`: `ldb [k]`, `ld len`, `and #k`, `jeq #k`, `jgt #k` and `ret #k`.
const LOAD_BYTE: u16 = 0x30;
const LOAD_LENGTH: u16 = 0x80;
const AND: u16 = 0x54;
const IF_EQUAL: u16 = 0x15;
const IF_GREATER: u16 = 0x25;
const RETURN: u16 = 0x06;

/// The payload types that WebRTC libraries offer for Opus, and libwebrtc's for redundant audio.
const OPUS: u32 = 111;
const RED: u32 = 63;

/// Firefox's payload type for Opus. Chromium uses it for H.264, whose packets are usually longer than the second value.
const FIREFOX_OPUS: (u32, u32) = (109, 500);

/// The positions of the program's two results.
const SPEECH: u8 = 11;
const MAIN: u8 = 12;

/// Each step has an opcode, its operand, and the positions at which it continues if it is true and if it is false.
const STEPS: [(u16, u32, Option<u8>, Option<u8>); 13] = [
    // RFC 7983 §7: the first byte identifies STUN, without which clients give up the connection, and RTP.
    (LOAD_BYTE, 0, None, None),
    (IF_GREATER, 3, None, Some(SPEECH)),
    (AND, 0xc0, None, None),
    (IF_EQUAL, 0x80, None, Some(MAIN)),
    (LOAD_BYTE, 1, None, None),
    (AND, 0x7f, None, None),
    (IF_EQUAL, OPUS, Some(SPEECH), None),
    (IF_EQUAL, RED, Some(SPEECH), None),
    (IF_EQUAL, FIREFOX_OPUS.0, None, Some(MAIN)),
    (LOAD_LENGTH, 0, None, None),
    (IF_GREATER, FIREFOX_OPUS.1, Some(MAIN), None),
    (RETURN, 1, None, None),
    (RETURN, 0, None, None),
];

/// Sends audio and STUN to the second socket of this socket's port, and everything else to the first.
pub(super) fn attach(socket: &impl AsFd) -> io::Result<()> {
    let instruction = |(next, (code, k, if_true, if_false)): (u8, (u16, u32, Option<u8>, Option<u8>))| {
        let [jt, jf] = [if_true, if_false].map(|target| target.map_or(0, |target| target - next));
        sock_filter { code, jt, jf, k }
    };
    let mut program: Vec<sock_filter> = (1..).zip(STEPS).map(instruction).collect();
    let program = sock_fprog { len: u16::from(MAIN) + 1, filter: program.as_mut_ptr() };
    Ok(setsockopt(socket, sockopt::AttachReusePortCbpf, &program)?)
}
