//! SRTP and SRTCP in both directions.
//!
//! ```text
//! RTP    | header, clear         | payload, encrypted | tag |
//! RTCP   | first 8 bytes, clear  | rest, encrypted    | tag | E, index |     AES-GCM
//!        | first 8 bytes, clear  | rest, encrypted    | E, index | tag |     AES-CM with HMAC-SHA1
//! ```
//!
//! str0m does the DTLS handshake, from which the keys come ([`keys`]). RFC 3711 defines the framing and the key
//! derivation, and RFC 7714 defines AES-GCM.
//!
//! **Invariant:** a key and nonce are used for one packet only. A nonce consists of SSRC and index. str0m does not get
//! the keys. The index of an RTP packet is its extended sequence number, which [`Sealer`] accepts only once
//! ([`indices`]). RTCP has one counter for all SSRCs, which never wraps.

use std::fmt;
use std::sync::Arc;
use std::time::Instant;

use aws_lc_rs::aead::{AES_128_GCM, AES_256_GCM, Aad, LessSafeKey, Nonce, UnboundKey};
use aws_lc_rs::cipher::{AES_128, EncryptingKey, EncryptionContext, UnboundCipherKey};
use aws_lc_rs::hmac::{self, HMAC_SHA1_FOR_LEGACY_USE_ONLY};
use aws_lc_rs::iv::FixedLength;

mod dtls;
mod indices;
pub(crate) mod keys;
mod replay;
mod sources;

use indices::Indices;
use keys::{Direction, Profile, SrtpKeys};
use replay::Replays;
use sources::Sources;

use crate::rtp::{self, Header};

/// The result of decrypting an RTP packet.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Opened {
    /// The packet's extended sequence number, and its payload with any padding.
    New(u64, Arc<[u8]>),
    /// The packet is authentic, but has arrived before or is very old.
    Replayed,
    /// The packet is not authentic, or the client uses too many SSRCs.
    Foreign,
}

/// RFC 7714 §5: the length of the AES-GCM tag.
const GCM_TAG: usize = 16;
/// The length of the HMAC-SHA1 tag, which is truncated to 80 bits (RFC 3711 §5.2).
const HMAC_TAG: usize = 10;
/// The unencrypted part of an RTCP packet: the first header, and its SSRC.
const RTCP_CLEAR: usize = 8;
/// The E flag and the index that follow an RTCP packet.
const RTCP_INDEX: usize = 4;
/// RFC 3711 §3.4: the E flag, set when the packet is encrypted.
const ENCRYPTED: u32 = 1 << 31;

/// RFC 3711 §4.3.1 and §4.3.2: the labels for key derivation.
#[derive(Clone, Copy)]
enum Purpose {
    Rtp = 0,
    Rtcp = 3,
}

/// The keys for one direction of RTP or RTCP.
enum Cipher {
    /// AES-GCM with 128 or 256 bits.
    Gcm { key: LessSafeKey, salt: [u8; 12] },
    /// AES in counter mode with HMAC-SHA1.
    Counter(Box<CounterMode>),
}

/// The key schedules are cached although they are large, because computing them costs more than encrypting a packet.
struct CounterMode {
    key: EncryptingKey,
    salt: [u8; 14],
    authentication: hmac::Key,
}

impl CounterMode {
    /// RFC 3711 §4.2: the roll-over counter of an RTP packet is authenticated, but not sent.
    fn sign(&self, packet: &[u8], index: u64) -> hmac::Tag {
        let mut context = hmac::Context::with_key(&self.authentication);
        context.update(packet);
        context.update(&index.to_be_bytes()[2..6]);
        context.sign()
    }
}

impl fmt::Debug for Cipher {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Cipher")
    }
}

impl Cipher {
    fn new(keys: &SrtpKeys, direction: Direction, purpose: Purpose) -> Self {
        let label = purpose as u8;
        let derive = |offset, out: &mut [u8]| keys.derive(direction, label + offset, out);
        match keys.profile() {
            Profile::AesGcm128 => Self::gcm::<16>(&AES_128_GCM, derive),
            Profile::AesGcm256 => Self::gcm::<32>(&AES_256_GCM, derive),
            Profile::AesCounter => {
                let (mut key, mut authentication, mut salt) = ([0; 16], [0; 20], [0; 14]);
                derive(0, &mut key);
                derive(1, &mut authentication);
                derive(2, &mut salt);
                let authentication = hmac::Key::new(HMAC_SHA1_FOR_LEGACY_USE_ONLY, &authentication);
                Self::Counter(Box::new(CounterMode { key: counter_key(&AES_128, &key), salt, authentication }))
            }
        }
    }

    fn gcm<const LENGTH: usize>(
        algorithm: &'static aws_lc_rs::aead::Algorithm,
        derive: impl Fn(u8, &mut [u8]),
    ) -> Self {
        let (mut key, mut salt) = ([0; LENGTH], [0; 12]);
        derive(0, &mut key);
        derive(2, &mut salt);
        let key = UnboundKey::new(algorithm, &key).expect("the key has the algorithm's length");
        Self::Gcm { key: LessSafeKey::new(key), salt }
    }

    /// Decrypts a payload in the buffer that its subscribers will share. Returns `None` if it is not authentic.
    fn open_rtp(&self, header: &Header<'_>, index: u64, datagram: &[u8]) -> Option<Arc<[u8]>> {
        let (signed, tag) = datagram.split_at(datagram.len().checked_sub(self.tag())?);
        let (clear, sealed) = signed.split_at_checked(header.length)?;
        let mut payload = Arc::<[u8]>::from(sealed);
        let bytes = Arc::get_mut(&mut payload)?;
        match self {
            Self::Gcm { key, salt } => {
                key.open_in_place_separate_tag(gcm_nonce(*salt, header.ssrc, index), Aad::from(clear), tag, bytes)
                    .ok()?;
            }
            Self::Counter(mode) => {
                let expected = mode.sign(signed, index);
                aws_lc_rs::constant_time::verify_slices_are_equal(&expected.as_ref()[..HMAC_TAG], tag).ok()?;
                add_key_stream(&mode.key, first_counter(mode.salt, header.ssrc, index), bytes);
            }
        }
        Some(payload)
    }

    const fn tag(&self) -> usize {
        match self {
            Self::Gcm { .. } => GCM_TAG,
            Self::Counter(_) => HMAC_TAG,
        }
    }
}

/// Creates a key for AES in counter mode.
pub(super) fn counter_key(algorithm: &'static aws_lc_rs::cipher::Algorithm, key: &[u8]) -> EncryptingKey {
    let key = UnboundCipherKey::new(algorithm, key).expect("the key has the algorithm's length");
    EncryptingKey::ctr(key).expect("AES has a counter mode")
}

/// XORs the key stream that starts at `counter` into `data`. This both encrypts and decrypts.
pub(super) fn add_key_stream(key: &EncryptingKey, counter: [u8; 16], data: &mut [u8]) {
    let context = EncryptionContext::Iv128(FixedLength::from(counter));
    key.less_safe_encrypt(data, context).expect("counter mode takes any length");
}

/// RFC 7714 §8.1 and §9.1: the nonce is the SSRC and a 48-bit index, XORed with the salt.
fn gcm_nonce(salt: [u8; 12], ssrc: u32, index: u64) -> Nonce {
    let mut padded = [0; 16];
    padded[4..].copy_from_slice(&salt);
    let input = u128::from(ssrc) << 48 | u128::from(index & 0xffff_ffff_ffff);
    let [_, _, _, _, nonce @ ..] = (u128::from_be_bytes(padded) ^ input).to_be_bytes();
    Nonce::assume_unique_for_key(nonce)
}

/// RFC 3711 §4.1.1: the initial counter.
fn first_counter(salt: [u8; 14], ssrc: u32, index: u64) -> [u8; 16] {
    let mut counter = [0; 16];
    counter[..14].copy_from_slice(&salt);
    xor(&mut counter[4..8], &ssrc.to_be_bytes());
    xor(&mut counter[8..14], &index.to_be_bytes()[2..]);
    counter
}

fn xor(bytes: &mut [u8], with: &[u8]) {
    bytes.iter_mut().zip(with).for_each(|(byte, with)| *byte ^= with);
}

/// Encrypts the RTP and RTCP that we send. A packet that would reuse a nonce is refused: it is removed from its buffer,
/// so that it can't leave unencrypted.
#[derive(Debug)]
pub(crate) struct Sealer {
    rtp: Cipher,
    rtcp: Cipher,
    rtp_indices: Indices,
    rtcp_index: u32,
    refused: u64,
}

impl Sealer {
    pub(crate) fn new(keys: &SrtpKeys) -> Self {
        let cipher = |purpose| Cipher::new(keys, Direction::Sent, purpose);
        let (rtp, rtcp) = (cipher(Purpose::Rtp), cipher(Purpose::Rtcp));
        Self { rtp, rtcp, rtp_indices: Indices::default(), rtcp_index: 0, refused: 0 }
    }

    /// The number of packets that were refused since the last call.
    pub(crate) const fn take_refused(&mut self) -> u64 {
        std::mem::replace(&mut self.refused, 0)
    }

    /// The number of bytes that encryption adds to an RTP packet.
    pub(crate) const fn rtp_overhead(&self) -> usize {
        self.rtp.tag()
    }

    /// Encrypts the RTP packet that starts at `start` and fills the rest of `packet`, with a header of `header` bytes.
    /// `index` is its extended sequence number: the receiver counts roll-overs from 0.
    pub(crate) fn seal_rtp(&mut self, packet: &mut Vec<u8>, start: usize, header: usize, ssrc: u32, index: u64) {
        if !self.rtp_indices.claim(ssrc, index) {
            self.refused += 1;
            return packet.truncate(start);
        }
        match &self.rtp {
            Cipher::Gcm { key, salt } => {
                let (header, payload) = packet[start..].split_at_mut(header);
                let nonce = gcm_nonce(*salt, ssrc, index);
                let tag = key.seal_in_place_separate_tag(nonce, Aad::from(&*header), payload);
                packet.extend_from_slice(tag.expect("a packet is shorter than 64 GiB").as_ref());
            }
            Cipher::Counter(mode) => {
                let counter = first_counter(mode.salt, ssrc, index);
                add_key_stream(&mode.key, counter, &mut packet[start + header..]);
                let tag = mode.sign(&packet[start..], index);
                packet.extend_from_slice(&tag.as_ref()[..HMAC_TAG]);
            }
        }
    }

    /// Encrypts a compound RTCP packet.
    pub(crate) fn seal_rtcp(&mut self, packet: &mut Vec<u8>) {
        let Some((clear, _)) = packet.split_first_chunk::<RTCP_CLEAR>() else { return };
        let ssrc = ssrc_of(clear);
        if self.rtcp_index + 1 == ENCRYPTED {
            self.refused += 1;
            return packet.clear();
        }
        self.rtcp_index += 1;
        let trailer = (ENCRYPTED | self.rtcp_index).to_be_bytes();
        match &self.rtcp {
            Cipher::Gcm { key, salt } => {
                let authenticated = rtcp_header(clear, trailer);
                let nonce = gcm_nonce(*salt, ssrc, self.rtcp_index.into());
                let sealed = key.seal_in_place_separate_tag(nonce, Aad::from(authenticated), &mut packet[RTCP_CLEAR..]);
                packet.extend_from_slice(sealed.expect("a packet is shorter than 64 GiB").as_ref());
                packet.extend_from_slice(&trailer);
            }
            Cipher::Counter(mode) => {
                let CounterMode { key, salt, authentication } = &**mode;
                let counter = first_counter(*salt, ssrc, self.rtcp_index.into());
                add_key_stream(key, counter, &mut packet[RTCP_CLEAR..]);
                packet.extend_from_slice(&trailer);
                let tag = hmac::sign(authentication, packet);
                packet.extend_from_slice(&tag.as_ref()[..HMAC_TAG]);
            }
        }
    }
}

/// Decrypts the RTP and RTCP of a client.
#[derive(Debug)]
pub(crate) struct Opener {
    rtp: Cipher,
    rtcp: Cipher,
    sources: Sources,
    replays: Replays,
    plain: Vec<u8>,
}

impl Opener {
    pub(crate) fn new(keys: &SrtpKeys) -> Self {
        let cipher = |purpose| Cipher::new(keys, Direction::Received, purpose);
        Self {
            rtp: cipher(Purpose::Rtp),
            rtcp: cipher(Purpose::Rtcp),
            sources: Sources::default(),
            replays: Replays::default(),
            plain: Vec::new(),
        }
    }

    /// Decrypts the RTP packet that `header` was read from.
    pub(crate) fn open_rtp(&mut self, now: Instant, header: &Header<'_>, datagram: &[u8]) -> Opened {
        // RFC 3711 §3.3.1: the roll-over counter is 0 for the first packet of an SSRC.
        self.open_rtp_after(0, now, header, datagram)
    }

    /// Like [`Self::open_rtp`], if a new SSRC has this roll-over counter.
    pub(crate) fn open_rtp_after(
        &mut self,
        rollovers: u32,
        now: Instant,
        header: &Header<'_>,
        datagram: &[u8],
    ) -> Opened {
        let known = self.sources.find(header.ssrc);
        let extended = known.and_then(|(_, window)| rtp::extend(window.highest(), header.sequence));
        let index = extended.unwrap_or_else(|| u64::from(rollovers) << 16 | u64::from(header.sequence));
        let Some(payload) = self.rtp.open_rtp(header, index, datagram) else { return Opened::Foreign };
        let window = match known {
            Some((at, _)) => Some(self.sources.promote(at)),
            None => self.sources.insert(now, header.ssrc),
        };
        match window.map(|window| window.insert(index)) {
            Some(true) => Opened::New(index, payload),
            Some(false) => Opened::Replayed,
            None => Opened::Foreign,
        }
    }

    /// Decrypts a compound RTCP packet. Returns `None` when it is not authentic, was replayed, or is not encrypted,
    /// which RFC 8827 §6.5 forbids.
    pub(crate) fn open_rtcp(&mut self, datagram: &[u8]) -> Option<&[u8]> {
        let clear = *datagram.first_chunk::<RTCP_CLEAR>()?;
        let ssrc = ssrc_of(&clear);
        self.plain.clear();
        let index = match &self.rtcp {
            Cipher::Gcm { key, salt } => {
                let (sealed, trailer) = datagram.split_last_chunk::<RTCP_INDEX>()?;
                let index = encrypted_index(*trailer)?;
                self.plain.extend_from_slice(sealed);
                let body = self.plain.get_mut(RTCP_CLEAR..)?;
                let authenticated = Aad::from(rtcp_header(&clear, *trailer));
                key.open_in_place(gcm_nonce(*salt, ssrc, index.into()), authenticated, body).ok()?;
                self.plain.truncate(sealed.len() - GCM_TAG);
                index
            }
            Cipher::Counter(mode) => {
                let CounterMode { key, salt, authentication } = &**mode;
                let (signed, tag) = datagram.split_last_chunk::<HMAC_TAG>()?;
                let expected = hmac::sign(authentication, signed);
                aws_lc_rs::constant_time::verify_slices_are_equal(&expected.as_ref()[..HMAC_TAG], tag).ok()?;
                let (sealed, trailer) = signed.split_last_chunk::<RTCP_INDEX>()?;
                let index = encrypted_index(*trailer)?;
                self.plain.extend_from_slice(sealed);
                let counter = first_counter(*salt, ssrc, index.into());
                add_key_stream(key, counter, self.plain.get_mut(RTCP_CLEAR..)?);
                index
            }
        };
        self.replays.is_new(ssrc, index).then_some(&self.plain)
    }
}

fn ssrc_of(clear: &[u8; RTCP_CLEAR]) -> u32 {
    u32::from_be_bytes([clear[4], clear[5], clear[6], clear[7]])
}

/// RFC 7714 §9.2: the additional authenticated data.
fn rtcp_header(clear: &[u8; RTCP_CLEAR], trailer: [u8; RTCP_INDEX]) -> [u8; RTCP_CLEAR + RTCP_INDEX] {
    let mut header = [0; RTCP_CLEAR + RTCP_INDEX];
    header[..RTCP_CLEAR].copy_from_slice(clear);
    header[RTCP_CLEAR..].copy_from_slice(&trailer);
    header
}

fn encrypted_index(trailer: [u8; RTCP_INDEX]) -> Option<u32> {
    let trailer = u32::from_be_bytes(trailer);
    (trailer & ENCRYPTED != 0).then_some(trailer & !ENCRYPTED)
}

#[cfg(test)]
mod tests;
