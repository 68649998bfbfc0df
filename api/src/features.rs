//! The features, each with its REST endpoints (`routes.rs`), its JSON representations (`view.rs`) and its state on this node.
//!
//! A handler reads its request with the extractors in [`crate::http`], queries the directory, and returns a view or a
//! [`crate::http::problem::Problem`].

pub(crate) mod accounts;
pub(crate) mod agenda;
pub(crate) mod analytics;
pub(crate) mod attendance;
pub mod audit;
pub(crate) mod branding;
pub(crate) mod breakouts;
pub(crate) mod calendar_feeds;
pub mod captions;
pub(crate) mod chat;
pub(crate) mod codes;
pub(crate) mod files;
pub(crate) mod handover;
pub(crate) mod integrations;
pub mod jobs;
pub(crate) mod livekit;
pub mod mail;
pub mod meetings;
pub(crate) mod moderation;
pub(crate) mod nodes;
pub(crate) mod notes;
pub(crate) mod participants;
pub(crate) mod platforms;
pub(crate) mod policies;
pub(crate) mod polls;
pub(crate) mod privacy;
pub(crate) mod profiles;
pub mod quality;
pub(crate) mod questions;
pub(crate) mod quotas;
pub(crate) mod reactions;
pub mod recordings;
pub(crate) mod registrations;
pub(crate) mod revocation;
pub(crate) mod scheduling;
pub mod streams;
pub mod summaries;
pub(crate) mod telephone;
pub mod webhooks;
pub(crate) mod webinars;
pub mod whiteboards;

use std::sync::Arc;

use axum::http::Extensions;
use plenary_directory::state::FeatureRejection;

use crate::http::endpoint::{Endpoint, tagged};
use crate::http::problem::Problem;
use crate::limits::rate::Limits;
use codes::guesses::Guesses;
use participants::audience::Audience;
use platforms::documents::Downloads;
use reactions::collector::Reactions;
use recordings::media::IndexCache;
use recordings::playback::Playbacks;
use whiteboards::Whiteboards;
use whiteboards::slides::cache::SlideCache;

/// All endpoints of the REST API. `guest_tokens` is [`crate::settings::Settings::guest_tokens`].
pub(crate) fn endpoints(guest_tokens: bool) -> Vec<Endpoint> {
    let features = [
        tagged("Accounts", accounts::routes::endpoints(guest_tokens)),
        tagged("Accounts", revocation::routes::endpoints()),
        tagged("Accounts", profiles::routes::endpoints()),
        tagged("Accounts", handover::routes::endpoints()),
        tagged("Agenda", agenda::routes::endpoints()),
        tagged("Analytics", analytics::routes::endpoints()),
        tagged("Attendance", attendance::routes::endpoints()),
        tagged("Audit trail", audit::routes::endpoints()),
        tagged("Background jobs", jobs::routes::endpoints()),
        tagged("Branding", branding::routes::endpoints()),
        tagged("Breakout rooms", breakouts::routes::endpoints()),
        tagged("Breakout rooms", breakouts::plans::endpoints()),
        tagged("Calendar feeds", calendar_feeds::routes::endpoints()),
        tagged("Call quality", quality::routes::endpoints()),
        tagged("Captions", captions::routes::endpoints()),
        tagged("Chat", chat::routes::endpoints()),
        tagged("Codes and personal rooms", codes::routes::endpoints()),
        tagged("Files", files::routes::endpoints()),
        tagged("Email", mail::routes::endpoints()),
        tagged("Integrations", integrations::routes::endpoints()),
        tagged("Integrations", integrations::embedding::endpoints()),
        tagged("Learning platforms", platforms::routes::endpoints()),
        tagged("LiveKit", livekit::endpoints()),
        tagged("Meetings", meetings::routes::endpoints()),
        tagged("Moderation", moderation::routes::endpoints()),
        tagged("Nodes", nodes::routes::endpoints()),
        tagged("Participants", participants::routes::endpoints()),
        tagged("Policies", policies::routes::endpoints()),
        tagged("Polls", polls::routes::endpoints()),
        tagged("Privacy", privacy::routes::endpoints()),
        tagged("Questions", questions::routes::endpoints()),
        tagged("Quotas", quotas::routes::endpoints()),
        tagged("Reactions", reactions::routes::endpoints()),
        tagged("Recordings", recordings::routes::endpoints()),
        tagged("Recordings", recordings::playback::endpoints()),
        tagged("Recordings", recordings::transcription::endpoints()),
        tagged("Recordings", summaries::routes::endpoints()),
        tagged("Recordings", recordings::shares::endpoints()),
        tagged("Registrations", registrations::routes::endpoints()),
        tagged("Scheduling", scheduling::routes::endpoints()),
        tagged("Shared notes", notes::routes::endpoints()),
        tagged("Streams", streams::routes::endpoints()),
        tagged("Telephone", telephone::routes::endpoints()),
        tagged("Webhooks", webhooks::routes::endpoints()),
        tagged("Webinars", webinars::routes::endpoints()),
        tagged("Whiteboards", whiteboards::routes::endpoints()),
        tagged("Whiteboards", whiteboards::slides::routes::endpoints()),
        tagged("Whiteboards", whiteboards::slides::conversion::endpoints()),
    ];
    features.into_iter().flatten().collect()
}

/// Creates the in-memory state of the features, which handlers get from [`crate::app::App::feature`].
pub(crate) fn state(limits: Limits, whiteboards: Whiteboards) -> Extensions {
    let mut state = Extensions::new();
    state.insert(Arc::new(Audience::new(limits.viewers)));
    state.insert(Arc::new(Guesses::new(limits.codes)));
    state.insert(Arc::new(Reactions::default()));
    state.insert(Arc::new(IndexCache::default()));
    state.insert(Arc::new(recordings::demand::RecentRequests::default()));
    state.insert(Arc::new(Playbacks::default()));
    state.insert(Arc::new(SlideCache::default()));
    state.insert(Arc::new(Downloads::default()));
    state.insert(Arc::new(notes::SharedNotes::default()));
    state.insert(Arc::new(whiteboards));
    state
}

/// Each feature words its own errors.
impl From<FeatureRejection> for Problem {
    fn from(rejection: FeatureRejection) -> Self {
        match rejection {
            FeatureRejection::Account(rejection) => rejection.into(),
            FeatureRejection::Breakout(rejection) => rejection.into(),
            FeatureRejection::Chat(rejection) => rejection.into(),
            FeatureRejection::File(rejection) => rejection.into(),
            FeatureRejection::Handover(rejection) => rejection.into(),
            FeatureRejection::LiveKit(rejection) => rejection.into(),
            FeatureRejection::Mail(rejection) => rejection.into(),
            FeatureRejection::Notes(rejection) => rejection.into(),
            FeatureRejection::Policy(rejection) => rejection.into(),
            FeatureRejection::Poll(rejection) => rejection.into(),
            FeatureRejection::Question(rejection) => rejection.into(),
            FeatureRejection::Recording(rejection) => rejection.into(),
            FeatureRejection::Registration(rejection) => rejection.into(),
            FeatureRejection::Stream(rejection) => rejection.into(),
            FeatureRejection::Telephone(rejection) => rejection.into(),
            FeatureRejection::Webhook(rejection) => rejection.into(),
            FeatureRejection::Whiteboard(rejection) => rejection.into(),
        }
    }
}
