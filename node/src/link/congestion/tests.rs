//! A QUIC connection with the settings of a media link, on a virtual clock.

use std::collections::VecDeque;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use plenary_directory::model::NodeId;
use quinn_proto::{Connection, DatagramEvent, Endpoint};

use super::*;
use crate::link::socket;
use crate::link::testing::Cluster;
use crate::link::tls::{self, Alpn};

const TICK: Duration = Duration::from_millis(1);
const ONE_WAY: Duration = Duration::from_millis(20);
const WARM_UP_TICKS: u64 = 1_000;
const MEASURED_TICKS: u64 = 2_000;

/// Offers one datagram per tick to a path that loses the packets whose number `is_lost`. Returns the percentage that
/// arrives.
fn transfer(is_lost: impl Fn(u64) -> bool) -> u64 {
    let (cluster, transport) = (Cluster::new(), socket::media_transport(0));
    let (identity, address) = (cluster.node(1), SocketAddr::from((Ipv4Addr::LOCALHOST, 1)));
    let client = socket::client(tls::client(&identity, Alpn::Media).unwrap(), &transport);
    let server = Arc::new(socket::server(tls::media_server(&cluster.node(2)).unwrap(), &transport));
    let mut endpoints = [None, Some(server)].map(|server| Endpoint::new(Arc::default(), server, false, Some([7; 32])));
    let mut now = tokio::time::Instant::now().into_std();
    let (_, sender) = endpoints[0].connect(now, client, address, &identity.server_name(NodeId::new(2))).unwrap();
    let mut connections: [Option<Connection>; 2] = [Some(sender), None];
    let mut arriving: [VecDeque<(Instant, BytesMut)>; 2] = Default::default();
    let (mut sent, mut arrived) = (0, 0);
    for tick in 0..WARM_UP_TICKS + MEASURED_TICKS {
        now += TICK;
        if tick == WARM_UP_TICKS {
            arrived = 0;
        }
        for (side, (endpoint, connection)) in endpoints.iter_mut().zip(&mut connections).enumerate() {
            while let Some((_, packet)) = arriving[side].pop_front_if(|(at, _)| *at <= now) {
                match endpoint.handle(now, address, None, None, packet, &mut Vec::new()) {
                    Some(DatagramEvent::NewConnection(incoming)) => {
                        *connection = Some(endpoint.accept(incoming, now, &mut Vec::new(), None).unwrap().1);
                    }
                    Some(DatagramEvent::ConnectionEvent(_, event)) => connection.as_mut().unwrap().handle_event(event),
                    Some(DatagramEvent::Response(_)) | None => {}
                }
            }
            let Some(connection) = connection else { continue };
            connection.handle_timeout(now);
            arrived += std::iter::from_fn(|| connection.datagrams().recv()).count() as u64;
            if side == 0 && !connection.is_handshaking() {
                connection.datagrams().send(Bytes::from_static(&[5; 1_000]), true).unwrap();
            }
            let mut buffer = Vec::new();
            while connection.poll_transmit(now, 1, &mut buffer).is_some() {
                let packet = BytesMut::from(std::mem::take(&mut buffer).as_slice());
                if side == 1 {
                    arriving[0].push_back((now + ONE_WAY, packet));
                } else {
                    sent += 1;
                    arriving[1].extend((!is_lost(sent)).then_some((now + ONE_WAY, packet)));
                }
            }
        }
    }
    100 * arrived / MEASURED_TICKS
}

#[test]
fn loss_holds_no_datagram_back() {
    let arrived = transfer(|number| number > 50 && number % 5 == 0);
    assert!(arrived >= 79, "{arrived} %");
}
