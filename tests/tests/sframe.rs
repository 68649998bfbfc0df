//! The client library's encrypted frames are standard SFrame (RFC 9605): they decrypt with the independent crate
//! `sframe`, and the library decrypts the frames of that crate. The library runs in Node.js, with the packages of
//! `api/web`.

use std::io::Write;
use std::path::Path;
use std::process::{Command, Stdio};

use ::sframe::CipherSuite;
use ::sframe::frame::{EncryptedFrameView, MediaFrameView, MonotonicCounter};
use ::sframe::key::{DecryptionKey, EncryptionKey};
use anyhow::{Context, Result, ensure};
use serde::{Deserialize, Serialize};

const SUITE: CipherSuite = CipherSuite::AesGcm128Sha256;
/// The clear prefixes: of a VP8 keyframe, of another VP8 frame, and of Opus packets with one and with three frames.
const PREFIXES: [(&str, &[u8]); 4] = [
    ("video", &[0x10, 2, 0, 0x9d, 0x01, 0x2a, 64, 1, 180, 0]),
    ("video", &[0x11]),
    ("audio", &[0x78]),
    ("audio", &[0x7b, 3]),
];
/// Key ids and counters around the limits of the header's forms, up to the largest that JavaScript represents exactly.
const NUMBERS: [u64; 8] = [0, 7, 8, 255, 256, 1 << 32, (1 << 40) - 1, (1 << 53) - 1];
const PAYLOAD_BYTES: [usize; 3] = [0, 61, 3_000];

#[derive(Serialize)]
struct Case {
    kind: &'static str,
    id: u64,
    counter: u64,
    base_key: [u8; 16],
    frame: Vec<u8>,
    /// The length of the frame's clear prefix.
    clear: usize,
    /// The frame as the crate has encrypted it.
    encrypted: Vec<u8>,
}

#[derive(Deserialize)]
struct LibraryOutput {
    /// The whole frame, as the first one of its key.
    encrypted: Vec<u8>,
    /// The part after the prefix, with the counter of the case.
    counted: Vec<u8>,
    decrypted: Vec<u8>,
}

#[test]
fn frames_decrypt_in_both_directions() -> Result<()> {
    let numbers = NUMBERS.into_iter().flat_map(|id| NUMBERS.map(|counter| (id, counter)));
    let cases =
        (0..).zip(numbers).map(|(index, (id, counter))| case(index, id, counter)).collect::<Result<Vec<_>>>()?;
    let outputs = run_library(&cases)?;
    assert_eq!(outputs.len(), cases.len());
    for (case, output) in cases.iter().zip(outputs) {
        let what = format!("{} with key id {} and counter {}", case.kind, case.id, case.counter);
        assert_eq!(output.decrypted, case.frame, "the library decrypts {what}");
        let (prefix, ciphertext) = output.encrypted.split_at(case.clear);
        let key = DecryptionKey::derive_from(SUITE, case.id, case.base_key)?;
        let decrypted = EncryptedFrameView::try_with_meta_data(ciphertext, prefix)?.decrypt(&key)?;
        assert_eq!([prefix, decrypted.payload()].concat(), case.frame, "the crate decrypts {what}");
        assert_eq!(output.counted, case.encrypted[case.clear..], "both encrypt {what} identically");
    }
    Ok(())
}

/// Makes a frame, and encrypts it with the crate.
fn case(index: u8, id: u64, counter: u64) -> Result<Case> {
    let (kind, prefix) = PREFIXES[usize::from(index) % PREFIXES.len()];
    let length = PAYLOAD_BYTES[usize::from(index) % PAYLOAD_BYTES.len()];
    let payload: Vec<u8> = (index..=u8::MAX).cycle().take(length).collect();
    let base_key = [index; 16];
    let key = EncryptionKey::derive_from(SUITE, id, base_key)?;
    let mut counters = MonotonicCounter::with_start_value(counter, u64::MAX);
    let encrypted = MediaFrameView::try_with_meta_data(&mut counters, &payload, prefix)?.encrypt(&key)?;
    let encrypted = [prefix, encrypted.sframe_cipher_text()].concat();
    Ok(Case { kind, id, counter, base_key, frame: [prefix, &payload].concat(), clear: prefix.len(), encrypted })
}

fn run_library(cases: &[Case]) -> Result<Vec<LibraryOutput>> {
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/sframe/library.mjs");
    let mut node = Command::new("node").arg(script).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
    let written = node.stdin.take().context("node has no stdin")?.write_all(&serde_json::to_vec(cases)?);
    let output = node.wait_with_output()?;
    ensure!(output.status.success(), "the library failed in Node.js; `scripts/test --install` installs its packages");
    written?;
    Ok(serde_json::from_slice(&output.stdout)?)
}
