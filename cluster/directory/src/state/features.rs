//! One module per feature, with its commands, queries, binary layouts and tests. [`super::feature`] has what a
//! feature can declare.

pub(crate) mod accounts;
pub(crate) mod agenda;
pub(crate) mod analytics;
pub(crate) mod attendance;
pub(crate) mod audit;
pub(crate) mod branding;
pub(crate) mod breakouts;
pub(crate) mod calendar_feeds;
pub(crate) mod captions;
pub(crate) mod certificates;
pub(crate) mod chat;
pub(crate) mod codes;
pub(crate) mod encryption;
pub(crate) mod files;
pub(crate) mod handover;
pub(crate) mod integrations;
pub(crate) mod livekit;
pub(crate) mod mail;
pub(crate) mod meetings;
pub(crate) mod moderation;
pub(crate) mod nodes;
pub(crate) mod notes;
pub(crate) mod participants;
pub(crate) mod people;
pub(crate) mod placement;
pub(crate) mod platforms;
pub(crate) mod policies;
pub(crate) mod polls;
pub(crate) mod privacy;
pub(crate) mod profiles;
pub(crate) mod quality;
pub(crate) mod questions;
pub(crate) mod quotas;
pub(crate) mod reactions;
pub(crate) mod recordings;
pub(crate) mod registrations;
pub(crate) mod stays;
pub(crate) mod streams;
pub(crate) mod telephone;
pub(crate) mod webhooks;
pub(crate) mod webinars;
pub(crate) mod whiteboards;

use super::Hooks;
use crate::format::enum_layout;

/// The hooks of all features. Add new ones at the end: the order of their events is part of the replicated state, so it
/// must be the same in all releases. The kinds of content are listed in [`super::content::kinds`].
pub(crate) const HOOKS: &[Hooks] = &[
    polls::HOOKS,
    files::HOOKS,
    participants::HOOKS,
    codes::HOOKS,
    agenda::HOOKS,
    calendar_feeds::HOOKS,
    moderation::HOOKS,
    breakouts::HOOKS,
    livekit::HOOKS,
    handover::HOOKS,
    platforms::HOOKS,
    accounts::maker_rights::HOOKS,
    registrations::content::HOOKS,
    telephone::HOOKS,
];

/// The rejection of one feature. All of them share the variant numbers of [`super::Rejection`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(transparent)]
pub enum FeatureRejection {
    Account(#[from] accounts::rejection::AccountRejection),
    Breakout(#[from] breakouts::rejection::BreakoutRejection),
    Chat(#[from] chat::rejection::ChatRejection),
    File(#[from] files::rejection::FileRejection),
    Handover(#[from] handover::rejection::HandoverRejection),
    LiveKit(#[from] livekit::rejection::LiveKitRejection),
    Mail(#[from] mail::rejection::MailRejection),
    Notes(#[from] notes::rejection::NotesRejection),
    Policy(#[from] policies::rejection::PolicyRejection),
    Poll(#[from] polls::rejection::PollRejection),
    Question(#[from] questions::rejection::QuestionRejection),
    Recording(#[from] recordings::rejection::RecordingRejection),
    Registration(#[from] registrations::rejection::RegistrationRejection),
    Stream(#[from] streams::rejection::StreamRejection),
    Telephone(#[from] telephone::rejection::TelephoneRejection),
    Webhook(#[from] webhooks::rejection::WebhookRejection),
    Whiteboard(#[from] whiteboards::rejection::WhiteboardRejection),
}

enum_layout!(FeatureRejection {} nested {
    Account(accounts::rejection::AccountRejection),
    Breakout(breakouts::rejection::BreakoutRejection),
    Chat(chat::rejection::ChatRejection),
    File(files::rejection::FileRejection),
    Handover(handover::rejection::HandoverRejection),
    LiveKit(livekit::rejection::LiveKitRejection),
    Mail(mail::rejection::MailRejection),
    Notes(notes::rejection::NotesRejection),
    Policy(policies::rejection::PolicyRejection),
    Poll(polls::rejection::PollRejection),
    Question(questions::rejection::QuestionRejection),
    Recording(recordings::rejection::RecordingRejection),
    Registration(registrations::rejection::RegistrationRejection),
    Stream(streams::rejection::StreamRejection),
    Telephone(telephone::rejection::TelephoneRejection),
    Webhook(webhooks::rejection::WebhookRejection),
    Whiteboard(whiteboards::rejection::WhiteboardRejection),
});
