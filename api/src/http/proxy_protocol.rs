//! Reads the PROXY protocol, versions 1 and 2, with which a TCP load balancer passes on the address of its client.
//!
//! The header is optional, because health checks and other nodes may connect from the balancers' range of addresses,
//! and because nodes and balancers can't change their settings simultaneously.

use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::time::Duration;

use proxy_header::{Error, ParseConfig, ProxyHeader};
use tokio::io::AsyncReadExt;
use tokio::net::TcpStream;

/// The first bytes of both versions. No protocol that a node serves begins with them.
const SIGNATURES: [&[u8]; 2] = [b"PROXY ", b"\r\n\r\n\0\r\nQUIT\n"];

/// The longest header in bytes. The extensions of version 2 usually add less than 200.
const MAX_HEADER: usize = 2_048;

/// The time for the header, or for the first bytes of a connection without one.
const TIMEOUT: Duration = Duration::from_secs(20);

/// How often a partial header is read again. A socket with unread bytes is always ready, so it can't be awaited.
const RETRY_DELAY: Duration = Duration::from_millis(20);

/// Consumes the header, if there is one, and no other bytes. Returns the client, unless the balancer names none.
pub(super) async fn read_client(stream: &mut TcpStream) -> io::Result<Option<SocketAddr>> {
    tokio::time::timeout(TIMEOUT, read_header(stream)).await?
}

async fn read_header(stream: &mut TcpStream) -> io::Result<Option<SocketAddr>> {
    let mut buffer = [0; MAX_HEADER];
    loop {
        let count = stream.peek(&mut buffer).await?;
        if let Some((client, length)) = parse(&buffer[..count])? {
            stream.read_exact(&mut buffer[..length]).await?;
            return Ok(client);
        }
        tokio::time::sleep(RETRY_DELAY).await;
    }
}

/// Returns the client and the length of the header, or `None` if more bytes must arrive.
pub fn parse(bytes: &[u8]) -> io::Result<Option<(Option<SocketAddr>, usize)>> {
    let matches = |signature: &&[u8]| bytes.starts_with(signature) || signature.starts_with(bytes);
    if bytes.is_empty() || !SIGNATURES.iter().any(matches) {
        return Ok(Some((None, 0)));
    }
    match ProxyHeader::parse(bytes, ParseConfig::default()) {
        Ok((header, length)) => Ok(Some((header.proxied_address().map(|address| address.source), length))),
        Err(Error::BufferTooShort) if bytes.len() < MAX_HEADER => Ok(None),
        Err(error) => Err(io::Error::new(ErrorKind::InvalidData, error)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn version_2(rest: &[u8]) -> Vec<u8> {
        [SIGNATURES[1], rest].concat()
    }

    #[test]
    fn a_header_is_read_once_it_is_complete_and_only_to_its_end() {
        let with_extension = version_2(&[0x21, 0x11, 0, 16, 192, 0, 2, 7, 10, 0, 0, 1, 0, 9, 1, 187, 0xea, 0, 1, 0]);
        for (header, client) in [
            (&b"PROXY TCP4 192.0.2.7 10.0.0.1 9 443\r\n"[..], Some("192.0.2.7:9")),
            (b"PROXY TCP6 2001:db8::7 ::1 9 443\r\n", Some("[2001:db8::7]:9")),
            (b"PROXY UNKNOWN\r\n", None),
            (&with_extension, Some("192.0.2.7:9")),
            (&version_2(&[0x20, 0, 0, 0]), None),
        ] {
            let client = client.map(|client| client.parse().unwrap());
            assert_eq!(parse(&[header, &[22, 0xff]].concat()).unwrap(), Some((client, header.len())));
            assert!((1..header.len()).all(|length| parse(&header[..length]).unwrap().is_none()), "{header:?}");
        }
    }

    #[test]
    fn other_protocols_pass_and_invalid_headers_do_not() {
        for bytes in [&b""[..], b"POST /", b"PROPFIND /", b"\r\nGET /", &[22], &[0, 96]] {
            assert_eq!(parse(bytes).unwrap(), Some((None, 0)), "{bytes:?}");
        }
        let mut too_long = version_2(&[0x21, 0x11, 0xff, 0xff]);
        too_long.resize(MAX_HEADER, 0);
        for bytes in [&b"PROXY TCP4 nobody 10.0.0.1 9 443\r\n"[..], &version_2(&[0x31, 0, 0, 0]), &too_long] {
            assert!(parse(bytes).is_err(), "{bytes:?}");
        }
    }
}
