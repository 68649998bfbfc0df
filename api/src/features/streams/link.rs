//! The secret of a watch link, and the URLs that contain it.

use aws_lc_rs::digest::{SHA256, digest};
use plenary_directory::model::MeetingId;
use plenary_directory::state::{State, WatchSecret};
use schemars::JsonSchema;
use serde::Serialize;

use crate::app::App;
use crate::http::origin::Site;
use crate::http::problem::Problem;

/// Where anyone can watch the streams of a meeting. It gives no access to the meeting.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct WatchLink {
    /// The watch page, which any site can embed.
    watch_url: String,
    /// The HLS playlist, for other players.
    pub(crate) playlist_url: String,
}

impl WatchLink {
    pub(crate) fn of(app: &App, site: &Site, state: &State, meeting: MeetingId) -> Option<Self> {
        let secret = app.signing_secrets.open(&label(meeting), &state.watch_link(meeting)?.secret.sealed)?;
        let path = format!("/live/{}", String::from_utf8(secret).ok()?);
        let watch_url =
            app.settings.cdn_url.as_ref().map_or_else(|| site.link(app, &path), |cdn| format!("{cdn}{path}"));
        Some(Self { playlist_url: format!("{watch_url}/index.m3u8"), watch_url })
    }
}

pub(super) fn new_secret(app: &App, meeting: MeetingId) -> Result<WatchSecret, Problem> {
    let mut random = [0; 16];
    aws_lc_rs::rand::fill(&mut random).map_err(|_| Problem::internal())?;
    let secret = format!("{:032x}", u128::from_be_bytes(random));
    let sealed = app.signing_secrets.seal(&label(meeting), secret.as_bytes()).into();
    Ok(WatchSecret { digest: digest_of(&secret), sealed })
}

pub(super) fn digest_of(secret: &str) -> u128 {
    u128::from_be_bytes(*digest(&SHA256, secret.as_bytes()).as_ref().first_chunk().expect("SHA-256 has 32 bytes"))
}

fn label(meeting: MeetingId) -> String {
    format!("plenary watch link\0{meeting}")
}
