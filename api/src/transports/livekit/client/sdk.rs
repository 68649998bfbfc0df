//! What a client's SDK and device can do, as its request to connect says.

use axum::http::header::USER_AGENT;
use axum::http::request::Parts;
use livekit_protocol::{ClientInfo, client_info};

use crate::transports::livekit::access::parameter;

/// The last version of Safari whose VP9 encoder makes valid SVC layers.
const LAST_SAFARI_WITH_VP9: (u32, u32) = (18, 3);

#[derive(Debug)]
pub(crate) struct Sdk {
    /// The version of the protocol between clients.
    pub(super) protocol: u32,
    pub(super) is_swift: bool,
    /// The codecs that the device offers, but can't encode properly.
    broken_codecs: &'static [&'static str],
}

impl Sdk {
    /// Older clients use plain parameters instead of `info`. Browsers name themselves only in `User-Agent`.
    pub(crate) fn of(info: Option<ClientInfo>, request: &Parts) -> Self {
        let plain = |name| parameter(&request.uri, name).unwrap_or_default();
        let (protocol, is_swift, model) = match info {
            Some(info) => (info.client_protocol, info.sdk() == client_info::Sdk::Swift, info.device_model),
            None => (plain("client_protocol").parse().unwrap_or(0), plain("sdk") == "swift", plain("device_model")),
        };
        let agent = request.headers.get(USER_AGENT).and_then(|value| value.to_str().ok()).unwrap_or_default();
        Self { protocol: protocol.try_into().unwrap_or(0), is_swift, broken_codecs: broken_codecs(agent, &model) }
    }

    pub(super) fn can_publish(&self, codec: &str) -> bool {
        !self.broken_codecs.iter().any(|broken| broken.eq_ignore_ascii_case(codec))
    }
}

/// Applications ask for one codec on all devices, and rely on the server to know the exceptions.
fn broken_codecs(agent: &str, model: &str) -> &'static [&'static str] {
    let is_firefox_on_linux = agent.contains("Firefox/") && (agent.contains("Linux") || agent.contains("Android"));
    match safari_version(agent) {
        Some(version) if version > LAST_SAFARI_WITH_VP9 => &["av1", "vp9"],
        Some(_) => &["av1"],
        None if is_firefox_on_linux || model.eq_ignore_ascii_case("Xiaomi 2201117TI") => &["h264"],
        None => &[],
    }
}

fn safari_version(agent: &str) -> Option<(u32, u32)> {
    // Android's WebView also has a `Version`, and all of Chromium claims to be Safari.
    let (_, rest) =
        agent.split_once(" Version/").filter(|_| agent.contains("Safari/") && !agent.contains("Chrome/"))?;
    let mut numbers = rest.split([' ', '.']).map(|number| number.parse().ok());
    Some((numbers.next()??, numbers.next().flatten().unwrap_or(0)))
}
