//! The range of RTP ports. A port is open only during its call.

use std::net::{IpAddr, UdpSocket};
use std::ops::RangeInclusive;

pub(crate) struct RtpPorts {
    ip: IpAddr,
    /// RFC 3550 §11: RTP has the even ports.
    ports: Vec<u16>,
    next: usize,
}

impl RtpPorts {
    pub(crate) fn new(ip: IpAddr, range: RangeInclusive<u16>) -> Self {
        Self { ip, ports: range.filter(|port| port.is_multiple_of(2)).collect(), next: 0 }
    }

    /// Opens the ports in turn, so that a call doesn't get the late packets of the previous one.
    pub(crate) fn open(&mut self) -> Option<(UdpSocket, u16)> {
        (0..self.ports.len()).find_map(|_| {
            let port = self.ports[self.next];
            self.next = (self.next + 1) % self.ports.len();
            let socket = UdpSocket::bind((self.ip, port)).ok()?;
            socket.set_nonblocking(true).ok().map(|()| (socket, port))
        })
    }

    pub(super) const fn count(&self) -> usize {
        self.ports.len()
    }
}
