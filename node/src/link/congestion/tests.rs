//! A QUIC connection with the settings of a media link, on a virtual clock.

use std::collections::VecDeque;
use std::net::{Ipv4Addr, SocketAddr};

use bytes::{Bytes, BytesMut};
use plenary_directory::model::NodeId;
use quinn_proto::{Connection, DatagramEvent, Endpoint};

use super::*;
use crate::link::socket;
use crate::link::testing::Cluster;
use crate::link::tls::{self, Alpn};

const TICK: Duration = Duration::from_millis(1);
const ONE_WAY: Duration = Duration::from_millis(20);
/// The longest queue at the bottleneck.
const BUFFER: Duration = Duration::from_millis(50);
const WARM_UP_TICKS: u64 = 5_000;
const MEASURED_TICKS: u64 = 5_000;

/// Offers one datagram per tick to a path that needs `spacing` for each packet, and loses the packets whose number
/// `is_lost`. Returns the percentages of the offered datagrams that arrive, and that overflow the path's queue.
fn transfer(spacing: Duration, is_lost: impl Fn(u64) -> bool) -> (u64, u64) {
    let (cluster, transport) = (Cluster::new(), socket::media_transport(0));
    let (identity, address) = (cluster.node(1), SocketAddr::from((Ipv4Addr::LOCALHOST, 1)));
    let client = socket::client(tls::client(&identity, Alpn::Media).unwrap(), &transport);
    let server = Arc::new(socket::server(tls::media_server(&cluster.node(2)).unwrap(), &transport));
    let mut endpoints = [None, Some(server)].map(|server| Endpoint::new(Arc::default(), server, false, Some([7; 32])));
    let mut now = tokio::time::Instant::now().into_std();
    let (_, sender) = endpoints[0].connect(now, client, address, &identity.server_name(NodeId::new(2))).unwrap();
    let mut connections: [Option<Connection>; 2] = [Some(sender), None];
    let mut arriving: [VecDeque<(Instant, BytesMut)>; 2] = Default::default();
    let (mut free_at, mut sent, mut arrived, mut overflowed) = (now, 0, 0, 0);
    for tick in 0..WARM_UP_TICKS + MEASURED_TICKS {
        now += TICK;
        if tick == WARM_UP_TICKS {
            (arrived, overflowed) = (0, 0);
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
                } else if free_at > now + BUFFER {
                    overflowed += 1;
                } else {
                    (free_at, sent) = (free_at.max(now) + spacing, sent + 1);
                    arriving[1].extend((!is_lost(sent)).then_some((free_at + ONE_WAY, packet)));
                }
            }
        }
    }
    (100 * arrived / MEASURED_TICKS, 100 * overflowed / MEASURED_TICKS)
}

#[test]
fn light_loss_does_not_slow_a_link_down() {
    let (arrived, _) = transfer(Duration::ZERO, |number| number % 50 == 0);
    assert!(arrived >= 97, "{arrived} %");
}

#[test]
fn heavy_loss_does() {
    let (arrived, _) = transfer(Duration::ZERO, |number| number > 50 && number % 5 == 0);
    assert!((1..40).contains(&arrived), "{arrived} %");
}

#[test]
fn a_bottleneck_is_filled_but_not_flooded() {
    let (arrived, overflowed) = transfer(2 * TICK, |_| false);
    assert!(arrived >= 45 && overflowed == 0, "{arrived} %, {overflowed} %");
}
