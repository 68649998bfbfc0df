//! The parameters of a join.

use plenary_directory::model::{Device, IdempotencyKey, KeyId};

use crate::auth::{Rejoin, invitation_token};
use crate::client_address::ClientAddress;
use crate::http::fields::Fields;

/// The maximum length of a display name in characters.
pub(crate) const MAX_NAME_LENGTH: usize = 100;

/// The maximum length of `capabilities` in bytes of JSON.
const MAX_CAPABILITIES_BYTES: usize = 4 * 1024;

#[derive(Debug)]
pub(crate) struct JoinRequest {
    pub(crate) name: String,
    pub(crate) password: Option<String>,
    /// An application of the tenant has granted access to this meeting, so no password is needed.
    pub(crate) is_vouched_for: bool,
    pub(crate) device: Device,
    /// Join as a separate participant in addition to the user's own: a WHIP or WHEP client, or a second device.
    pub(crate) separate: bool,
    /// Join as a viewer: counted, but not in the list of participants.
    pub(crate) audience: bool,
    /// The IP address of the client.
    pub(crate) address: ClientAddress,
    /// The token from the link of an invitation email, or the secret of the link that bypasses the password.
    pub(crate) invitation: Option<String>,
    /// Makes a guest's join idempotent. Without it, a repeated request would create another participant.
    pub(crate) request: Option<IdempotencyKey>,
    /// The rejoin token of a returning participant.
    pub(crate) rejoin: Option<Rejoin>,
    /// The API key with whose revocation the room token ends.
    pub(crate) key: Option<KeyId>,
    /// Whether an automated client consents to having its media recorded.
    pub(crate) recording_consent: Option<bool>,
    /// Likewise, to having it streamed.
    pub(crate) streaming_consent: Option<bool>,
}

impl JoinRequest {
    /// Reads the body. `known_name` applies if the request has no name.
    pub(crate) fn read(fields: &mut Fields<'_>, known_name: Option<String>) -> Option<Self> {
        fields.about("participant_name", "The display name in the meeting. Default: the name in the token.");
        fields.about("meeting_password", "The meeting's password, if it has one. Invited people don't need it.");
        fields.about("device_info", "The participant's device.");
        fields.about("audience", "Join as a viewer, who is neither listed nor counted in `max_participants`.");
        fields.about("recording_consent", "An automated client's consent to be recorded. People are asked instead.");
        fields.about("streaming_consent", "An automated client's consent to be streamed. People are asked instead.");
        fields.about("invitation", "The text after `#invitation=` in an invitation link. It replaces the password.");
        fields.about(
            "second_device",
            "Join in addition to the caller's connected client, which keeps its session. Needs a user. Can't vote or \
             moderate.",
        );
        let name = fields.text("participant_name", 1..=MAX_NAME_LENGTH).or(known_name);
        // Avoid `require`, because the OpenAPI document must show the name as optional for callers with a user token.
        if name.is_none() && !fields.has_error("participant_name") {
            fields.add_error("participant_name", "required", "`participant_name` is required without a user token");
        }
        let password = fields.password("meeting_password", 0..=128);
        let device = fields.object("device_info", |inner| {
            // The capabilities are not stored: clients negotiate them in SDP.
            inner.about("capabilities", "The client's capabilities. Accepted, but not stored.");
            inner.about("platform", "The platform, such as `web`; shown to hosts.");
            inner.about("browser", "The browser, such as `chrome`; shown to hosts.");
            inner.free_object("capabilities", MAX_CAPABILITIES_BYTES);
            Device {
                platform: inner.text("platform", 0..=100).unwrap_or_default(),
                browser: inner.text("browser", 0..=100).unwrap_or_default(),
                ..Device::default()
            }
        });
        let audience = fields.boolean("audience").unwrap_or(false);
        let is_second = fields.boolean("second_device").unwrap_or(false);
        if is_second && audience {
            let message = "a viewer can't be a second device: leave out `second_device` or `audience`";
            fields.add_error("second_device", "not_allowed", message);
        }
        let device = device.unwrap_or_default();
        let recording_consent = fields.boolean("recording_consent");
        let streaming_consent = fields.boolean("streaming_consent");
        let invitation = fields.text("invitation", 1..=2048).map(|text| invitation_token(&text).to_owned());
        name.map(|name| Self {
            name,
            password,
            device: if is_second { Device { platform: Device::SECOND.to_owned(), ..device } } else { device },
            separate: is_second,
            audience,
            address: ClientAddress::default(),
            invitation,
            request: None,
            rejoin: None,
            key: None,
            recording_consent,
            streaming_consent,
            is_vouched_for: false,
        })
    }

    pub(super) fn is_second_device(&self) -> bool {
        self.separate && self.device.platform == Device::SECOND
    }

    /// Whether this is a WHIP or WHEP client.
    pub(super) fn is_encoder_or_player(&self) -> bool {
        self.separate && !self.is_second_device()
    }
}
