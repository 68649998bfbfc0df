//! The caller who wants to play recordings: a participant, or someone with whom a recording is shared.

use std::sync::Arc;

use aws_lc_rs::constant_time::verify_slices_are_equal;
use axum::extract::{FromRequestParts, Path};
use axum::http::request::Parts;
use plenary_directory::model::{MeetingId, Recording, RecordingAccess, RecordingId, RecordingShare, ShareAudience};
use plenary_directory::state::{RecordingRejection, State};

use super::shares::{LINK_PREFIX, admits, link_token};
use crate::app::App;
use crate::auth::credential::Credential;
use crate::auth::playback_link::PlaybackLink;
use crate::auth::recordings::Watcher;
use crate::auth::{Action, TokenError, User};
use crate::client_address::ClientAddress;
use crate::http::access::find_state;
use crate::http::caller::{MeetingPath, bearer_token, count_anonymous};
use crate::http::participation::ParticipantRequest;
use crate::http::problem::{Code, Problem};
use crate::http::revision::Consistency;
use crate::input;

/// Extracts the caller of a request that only reads recordings.
pub(crate) struct Reader {
    pub(crate) app: App,
    pub(crate) meeting: MeetingId,
    /// The id in the path: that of the meeting, or of a share.
    pub(crate) known_id: MeetingId,
    proof: Proof,
}

enum Proof {
    /// A user token, a room token or a rejoin token.
    Participant(Box<ParticipantRequest>),
    /// The token from the link in an email invitation, which proves this address.
    Invitation(String),
    /// The token from the link of a share.
    Share(String),
    /// The token from a learning platform's link.
    Playback(PlaybackLink),
    /// The key of a link to one file.
    File(Watcher),
}

impl Proof {
    /// `None` for a token that is not from a link.
    fn from_link(app: &App, token: &str, meeting: MeetingId) -> Result<Option<Self>, Problem> {
        match token.strip_prefix(LINK_PREFIX).map(|rest| app.tokens.verify_playback_link(rest)) {
            None => Ok(app.tokens.verify_invited(token, meeting).map(Self::Invitation)),
            Some(Ok(link)) => Ok(Some(Self::Playback(link))),
            Some(Err(TokenError::Expired)) => Err(Problem::new(
                Code::TokenExpired,
                "this link has expired: open the recording again from your course",
            )),
            Some(Err(_)) => Ok(Some(Self::Share(token.to_owned()))),
        }
    }
}

impl FromRequestParts<App> for Reader {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let MeetingPath(meeting) = MeetingPath::from_request_parts(parts, app).await?;
        let from_link = bearer_token(parts)?.map_or(Ok(None), |token| Proof::from_link(app, token, meeting))?;
        let proof = if let Some(proof) = from_link {
            let Ok(address) = ClientAddress::from_request_parts(parts, app).await;
            count_anonymous(app, address)?;
            proof
        } else {
            Proof::Participant(Box::new(ParticipantRequest::from_request_parts(parts, app).await?))
        };
        let path = Path::<Vec<String>>::from_request_parts(parts, app).await.ok();
        let known_id = path.and_then(|Path(texts)| input::id(texts.first()?)).ok_or_else(Problem::meeting_not_found)?;
        Ok(Self { app: app.clone(), meeting, known_id, proof })
    }
}

impl Reader {
    /// The owner of a verified link to a file.
    pub(crate) async fn of_file_link(app: &App, known_id: MeetingId, watcher: Watcher) -> Self {
        let meeting = app.codes.behind_share(known_id).await;
        Self { app: app.clone(), meeting, known_id, proof: Proof::File(watcher) }
    }

    /// The request, if the caller has sent a token of their own.
    pub(crate) fn request(&self) -> Option<&ParticipantRequest> {
        match &self.proof {
            Proof::Participant(request) => Some(request),
            Proof::Invitation(_) | Proof::Share(_) | Proof::Playback(_) | Proof::File(_) => None,
        }
    }

    /// Returns a state in which the caller belongs to the meeting, or may see one of its recordings.
    pub(crate) async fn state(&self, consistency: Consistency) -> Result<Arc<State>, Problem> {
        let sees_one = |state: &State| self.visible(state).next().is_some();
        let check = |state: &State| {
            self.own_watcher(state).map(drop).or_else(|error| sees_one(state).then_some(()).ok_or(error))
        };
        find_state(&self.app, consistency, check).await
    }

    /// The recordings that the caller may see, oldest first.
    pub(crate) fn visible<'s>(&self, state: &'s State) -> impl Iterator<Item = (&'s Recording, Watcher)> {
        let own = self.own_watcher(state).ok();
        state.recordings(self.meeting).filter_map(move |one| Some((one, self.watcher_of(state, one, own)?)))
    }

    /// Finds a recording that the caller may see. Hidden recordings cause the same error as nonexistent ones.
    pub(crate) async fn find(
        &self,
        consistency: Consistency,
        id: Option<RecordingId>,
    ) -> Result<(Arc<State>, Recording, Watcher), Problem> {
        let find = |state: &State| {
            let own = self.own_watcher(state);
            let recording = id.and_then(|id| state.recording(self.meeting, id));
            let found =
                recording.and_then(|one| Some((one.clone(), self.watcher_of(state, one, own.as_ref().ok().copied())?)));
            found.ok_or_else(|| own.err().unwrap_or_else(|| RecordingRejection::NotFound.into()))
        };
        let state = find_state(&self.app, consistency, |state| find(state).map(drop)).await?;
        let (recording, watcher) = find(&state)?;
        Ok((state, recording, watcher))
    }

    /// What the caller is in the meeting, regardless of shares.
    fn own_watcher(&self, state: &State) -> Result<Watcher, Problem> {
        match &self.proof {
            Proof::Participant(request) => request.watcher_in(state),
            Proof::File(watcher) if !watcher.is_by_share() => Ok(*watcher),
            Proof::Invitation(_) | Proof::Share(_) | Proof::Playback(_) | Proof::File(_) => {
                Err(RecordingRejection::NotFound.into())
            }
        }
    }

    /// The caller's own right to a recording comes first, because a share has no chat, polls or questions. Only those
    /// who can't download these anyway get a share that allows more.
    fn watcher_of(&self, state: &State, recording: &Recording, own: Option<Watcher>) -> Option<Watcher> {
        let (meeting, now) = (state.meeting(self.meeting)?, self.app.services.clock.now());
        if let Proof::File(watcher) = self.proof {
            Credential::RecordingLink(watcher, recording, meeting).check(state, now).ok()?;
        }
        let by_share = || {
            if let Proof::Playback(link) = &self.proof {
                return Credential::PlaybackLink(link, recording, meeting)
                    .check(state, now)
                    .ok()
                    .map(|()| link.watcher());
            }
            if let Proof::File(watcher @ Watcher::Platform { .. }) = self.proof {
                return Some(watcher);
            }
            let share = state.recording_share(self.meeting, recording.id)?;
            let is_admitted = Credential::Share(share, recording, meeting).check(state, now).is_ok()
                && self.is_in_audience(state, share);
            is_admitted.then_some(Watcher::Shared(share.revision))
        };
        let own_access = own.and_then(|own| own.access(state, recording));
        if own_access >= Some(RecordingAccess::Download) {
            return own;
        }
        let better = by_share().filter(|shared| shared.access(state, recording) > own_access);
        better.or_else(|| own.filter(|_| own_access.is_some()))
    }

    fn is_in_audience(&self, state: &State, share: &RecordingShare) -> bool {
        let Some(meeting) = state.meeting(self.meeting) else { return false };
        match &self.proof {
            Proof::Participant(request) => {
                let is_invited_guest = || {
                    let is_admitted =
                        request.participant(state).is_some() && request.may(state, Action::ViewRecordings);
                    let is_invited =
                        is_admitted && request.standing(state).is_some_and(|standing| standing.is_invited());
                    is_invited && share.audience != ShareAudience::Organisation
                };
                request.user().map_or_else(is_invited_guest, |user| admits(state, meeting, share, user))
            }
            Proof::Invitation(address) => {
                User::invited_at(state, meeting, address).is_some_and(|guest| admits(state, meeting, share, &guest))
            }
            Proof::Share(token) => {
                link_token(share).is_some_and(|own| verify_slices_are_equal(own.as_bytes(), token.as_bytes()).is_ok())
            }
            Proof::Playback(_) => false,
            Proof::File(watcher) => *watcher == Watcher::Shared(share.revision),
        }
    }
}
