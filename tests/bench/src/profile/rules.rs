//! Maps functions to stages. The order only matters if two patterns match the same symbol.
//!
//! Rules name the functions where a stage begins, so that a few rules cover all their callees. They are valid for str0m
//! 0.25, quinn-udp 0.6 and Linux 6; functions that are renamed there appear as `unattributed` here.

use super::stages::{Rule, Stage};

/// Threads whose work does not belong to any packet: they allocate, wait and send for the directory, signalling and the
/// disk.
pub(super) const CONTROL_THREADS: [&str; 7] =
    ["tokio-rt-worker", "sled-io-*", "raft-fsync", "log flusher", "log", "chunked_wal_*", "rows"];

/// Frames of str0m, and of the crates for ICE and DTLS that only str0m uses.
pub(super) const STR0M: [&str; 9] = [
    "str0m*",
    "<str0m*",
    "<* as str0m*",
    "is::*",
    "<is::*",
    "dimpl::*",
    "<dimpl::*",
    "*drop_in_place<str0m*",
    "<dyn str0m*",
];

/// Frames of cryptography: the cipher traits of str0m's provider and AWS-LC below them.
pub(super) const CRYPTO: [&str; 5] =
    ["<str0m_aws_lc_rs::*", "str0m_aws_lc_rs::*", "aws_lc_*", "aead_aes_*", "*aesni_*"];

const fn rule(pattern: &'static str, stage: Stage, why: &'static str) -> Rule {
    Rule { pattern, stage, why }
}

/// The rules.
pub(super) const RULES: &[Rule] = &[
    // Memory management, regardless of the caller.
    rule("mi_*", Stage::Memory, "the interface of mimalloc"),
    rule("_mi_*", Stage::Memory, "the implementation of mimalloc"),
    rule("asm_exc_page_fault", Stage::Memory, "memory touched for the first time"),
    // The kernel, and the functions of libc that call it.
    rule("__x64_sys_recvm*", Stage::Receive, "copies datagrams out of the socket"),
    rule("__recvmmsg", Stage::Receive, "the libc function for that call"),
    rule(
        "net_rx_action",
        Stage::Loopback,
        "delivery to the other socket, which on loopback runs in the sender's thread",
    ),
    rule("do_softirq", Stage::Loopback, "the kernel delivers packets of the loopback device"),
    rule("__local_bh_enable_ip", Stage::Loopback, "the function in which it does so"),
    rule("__x64_sys_sendm*", Stage::KernelSend, "UDP, IP, routing, buffers: everything before the network device"),
    rule("__sys_sendmsg", Stage::KernelSend, "the same, when the entry is inlined"),
    rule("__libc_sendmsg", Stage::KernelSend, "the libc function for that call"),
    rule("__x64_sys_*poll*", Stage::Wait, "waiting and waking up"),
    rule("*nanosleep*", Stage::Wait, "pauses in which inputs accumulate"),
    rule("do_sys_poll", Stage::Wait, "waiting, when the entry is inlined"),
    rule("ppoll", Stage::Wait, "the libc function for that call"),
    rule("asm_sysvec_*", Stage::Wait, "an unrelated interrupt"),
    rule("asm_common_interrupt", Stage::Wait, "an interrupt of a device"),
    rule("irqentry_exit*", Stage::Wait, "the return from an interrupt"),
    rule("exit_to_user_mode_loop", Stage::Wait, "a switch to another thread"),
    // Sockets in user mode.
    rule("*BoundSocket::receive", Stage::Receive, "splits the buffers that GRO merged into datagrams"),
    rule("quinn_udp::*recv*", Stage::Receive, "prepares recvmmsg and reads its control messages"),
    rule("*BoundSocket::send*", Stage::Send, "hands trains to the kernel"),
    rule("quinn_udp::*", Stage::Send, "prepares sendmsg"),
    // Receiving.
    rule("plenary_media::sfu::demux::*", Stage::Demux, "finds a session by address or ufrag"),
    rule("*Sfu>::target", Stage::Demux, "chooses a session for a datagram"),
    rule("*Sfu::target", Stage::Demux, "the same in a build that names it so"),
    rule("*Session::accepts", Stage::Demux, "asks an Rtc whether a STUN check is its own"),
    rule("str0m::Rtc::accepts", Stage::Demux, "checks the STUN credentials"),
    rule("*SrtpContext::unprotect_rtp", Stage::Decrypt, "RFC 7714 and RFC 3711, authentication included"),
    rule("*Session::handle_rtp*", Stage::Ingress, "header, extensions, stream and receive register"),
    rule("*StreamRx::handle_rtp*", Stage::Ingress, "the same for one stream"),
    rule("plenary_media::session::ingress::*", Stage::Ingress, "converts an RTP packet into that of a track"),
    rule("*Receiver::poll_rtcp", Stage::Feedback, "reports and feedback for publishers"),
    rule("plenary_media::session::receiver::*", Stage::Ingress, "header, extensions, stream and missing packets"),
    rule("*::open_rtp", Stage::Decrypt, "SRTP in Plenary's implementation"),
    // RTCP, including its cryptography: `protect_rtcp` needs its own rule, since the innermost matching frame wins.
    rule("*SrtpContext::protect_rtcp", Stage::Feedback, "encrypts RTCP"),
    rule("*SrtpContext::unprotect_rtcp", Stage::Feedback, "decrypts RTCP"),
    rule("*Session::handle_rtcp*", Stage::Feedback, "reads reports, NACK, TWCC"),
    rule("*Session::poll_feedback", Stage::Feedback, "writes RTCP"),
    rule("*Session::create_twcc_feedback", Stage::Feedback, "writes TWCC reports"),
    rule("*TwccSendRegister::*", Stage::Feedback, "sent packets, for received reports"),
    rule("*TwccRecvRegister::*", Stage::Feedback, "received packets, for reports to send"),
    rule("*::create_sr*", Stage::Feedback, "sender reports"),
    rule("*::create_rr*", Stage::Feedback, "receiver reports"),
    rule("*::rtcp::*", Stage::Feedback, "parsing and writing of RTCP"),
    rule("*Egress::handle_rtcp*", Stage::Feedback, "processes the RTCP of clients about slots"),
    rule("*Egress::report", Stage::Feedback, "sender reports of slots"),
    rule("*Sealer::seal_rtcp", Stage::Feedback, "encrypts RTCP"),
    rule("*Opener::*", Stage::Feedback, "decrypts RTCP"),
    // Forwarding.
    rule("plenary_media::forwarder::*", Stage::Rewrite, "sequence number, timestamp, timeline, change of source"),
    rule("plenary_media::session::slot::*", Stage::Rewrite, "the RTP header of a slot's packet"),
    rule("plenary_media::shard::forward::*", Stage::Forward, "iterates over the subscribers of a track"),
    rule("plenary_media::session::Session::deliver", Stage::Forward, "finds the slot and its stream"),
    rule("plenary_media::relay::*", Stage::Forward, "ring buffers and frames for other shards"),
    rule("plenary_media::shard::effects::*", Stage::Drive, "collects outputs and counters"),
    rule("plenary_media::shard::*", Stage::Forward, "the rest of a shard, which runs for every packet"),
    // Sending.
    rule("*SrtpContext::protect_rtp", Stage::Encrypt, "RFC 7714 and RFC 3711"),
    rule("*Sealer::seal_rtp", Stage::Encrypt, "the same in Plenary's implementation"),
    rule("*LessSafeKey::seal*", Stage::Encrypt, "AES-GCM, when its caller is inlined"),
    rule("plenary_media::session::egress::*", Stage::Queue, "writes a packet into its batch, and stores it for RTX"),
    rule("*Pacer>::*", Stage::Timers, "the pacer, even if it is disabled"),
    rule("*StreamTx::queue_state", Stage::Timers, "collects the state of each stream's queue for the pacer"),
    rule("*SendQueue::snapshot", Stage::Timers, "a part of that"),
    rule("*Session::update_queue_state", Stage::Timers, "the same, for all streams"),
    rule("*StreamTx::write_rtp", Stage::Queue, "queues a packet"),
    rule("*StreamTx::poll_packet*", Stage::Queue, "takes it from the queue, stores it for RTX, writes its header"),
    rule("*Session::poll_packet", Stage::Queue, "finds the stream to poll"),
    rule("*RtxCache::*", Stage::Queue, "stores packets for RTX (RFC 4588)"),
    // Timers and connections.
    rule("is::*", Stage::Ice, "the ICE agent"),
    rule("<is::*", Stage::Ice, "the ICE agent"),
    rule("dimpl::*", Stage::Ice, "DTLS"),
    rule("<dimpl::*", Stage::Ice, "DTLS"),
    rule("str0m::dtls::*", Stage::Ice, "str0m's use of DTLS"),
    rule("str0m::ice*", Stage::Ice, "str0m's use of ICE"),
    rule("str0m::sctp::*", Stage::Ice, "SCTP, which has timeouts even without a data channel"),
    rule("str0m::channel::*", Stage::Ice, "data channels, likewise"),
    rule("*::bwe::*", Stage::Timers, "bandwidth estimation"),
    rule("plenary_media::bandwidth::*", Stage::Timers, "the same in Plenary's implementation"),
    rule("str0m::*handle_timeout*", Stage::Timers, "everything that a timeout triggers"),
    rule("str0m::*poll_*timeout", Stage::Timers, "computes the next timeout"),
    rule("str0m::*do_payload", Stage::Timers, "looks for frames to packetise, which don't exist in RTP mode"),
    rule("plenary_media::sfu::timers::*", Stage::Timers, "Plenary's queue of deadlines"),
    // Catch-all rules for the three nested loops that handle a packet, innermost first.
    rule("str0m::Rtc::*", Stage::Poll, "polls its components"),
    rule("str0m::*poll_event*", Stage::Poll, "polls every stream for events"),
    rule("str0m::session::*", Stage::Poll, "polls its components"),
    rule("plenary_media::session::*::drain", Stage::Drive, "reads the output of an Rtc until its next timeout"),
    rule("*plenary_media::*", Stage::Drive, "effects, events, output, statistics"),
    rule("*plenary::workers::driver::*", Stage::Drive, "the worker's loop"),
    rule("*::media::plain::*", Stage::Drive, "the loop of the plain SFU, with demultiplexing and forwarding"),
    // The main thread, and control plane code that runs on a media worker.
    rule("*tokio::*", Stage::Control, "the runtime"),
    rule("*plenary_api::*", Stage::Control, "signalling and REST"),
    rule("*plenary_cluster::*", Stage::Control, "the directory"),
    rule("*plenary_directory::*", Stage::Control, "the directory"),
    rule("*plenary_model::*", Stage::Control, "ids and records"),
    rule("*plenary::*", Stage::Control, "the other parts of the node"),
];
