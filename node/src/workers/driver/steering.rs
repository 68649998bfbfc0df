//! Lets the kernel sort the datagrams of one port into three sockets, so that video can't crowd speech out of a receive
//! buffer ([decision](../../../../media/adr/0017-cpu-limits.md)), and feedback need not wake a worker
//! ([decision](../../../../media/adr/0020-batched-feedback.md)).
//!
//! The sockets share the port with `SO_REUSEPORT`, and a classic BPF program returns the index of each datagram's socket
//! (socket(7)). The worker handles all datagrams alike, so one in the wrong socket only has another priority.

use std::io;
use std::os::fd::AsFd;

use nix::libc::{sock_filter, sock_fprog};
use nix::sys::socket::{setsockopt, sockopt};

/// What a socket receives, in the order in which the sockets of a port are opened.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Traffic {
    Main,
    /// Audio and STUN.
    Speech,
    /// Transport-wide feedback.
    Feedback,
}

/// The opcodes of Linux `filter.rst`: `ldb [k]`, `ldh [k]`, `ld len`, `and #k`, `jeq #k`, `jgt #k` and `ret #k`.
const LOAD_BYTE: u16 = 0x30;
const LOAD_TWO_BYTES: u16 = 0x28;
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

/// The version bits of RTP and RTCP, in their first two bytes.
const RTP: u32 = 0x8000;

/// RTCP's format 15 and packet type 205. libwebrtc sends this message in a datagram of its own.
const TRANSPORT_FEEDBACK: u32 = 0x0fcd;

/// The positions of the program's results.
const SPEECH: u8 = 11;
const MAIN: u8 = 12;
const FEEDBACK: u8 = 13;

/// Each step has an opcode, its operand, and the positions at which it continues if it is true and if it is false.
const STEPS: [(u16, u32, Option<u8>, Option<u8>); 14] = [
    // RFC 7983 §7: the first byte identifies STUN, without which clients give up the connection.
    (LOAD_BYTE, 0, None, None),
    (IF_GREATER, 3, None, Some(SPEECH)),
    (LOAD_TWO_BYTES, 0, None, None),
    // Without the padding bit.
    (AND, 0xdfff, None, None),
    (IF_EQUAL, RTP | TRANSPORT_FEEDBACK, Some(FEEDBACK), None),
    // The version and the payload type.
    (AND, 0xc07f, None, None),
    (IF_EQUAL, RTP | OPUS, Some(SPEECH), None),
    (IF_EQUAL, RTP | RED, Some(SPEECH), None),
    (IF_EQUAL, RTP | FIREFOX_OPUS.0, None, Some(MAIN)),
    (LOAD_LENGTH, 0, None, None),
    (IF_GREATER, FIREFOX_OPUS.1, Some(MAIN), None),
    (RETURN, Traffic::Speech as u32, None, None),
    (RETURN, Traffic::Main as u32, None, None),
    (RETURN, Traffic::Feedback as u32, None, None),
];

/// Sends each kind of [`Traffic`] to its socket on this socket's port.
pub(super) fn attach(socket: &impl AsFd) -> io::Result<()> {
    let instruction = |(next, (code, k, if_true, if_false)): (u8, (u16, u32, Option<u8>, Option<u8>))| {
        let [jt, jf] = [if_true, if_false].map(|target| target.map_or(0, |target| target - next));
        sock_filter { code, jt, jf, k }
    };
    let mut program: Vec<sock_filter> = (1..).zip(STEPS).map(instruction).collect();
    let program = sock_fprog { len: u16::from(FEEDBACK) + 1, filter: program.as_mut_ptr() };
    Ok(setsockopt(socket, sockopt::AttachReusePortCbpf, &program)?)
}
