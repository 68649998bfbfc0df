//! Updates as Yjs 13.6 writes them.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use proptest::prelude::*;

use super::known::Known;
use super::piece::{Content, Id, Item, Piece};
use super::update::{self, Invalid};
use super::{markdown, markdown_of_update, text};

/// Three clients have made 45 random insertions, deletions and formats, mostly without having seen the others'.
const CONCURRENT: &str = "AwuBgICAgCAABAEFbm90ZXMBdkSBgICAgCAAAmlqhIGAgICAIAACeXpEgYCAgIAgAQJpaoSBgICAgCAEAnZ3xIGAgICAIAaBgICAgCAB\
    A21ub8SBgICAgCAAgYCAgIAgAwJzdEQJAgNwcXLEgYCAgIAgAoGAgICAIAACb3DECQMJAQFkxIGAgICAIAGBgICAgCACA3N0dQ0JAAQBBW5vdGVzAmlq\
    RAkAAXnECQAJAQFjhIGAgICAIAgCb3DEgYCAgIAgBIGAgICAIAcBbcSBgICAgCABgYCAgIAgAgJsbcQJAwkBA3JzdMQJBwkIAW6GCQUEYm9sZAR0cnVl\
    hAkNAnJzhgkPBGJvbGQEbnVsbMYJDAkIBGJvbGQEdHJ1ZcaBgICAgCAMgYCAgIAgDQRib2xkBG51bGwDBQCEgYCAgIAgAAJlZoSBgICAgCAEA3BxcsSB\
    gICAgCAMgYCAgIAgDQN3eHkCgYCAgIAgAQUCCQIAAQIB";

/// Each kind of line and format, and text that looks like Markdown.
const FORMATTED: &str = "ARQHAAQBBW5vdGVzCVBsYW4g8J+YgIYHBgZoZWFkZXIBMYQHBwEKhgcIBmhlYWRlcgRudWxshAcJBVJlYWQghgcOBGxpbmsZImh0dHBz\
    Oi8vYS5leGFtcGxlL3hfKDEpIoYHDwRib2xkBHRydWWEBxAFdGhpcyCGBxUEbGluawRudWxshgcWBGJvbGQEbnVsbIYHFwRsaXN0CSJvcmRlcmVkIoQH\
    GAEKhgcZBGxpc3QEbnVsbIYHGgZpdGFsaWMEdHJ1ZYQHGwNub3eGBx4GaXRhbGljBG51bGyGBx8EbGlzdAkib3JkZXJlZCKEByABCoYHIQRsaXN0BG51\
    bGyEByIdCiAgMS4gPGI+Km5vdCo8L2I+IFthXShiKQotIHgA";

fn bytes(base64: &str) -> Vec<u8> {
    BASE64_STANDARD.decode(base64).unwrap()
}

fn markdown_of(batches: impl IntoIterator<Item = Vec<Piece>>) -> String {
    markdown::write(&batches.into_iter().fold(text::Text::default(), text::Text::with).lines())
}

#[test]
fn markdown_has_the_formats_and_escapes_the_text_and_erasure_leaves_neither_words_nor_links() {
    let expected = "# Plan 😀\n\n1. Read [**this** ](<https://a.example/x_(1)>)\n2. *now*\n\n\
        1\\. \\<b\\>\\*not\\*\\</b\\> \\[a\\](b)\n\n\\- x\n";
    assert_eq!(markdown_of_update(&bytes(FORMATTED)).unwrap(), [expected, ""]);
    let erased = update::encode(update::decode(&bytes(FORMATTED)).unwrap().iter().flat_map(Piece::erased));
    let erased = String::from_utf8_lossy(&erased);
    assert!(
        !erased.contains("Plan") && !erased.contains("example") && erased.matches("header").count() == 2,
        "{erased}"
    );
}

#[test]
fn other_types_and_attributes_are_refused_unread() {
    let refused = [
        ("AQEHACgBBW5vdGVzAWEBfQEA", Invalid::NotText),
        ("AQEHAAQBBW90aGVyAWEA", Invalid::NotText),
        ("AQEHAAUBBW5vdGVzDXsiaW1hZ2UiOiJ4In0A", Invalid::NotText),
        ("AQEHAAcBBW5vdGVzAwFwAA==", Invalid::NotText),
        ("AQMHAAYBBW5vdGVzBGxpbmsVImphdmFzY3JpcHQ6YWxlcnQoMSkihAcAAWGGBwEEbGluawRudWxsAA==", Invalid::Attribute),
        ("AQMHAAYBBW5vdGVzBWNvbG9yBSJyZWQihAcAAWGGBwEFY29sb3IEbnVsbAA=", Invalid::Attribute),
    ];
    for (update, cause) in refused {
        assert_eq!(update::decode(&bytes(update)), Err(cause), "{update}");
    }
    let whole = bytes(FORMATTED);
    assert!((0..whole.len()).all(|end| update::decode(&whole[..end]) == Err(Invalid::Damaged)));
}

#[test]
fn a_long_paste_is_cut_into_pieces_that_fit_their_estimate_and_a_log_entry() {
    for pasted in ["a\n".repeat(5_000), "😀".repeat(5_000), format!("a{}", "😀".repeat(5_000)), "語".repeat(9_000)]
    {
        let far = Some(Id { client: (1 << 53) - 1, clock: 900_000 });
        let (id, content) = (Id { client: 1 << 52, clock: 900_000 }, Content::Text(pasted.encode_utf16().collect()));
        let whole = update::encode([Piece::Insert(Item { id, left: far, right: far, content })]);
        let pieces = update::decode(&whole).unwrap();
        let mut text = String::new();
        for piece in &pieces {
            let (stored, erased) = (update::encode([piece.clone()]), update::encode(piece.erased()));
            assert!(stored.len() + erased.len() + 20 <= piece.size() && piece.size() < 16 * 1024);
            let Piece::Insert(Item { content: Content::Text(units), .. }) = piece else { panic!("{piece:?}") };
            text += &String::from_utf16(units).unwrap();
        }
        assert_eq!(text, pasted);
    }
}

#[test]
fn repeated_deletions_count_once_and_a_link_over_many_lines_is_not_repeated_without_end() {
    let repeated = [&[0, 1, 7, 100][..], &[0, 1].repeat(100)].concat();
    assert_eq!(update::decode(&repeated).unwrap(), [Piece::Delete(Id { client: 7, clock: 0 }, 1)]);

    let id = Id { client: 7, clock: 0 };
    let link = Content::Mark("link", format!("https://{}", "a".repeat(1_990)).into());
    let lines = Content::Text("a\n".repeat(60_000).encode_utf16().collect());
    let items = [(id, None, link), (id.at(1), Some(id), lines)];
    let pieces = items.map(|(id, left, content)| Piece::Insert(Item { id, left, right: None, content }));
    assert!(markdown_of([pieces.into()]).len() < 3_000_000);
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn concurrent_edits_merge_as_in_yjs_in_any_order_and_with_repeats(
        pieces in Just(update::decode(&bytes(CONCURRENT)).unwrap()).prop_shuffle(),
        early in 0..30_usize,
    ) {
        const TEXT: &str = "pqrcrstdjmnoiln**mstujopvefswxy**tyzpqrmvwop**rs**\n";
        let first = update::decode(&update::encode(pieces[..early].to_vec())).unwrap();
        prop_assert_eq!(markdown_of([first, pieces.clone()]), TEXT);

        let mut known = Known::default();
        known.take(pieces.clone());
        let visible = update::encode(pieces.into_iter().flat_map(|piece| known.without_deleted(piece)));
        prop_assert_eq!(markdown_of([update::decode(&visible).unwrap()]), TEXT);
    }

    #[test]
    fn a_damaged_update_is_refused_or_merged(changes in prop::collection::vec((any::<prop::sample::Index>(), 0..16_u8), 1..4)) {
        let mut damaged = bytes(CONCURRENT);
        changes.into_iter().for_each(|(place, byte)| *place.get_mut(&mut damaged) = byte);
        prop_assert!(markdown_of_update(&damaged).is_none_or(|[_, erased]| erased.is_empty()));
    }
}
