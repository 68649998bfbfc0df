//! Fits an ID token into a cookie. Some providers, such as Okta, sign a user out only if they get the token back.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use miniz_oxide::deflate::compress_to_vec;
use miniz_oxide::inflate::decompress_to_vec_with_limit;

/// Precedes the claims if they are compressed. It is not in the alphabet of base64url.
const COMPRESSED: char = '~';

/// The maximum size of the decompressed claims, in bytes.
const CLAIMS_MAX: usize = 64 * 1024;

/// The token in at most `room` bytes, if that is possible. Long tokens are mostly lists of groups, which compress well.
pub(super) fn pack(token: &str, room: usize) -> Option<String> {
    if token.len() <= room {
        return Some(token.to_owned());
    }
    let (header, rest) = token.split_once('.')?;
    let (claims, signature) = rest.split_once('.')?;
    let claims = URL_SAFE_NO_PAD.encode(compress_to_vec(&URL_SAFE_NO_PAD.decode(claims).ok()?, 9));
    Some(format!("{header}.{COMPRESSED}{claims}.{signature}")).filter(|packed| packed.len() <= room)
}

/// Reverses [`pack`].
pub(super) fn unpack(packed: &str) -> Option<String> {
    let (header, rest) = packed.split_once('.')?;
    let (claims, signature) = rest.split_once('.')?;
    let Some(compressed) = claims.strip_prefix(COMPRESSED) else { return Some(packed.to_owned()) };
    let claims = decompress_to_vec_with_limit(&URL_SAFE_NO_PAD.decode(compressed).ok()?, CLAIMS_MAX).ok()?;
    Some(format!("{header}.{}.{signature}", URL_SAFE_NO_PAD.encode(claims)))
}
