//! The errors for commands that a policy rejects.

use plenary_directory::model::Right;
use plenary_directory::state::PolicyRejection;
use plenary_protocol::ErrorCode;

use crate::http::problem::{Code, Problem};

impl From<PolicyRejection> for Problem {
    fn from(rejection: PolicyRejection) -> Self {
        let lacks = |who: &str, right: Right| {
            let (action, name) = (description(right), right.name());
            format!("does not let {who} {action}: ask an administrator for the right `{name}`")
        };
        let (path, fault, cause) = match rejection {
            PolicyRejection::AuthorLacks { right } => ("policy", right.name(), lacks("your role", right)),
            PolicyRejection::CreatorLacks { right } => ("policy", right.name(), lacks("the meeting's creator", right)),
            PolicyRejection::CannotHost => ("policy", "cannot_host", lacks("this person", Right::Host)),
            PolicyRejection::Locked { setting } => {
                let name = setting.name();
                (name, "locked", format!("locks `{name}`: keep its default, or ask an administrator"))
            }
        };
        Self::of_field(Code::PolicyDenied, path, fault, format!("your organisation's policy {cause}"))
            .in_signalling(ErrorCode::AccessDenied)
    }
}

const fn description(right: Right) -> &'static str {
    match right {
        Right::Host => "host meetings",
        Right::CreateMeetings => "create meetings",
        Right::PersonalRoom => "have a personal room",
        Right::InviteOutsiders => "invite people outside the organisation",
        Right::AdmitGuests => "admit guests",
        Right::Record => "record meetings",
        Right::SharePublicly => "share recordings with anyone",
        Right::Encrypt => "use end-to-end encryption",
        Right::Stream => "stream meetings",
        Right::SearchUsers => "search for users",
        Right::EraseSelf => "erase your own data",
        Right::RenameSelf => "change your name",
        Right::AdmitCallers => "let people join by telephone",
    }
}
