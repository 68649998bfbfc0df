use std::net::UdpSocket;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use tempfile::TempDir;

use super::*;
use crate::testing::start;

/// The certificate requests of `dimpl`: `ecdsa_sign`, some hash and signature algorithm pairs, no authorities.
const OF_DIMPL: [&[u8]; 2] = [&[1, 64, 0, 2, 4, 3, 0, 0], &[1, 64, 0, 4, 4, 3, 5, 3, 0, 0]];
/// Our request (RFC 5246 §7.4.4): adds `rsa_sign`, and allows SHA-256, SHA-384 and SHA-512 for both key types.
const OURS: &[u8] = &[2, 64, 1, 0, 12, 4, 3, 5, 3, 6, 3, 4, 1, 5, 1, 6, 1, 0, 0];

/// A fragment of a handshake message.
fn fragment(kind: u8, body: &[u8], part: std::ops::Range<usize>) -> Vec<u8> {
    let u24 = |length: usize| u32::try_from(length).unwrap().to_be_bytes()[1..].to_vec();
    let number = vec![0, 4];
    [vec![kind], u24(body.len()), number, u24(part.start), u24(part.len()), body[part].to_vec()].concat()
}

fn message(kind: u8, body: &[u8]) -> Vec<u8> {
    fragment(kind, body, 0..body.len())
}

/// A record with handshake messages.
fn record(epoch: u8, content: &[u8]) -> Vec<u8> {
    let length = u16::try_from(content.len()).unwrap().to_be_bytes();
    [&[22, 254, 253, 0, epoch, 0, 0, 0, 0, 0, 7], length.as_slice(), content].concat()
}

#[test]
fn the_certificate_request_is_replaced_anywhere_in_a_datagram() {
    let (before, after) = (message(12, &[13; 40]), message(14, &[]));
    for of_dimpl in OF_DIMPL {
        let datagram = |request: &[u8]| {
            let request = message(13, request);
            [record(0, &before), record(0, &request), record(0, &[&*before, &request, &after].concat())].concat()
        };
        assert_eq!(request::replace_in_datagram(&datagram(of_dimpl)), datagram(OURS));
    }
}

#[test]
fn a_fragmented_certificate_request_is_replaced() {
    for of_dimpl in OF_DIMPL {
        for cut in 0..=of_dimpl.len() {
            let parts = [0..cut, cut..of_dimpl.len()].map(|part| request::replace(&fragment(13, of_dimpl, part)));
            // If the cut is at the very end, the first fragment is a complete request, so it gets all extra bytes.
            let first = if cut == of_dimpl.len() { OURS.len() } else { cut };
            assert_eq!(parts, [0..first, cut..OURS.len()].map(|part| fragment(13, OURS, part)), "cut at {cut}");
        }
    }
}

#[test]
fn encrypted_truncated_and_other_records_are_unchanged() {
    let request = message(13, OF_DIMPL[0]);
    let whole = record(0, &request);
    let alert = [&[21], &whole[1..]].concat();
    let torn = &whole[..whole.len() - 1];
    for datagram in [&record(1, &request), torn, &whole[..9], &alert, b"", b"a text to be signed"] {
        assert_eq!(request::replace_in_datagram(datagram), datagram);
    }
    assert_eq!(request::replace(&request[..request.len() - 1]), request[..request.len() - 1]);
}

/// One side of a connection, with its outputs.
struct Side {
    dtls: Box<dyn DtlsInstance>,
    datagrams: Vec<Vec<u8>>,
    peer: Option<Vec<u8>>,
    keys: Option<Vec<u8>>,
    /// The size of an output that does not fit str0m's buffer, which makes str0m close the session.
    too_long: Option<usize>,
}

impl Side {
    fn new(provider: &Provider, mtu: usize, active: bool) -> Self {
        let certificate = provider.generate_certificate().unwrap();
        let mut dtls = provider.new_dtls(&certificate, start(), DtlsVersion::Dtls12, Some(mtu)).unwrap();
        dtls.set_active(active);
        dtls.handle_timeout(start()).unwrap();
        Self { dtls, datagrams: Vec::new(), peer: None, keys: None, too_long: None }
    }

    fn handle(&mut self, datagram: &[u8]) -> Result<(), DtlsImplError> {
        self.dtls.handle_packet(datagram)?;
        self.drain();
        Ok(())
    }

    fn drain(&mut self) {
        // Use a buffer of the same size as str0m's.
        let mut buffer = [0; 2_000];
        loop {
            match self.dtls.poll_output(&mut buffer) {
                DtlsOutput::Packet(datagram) => self.datagrams.push(datagram.to_vec()),
                DtlsOutput::PeerCert(certificate) => self.peer = Some(certificate.to_vec()),
                DtlsOutput::Connected => self.keys = keys::take().map(|keys| keys.material),
                DtlsOutput::BufferTooSmall { needed } => self.too_long = Some(needed),
                DtlsOutput::Timeout(_) => return,
                other @ (DtlsOutput::KeyingMaterial(..)
                | DtlsOutput::ApplicationData(_)
                | DtlsOutput::CloseNotify
                | _) => {
                    panic!("unexpected: {other:?}")
                }
            }
        }
    }
}

/// A client and a server. The client is `dimpl`, which has an ECDSA certificate like browsers.
struct Pair {
    mtu: usize,
    client: Side,
    server: Side,
}

impl Pair {
    /// Returns a pair whose client has sent its hello, with the server's certificate request still in flight.
    fn greeted(mtu: usize) -> Self {
        let provider = Provider::new();
        let [client, server] = [true, false].map(|active| Side::new(&provider, mtu, active));
        let mut pair = Self { mtu, client, server };
        pair.client.handle(&[]).unwrap();
        pair.reach_server();
        pair
    }

    fn reach_server(&mut self) {
        for datagram in std::mem::take(&mut self.client.datagrams) {
            self.server.handle(&datagram).unwrap();
        }
    }

    fn reach_client(&mut self) {
        for datagram in std::mem::take(&mut self.server.datagrams) {
            assert!(datagram.len() <= self.mtu, "{} of {} bytes", datagram.len(), self.mtu);
            self.client.handle(&datagram).unwrap();
        }
    }

    fn expect_connection(mut self) {
        self.reach_client();
        self.reach_server();
        self.reach_client();
        assert!(self.server.keys.is_some(), "no connection with datagrams of {} bytes", self.mtu);
        assert_eq!(self.server.keys, self.client.keys);
    }
}

/// Across these datagram sizes, the request is split at every possible byte.
#[test]
fn ecdsa_clients_connect_with_any_datagram_size() {
    for mtu in 180..280 {
        Pair::greeted(mtu).expect_connection();
    }
}

#[test]
fn a_retransmitted_certificate_request_is_replaced_again() {
    let mut pair = Pair::greeted(1_150);
    pair.server.datagrams.clear();
    // RFC 6347 §4.2.4.1: a flight without a response is repeated after a second.
    pair.server.dtls.handle_timeout(start() + Duration::from_secs(2)).unwrap();
    pair.server.drain();
    pair.expect_connection();
}

/// Runs an `openssl` command to its end.
fn openssl(folder: &Path, arguments: &[&str]) -> Vec<u8> {
    let output = Command::new("openssl").args(arguments).current_dir(folder).output().expect("`openssl` is installed");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    output.stdout
}

/// Creates a directory with a new key and its certificate.
fn identity(options: &[&str]) -> TempDir {
    let folder = TempDir::new().unwrap();
    let request = ["req", "-x509", "-nodes", "-subj", "/CN=x", "-keyout", "key.pem", "-out", "cert.pem", "-newkey"];
    openssl(folder.path(), &[&request, options].concat());
    folder
}

/// An extension that makes a certificate longer, by 16 bytes per name.
fn names(count: usize) -> String {
    format!("subjectAltName=DNS:{}", vec!["a-name-of-many"; count].join(",DNS:"))
}

fn der(identity: &Path) -> Vec<u8> {
    openssl(identity, &["x509", "-in", "cert.pem", "-outform", "DER"])
}

/// Connects OpenSSL's client, whose datagrams pass through `network`. Returns the server side, and what the client
/// printed.
fn connect(identity: &Path, network: impl Fn(&mut [u8])) -> Result<(Side, String), DtlsImplError> {
    let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
    socket.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
    let mut client = Command::new("openssl")
        .args(["s_client", "-dtls1_2", "-cert", "cert.pem", "-key", "key.pem", "-use_srtp", "SRTP_AES128_CM_SHA1_80"])
        .args(["-keymatexport", "EXTRACTOR-dtls_srtp", "-keymatexportlen", "60"])
        // On loopback, OpenSSL would send datagrams larger than the buffer below, and take seconds to fall back to
        // smaller ones.
        .args(["-mtu", "1400"])
        .args(["-connect", &socket.local_addr().unwrap().to_string()])
        .current_dir(identity)
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .expect("`openssl` is installed");
    let mut server = Side::new(&Provider::new(), 1_150, false);
    let mut buffer = [0; 2_000];
    while server.keys.is_none() && server.too_long.is_none() {
        let (length, from) = socket.recv_from(&mut buffer).expect("the client goes on with the handshake");
        network(&mut buffer[..length]);
        if let Err(error) = server.handle(&buffer[..length]) {
            client.kill().unwrap();
            client.wait().unwrap();
            return Err(error);
        }
        for datagram in server.datagrams.drain(..) {
            socket.send_to(&datagram, from).unwrap();
        }
    }
    if server.keys.is_none() {
        client.kill().unwrap();
    }
    let printed = client.wait_with_output().unwrap().stdout;
    Ok((server, String::from_utf8_lossy(&printed).into_owned()))
}

#[test]
fn openssl_connects_with_every_certificate_type() {
    // This makes the certificate longer than a datagram.
    let large = names(70);
    for key in [
        &["rsa:2048"][..],
        &["rsa:2048", "-addext", &large],
        &["ec", "-pkeyopt", "ec_paramgen_curve:P-256"],
        &["ec", "-pkeyopt", "ec_paramgen_curve:P-384"],
        &["ec", "-pkeyopt", "ec_paramgen_curve:P-521"],
    ] {
        let identity = identity(key);
        let (server, printed) = connect(identity.path(), |_| {}).unwrap();
        // str0m compares this certificate with the fingerprint in the session description.
        assert_eq!(server.peer, Some(der(identity.path())), "{key:?}");
        let keys: String = server.keys.unwrap().iter().map(|byte| format!("{byte:02X}")).collect();
        assert!(printed.contains(&format!("Keying material: {keys}")), "{key:?}: other keys than {keys} in {printed}");
    }
}

#[test]
fn a_client_without_the_key_of_its_rsa_certificate_is_rejected() {
    let identity = identity(&["rsa:2048"]);
    let forge = |datagram: &mut [u8]| {
        // RFC 5246 §7.4.8: the record with the CertificateVerify message, whose signature comes last.
        let mut rest = datagram;
        while let [_, _, _, _, _, _, _, _, _, _, _, high, low, ..] = *rest {
            let (record, behind) = rest.split_at_mut(13 + usize::from(u16::from_be_bytes([high, low])));
            if record[0] == 22 && record[3..5] == [0, 0] && record[13] == 15 {
                *record.last_mut().unwrap() ^= 1;
            }
            rest = behind;
        }
    };
    let refused = connect(identity.path(), forge).map(|(server, _)| server.keys).unwrap_err();
    let wrong = dimpl::CryptoError::OperationFailed(dimpl::CryptoOperation::VerifySignature);
    assert_eq!(refused, DtlsImplError::CryptoError(wrong));
}

#[test]
fn a_certificate_too_long_for_str0m_is_an_error() {
    let identity = identity(&["rsa:2048", "-addext", &names(120)]);
    let (server, _) = connect(identity.path(), |_| {}).unwrap();
    assert_eq!(server.too_long, Some(der(identity.path()).len()));
    assert!(server.peer.is_none());
}
