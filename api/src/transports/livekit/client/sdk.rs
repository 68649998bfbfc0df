//! What a client's SDK and device can do, as its request to connect says.

use axum::http::header::USER_AGENT;
use axum::http::request::Parts;
use livekit_protocol::{ClientInfo, client_info};
use plenary_directory::model::SessionOptions;

use super::OUTAGE;
use crate::transports::livekit::access::parameter;

/// The last version of Safari whose VP9 encoder makes valid SVC layers.
const LAST_SAFARI_WITH_VP9: (u32, u32) = (18, 3);

#[derive(Debug)]
pub(crate) struct Sdk {
    /// The version of the protocol between clients.
    pub(super) protocol: u32,
    pub(super) is_swift: bool,
    /// Go clients are built on Pion.
    pub(super) is_go: bool,
    /// The codecs that the device offers, but can't encode properly.
    broken_codecs: &'static [&'static str],
}

impl Sdk {
    /// Older clients use plain parameters instead of `info`. Browsers name themselves only in `User-Agent`.
    pub(crate) fn of(info: Option<ClientInfo>, request: &Parts) -> Self {
        let plain = |name| parameter(&request.uri, name).unwrap_or_default();
        let (protocol, sdk, model) = match info {
            Some(info) => (info.client_protocol, Some(info.sdk()), info.device_model),
            None => {
                let sdk = client_info::Sdk::from_str_name(&plain("sdk").to_uppercase());
                (plain("client_protocol").parse().unwrap_or(0), sdk, plain("device_model"))
            }
        };
        let agent = request.headers.get(USER_AGENT).and_then(|value| value.to_str().ok()).unwrap_or_default();
        Self {
            protocol: protocol.try_into().unwrap_or(0),
            is_swift: sdk == Some(client_info::Sdk::Swift),
            is_go: sdk == Some(client_info::Sdk::Go),
            broken_codecs: broken_codecs(agent, &model),
        }
    }

    /// The SDKs choose their own tracks and define their own packets. They may encrypt frames, which a browser can't
    /// decrypt if they are wrapped in RED.
    pub(super) const fn session_options(&self) -> SessionOptions {
        SessionOptions {
            bound_slots: true,
            opaque_data: true,
            without_red: true,
            outage: OUTAGE,
            prompts_nomination: self.is_go,
        }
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
