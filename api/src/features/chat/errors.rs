//! The errors for rejected commands about chat.

use plenary_directory::state::ChatRejection;

use crate::http::problem::{Code, Problem};

impl From<ChatRejection> for Problem {
    fn from(rejection: ChatRejection) -> Self {
        match rejection {
            ChatRejection::Disabled => {
                Self::new(Code::AccessDenied, "the `features` of this meeting do not allow chat")
            }
            ChatRejection::MessageNotFound => Self::new(
                Code::NotFound,
                "there is no message with this id that you can read: take the `id` from GET …/chat",
            ),
            ChatRejection::NotSender => Self::new(
                Code::AccessDenied,
                "this is not your message: only its sender can edit it, and only its sender and hosts can delete it",
            ),
            ChatRejection::MessagePrivate => Self::new(
                Code::AccessDenied,
                "`reply_to` is a private message: set `to` to the other person in that conversation",
            ),
            ChatRejection::TooManyEmojis { limit } => Self::of_limit(
                "emojis_per_message",
                limit,
                format!("a message can have at most {limit} different reactions: choose an existing one"),
            ),
            ChatRejection::TooManyReactions { limit } => Self::of_limit(
                "chat_reactions",
                limit,
                format!("the messages of a meeting can have at most {limit} reactions in total"),
            ),
            ChatRejection::PrivateChatLimited => {
                let message =
                    "`private_chat` is limited to hosts in this meeting: write to a host or co-host, or to everyone";
                Self::of_field(Code::AccessDenied, "to", "not_allowed", message)
            }
            ChatRejection::RoomChanged => {
                let message = "you have moved to another room: omit `room` to write to your current room";
                Self::of_field(Code::RoomChanged, "room", "changed", message)
            }
        }
    }
}
