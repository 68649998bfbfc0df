use proptest::prelude::*;
use str0m::crypto::dtls::SrtpProfile;

use super::*;
use crate::testing::start;

/// The two sides of a DTLS connection.
fn pair(profile: SrtpProfile) -> (SrtpKeys, SrtpKeys) {
    let material: Vec<u8> = (0..profile.keying_material_len()).map(|byte| u8::try_from(byte).unwrap()).collect();
    let side = |client| SrtpKeys::new(&material, profile, client).unwrap();
    (side(true), side(false))
}

fn hex(text: &str) -> Vec<u8> {
    (0..text.len()).step_by(2).map(|at| u8::from_str_radix(&text[at..at + 2], 16).unwrap()).collect()
}

const PROFILES: [SrtpProfile; 3] =
    [SrtpProfile::AES128_CM_SHA1_80, SrtpProfile::AEAD_AES_128_GCM, SrtpProfile::AEAD_AES_256_GCM];

/// Uses the test vectors of RFC 3711 appendix B.3.
#[test]
fn session_keys_match_the_rfc() {
    let (key, salt) = (hex("E1F97A0D3E018BE0D64FA32C06DE4139"), hex("0EC675AD498AFEEBB6960B3AABE6"));
    let other = [0; 30];
    let material = [&key, &other[..16], &salt, &other[..14]].concat();
    let keys = SrtpKeys::new(&material, SrtpProfile::AES128_CM_SHA1_80, true).unwrap();
    for (label, expected) in [
        (0, "C61E7A93744F39EE10734AFE3FF7A087"),
        (2, "30CBBC08863D8C85D49DB34A9AE1"),
        (1, "CEBE321F6FF7716B6FD4AB49AF256A156D38BAA4"),
    ] {
        let mut out = vec![0; expected.len() / 2];
        keys.derive(Direction::Sent, label, &mut out);
        assert_eq!(out, hex(expected), "label {label}");
    }
}

/// RFC 7714 §16.1.1: a test packet, with the session key and salt given directly instead of derived.
#[test]
fn aes_gcm_matches_the_rfc() {
    let header = hex("8040f17b8041f8d35501a0b2");
    let text = hex("47616c6c696120657374206f6d6e69732064697669736120696e207061727465732074726573");
    let key = UnboundKey::new(&AES_128_GCM, &hex("000102030405060708090a0b0c0d0e0f")).unwrap();
    let salt = hex("517569642070726f2071756f").try_into().unwrap();
    let rtp = Cipher::Gcm { key: LessSafeKey::new(key), salt };
    let mut sealer = Sealer { rtp, ..Sealer::new(&pair(SrtpProfile::AEAD_AES_128_GCM).0) };
    let mut packet = [header, text].concat();
    sealer.seal_rtp(&mut packet, 0, 12, 0x5501_a0b2, 0xf17b);
    let expected =
        "f24de3a3fb34de6cacba861c9d7e4bcabe633bd50d294e6f42a5f47a51c7d19b36de3adf8833899d7f27beb16a9152cf765ee4390cce";
    assert_eq!(packet[12..], hex(expected));
}

#[test]
fn a_protected_packet_is_accepted_once() {
    for profile in PROFILES {
        let (ours, theirs) = pair(profile);
        let (mut sealer, mut opener) = (Sealer::new(&ours), Opener::new(&theirs));
        let report = [[0x80, 201, 0, 1, 1, 2, 3, 4].as_slice(), &[7; 24]].concat();
        for _ in 0..3 {
            let mut packet = report.clone();
            sealer.seal_rtcp(&mut packet);
            assert_ne!(packet[8..32], report[8..], "{profile}: it is encrypted");
            assert_eq!(opener.open_rtcp(&packet), Some(&report[..]), "{profile}");
            assert_eq!(opener.open_rtcp(&packet), None, "{profile}: a replay");
        }
    }
}

#[test]
fn authentic_rtp_is_accepted_once_also_across_a_roll_over() {
    for profile in PROFILES {
        let (ours, theirs) = pair(profile);
        let (mut sealer, mut opener) = (Sealer::new(&ours), Opener::new(&theirs));
        let mut seal = |index: u64| {
            let [.., high, low] = index.to_be_bytes();
            let mut packet = vec![0x80, 96, high, low, 0, 0, 0, 0, 0, 0, 0, 1, 7, 7, 7];
            sealer.seal_rtp(&mut packet, 0, 12, 1, index);
            packet
        };
        let mut open = |packet: &[u8]| opener.open_rtp(start(), &Header::read(packet).unwrap(), packet);
        for index in [0xfffe, 0x1_0100, 0xffff] {
            let packet = seal(index);
            for at in 0..packet.len() {
                let mut changed = packet.clone();
                changed[at] ^= 0x40;
                assert_eq!(open(&changed), Opened::Foreign, "{profile}: byte {at}");
                assert_eq!(open(&packet[..at.max(12)]), Opened::Foreign, "{profile}: cut short");
            }
            assert_eq!(open(&packet), Opened::New(index, [7; 3].into()), "{profile}");
            assert_eq!(open(&packet), Opened::Replayed, "{profile}");
        }
    }
}

#[test]
fn an_rtp_index_is_sealed_once_for_each_ssrc() {
    for profile in PROFILES {
        let mut sealer = Sealer::new(&pair(profile).0);
        let seal = |(ssrc, index)| {
            let mut train = vec![7; 5 + 12 + 3];
            sealer.seal_rtp(&mut train, 5, 12, ssrc, index);
            train.len() - 5
        };
        let lengths = [(1, 8), (1, 9), (1, 9), (2, 9), (1, 12), (1, 10), (1, 10), (1, 8), (1, 1 << 48 | 13)].map(seal);
        let whole = 12 + 3 + sealer.rtp_overhead();
        assert_eq!(lengths, [whole, whole, 0, whole, whole, whole, 0, 0, 0], "{profile}");
        assert_eq!([sealer.take_refused(), sealer.take_refused()], [4, 0], "{profile}");
    }
}

#[test]
fn the_rtcp_index_does_not_wrap() {
    let mut sealer = Sealer { rtcp_index: ENCRYPTED - 2, ..Sealer::new(&pair(SrtpProfile::AEAD_AES_128_GCM).0) };
    let is_sent = [(); 3].map(|()| {
        let mut packet = vec![0x80, 201, 0, 1, 1, 2, 3, 4];
        sealer.seal_rtcp(&mut packet);
        !packet.is_empty()
    });
    assert_eq!((is_sent, sealer.take_refused()), ([true, false, false], 2));
}

proptest! {
    #[test]
    fn a_changed_or_truncated_packet_is_rejected(
        which in 0..3_usize,
        body in proptest::collection::vec(any::<u8>(), 0..64),
        garbage in proptest::collection::vec(any::<u8>(), 0..64),
        flipped in any::<proptest::sample::Index>(),
    ) {
        let (ours, theirs) = pair(PROFILES[which]);
        let (mut sealer, mut opener) = (Sealer::new(&ours), Opener::new(&theirs));
        prop_assert_eq!(opener.open_rtcp(&garbage), None);
        let mut packet = [[0x80, 200, 0, 1, 9, 9, 9, 9].as_slice(), &body].concat();
        sealer.seal_rtcp(&mut packet);
        let mut broken = packet.clone();
        broken[flipped.index(packet.len())] ^= 1;
        prop_assert_eq!(opener.open_rtcp(&broken), None);
        prop_assert!(opener.open_rtcp(&packet).is_some());
    }
}
