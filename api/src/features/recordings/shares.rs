//! `…/recordings/:recording_id/share`: lets people who did not attend play a recording. `…/access`: sets what those
//! who attended get.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use plenary_directory::model::{
    Meeting, MeetingId, Recording, RecordingAccess, RecordingId, RecordingShare, ShareAudience, Timestamp,
};
use plenary_directory::state::{Command, RecordingRejection, ShareCommand, State};
use schemars::JsonSchema;
use serde::Serialize;

use super::routes::check_manager;
use super::view::{if_limited, page_url};
use crate::app::App;
use crate::auth::{Action, User};
use crate::http::body::JsonObject;
use crate::http::caller::IdInMeeting;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::{Fields, Protective};
use crate::http::origin::Site;
use crate::http::participation::ParticipantRequest;
use crate::http::problem::{Code, Problem};
use crate::http::response::{ApiResponse, MessageResponse};

/// The start of the token in a share's link, which distinguishes it from other bearer tokens.
pub(crate) const LINK_PREFIX: &str = "share_";

const AUDIENCES: [(&str, ShareAudience); 4] = [
    ("invitees", ShareAudience::Invitees),
    ("organisation", ShareAudience::Organisation),
    ("organization", ShareAudience::Organisation),
    ("anyone", ShareAudience::Anyone),
];

/// The levels of access. A share can have all but the first.
pub(crate) const RECORDING_ACCESSES: [(&str, RecordingAccess); 4] = [
    ("hosts", RecordingAccess::Hosts),
    ("play", RecordingAccess::Play),
    ("download", RecordingAccess::Download),
    ("tracks", RecordingAccess::Tracks),
];

const ACCESS_DESCRIPTION: &str = "Replaces the meeting's `recording_access` for this recording. It also applies to \
    links that attendees already have, but not to a share, except in a learning platform's meeting. \
    Administrators can do this too.";

const SHARE_DESCRIPTION: &str = "The audience can play the recording and read its transcript, and gets nothing else of \
    the meeting. They use their own token, the token of their email invitation, or for `anyone` the token after \
    `#share=` in `url`. A new expiry or access keeps the link. A new audience, or sharing after the share has ended, creates a \
    new link. Administrators can do this too.";

/// With whom a recording is shared.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "RecordingShare")]
pub(crate) struct ShareView {
    audience: AudienceName,
    /// When the share ends; `null` if it lasts until it is withdrawn.
    expires_at: Option<Timestamp>,
    /// The link for the audience. If that is `anyone`, it contains a secret.
    url: String,
    /// What the audience may do with the recording. Absent if that is `tracks`.
    #[serde(skip_serializing_if = "Option::is_none")]
    access: Option<RecordingAccess>,
}

/// `invitees`: the invited people, whether or not they attended. `organisation`: all users of the tenant, except
/// guests. `anyone`: the invitees, and everyone who has the link.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "ShareAudience")]
pub(crate) enum AudienceName {
    Invitees,
    Organisation,
    Anyone,
}

impl AudienceName {
    pub(crate) const ALL: [Self; 3] = [Self::Invitees, Self::Organisation, Self::Anyone];

    pub(crate) const fn of(audience: ShareAudience) -> Self {
        match audience {
            ShareAudience::Invitees => Self::Invitees,
            ShareAudience::Organisation => Self::Organisation,
            ShareAudience::Anyone => Self::Anyone,
        }
    }
}

impl ShareView {
    pub(super) fn new(app: &App, site: &Site, recording: &Recording, share: &RecordingShare) -> Self {
        let under = if share.hides_meeting { app.codes.of_share(share) } else { recording.meeting };
        let page_url = page_url(app, site, under, recording.id);
        // Browsers don't send fragments, so the secret never appears in the logs of servers and proxies.
        let url = link_token(share).map_or_else(|| page_url.clone(), |token| format!("{page_url}#share={token}"));
        Self {
            audience: AudienceName::of(share.audience),
            expires_at: share.expires_at,
            url,
            access: if_limited(Some(app.directory().read_local().share_access(share))),
        }
    }
}

/// The token that admits anyone; `None` for the other audiences.
pub(super) fn link_token(share: &RecordingShare) -> Option<String> {
    (share.audience == ShareAudience::Anyone).then(|| format!("{LINK_PREFIX}{}", URL_SAFE_NO_PAD.encode(share.secret)))
}

/// Whether a user is in the audience of a share without knowing its link. This also works while the meeting is archived.
pub(crate) fn admits(state: &State, meeting: &Meeting, share: &RecordingShare, user: &User) -> bool {
    match share.audience {
        ShareAudience::Organisation => user.tenant == share.tenant && user.is_member(),
        ShareAudience::Invitees | ShareAudience::Anyone => {
            let standing = user.standing(state, meeting);
            standing.is_invited() && standing.belongs()
        }
    }
}

pub(crate) fn endpoints() -> [Endpoint; 3] {
    const ACCESS: &str = "/api/meeting/{meeting_id}/recordings/{recording_id}/access";
    const SHARE: &str = "/api/meeting/{meeting_id}/recordings/{recording_id}/share";
    let manage = Access::MemberOrAdmin(Action::ManageRecordings);
    [
        Endpoint::put(SHARE, "Share a recording", manage, share).body(read_share).description(SHARE_DESCRIPTION),
        Endpoint::delete(SHARE, "Stop sharing a recording", manage, withdraw).description(
            "Also ends the links to files that the audience has received. Administrators can do this too.",
        ),
        Endpoint::put(ACCESS, "Set the attendees' access to a recording", manage, set_access)
            .body(read_access)
            .description(ACCESS_DESCRIPTION),
    ]
}

async fn set_access(
    IdInMeeting(id): IdInMeeting<RecordingId>,
    request: ParticipantRequest,
    body: JsonObject,
) -> Result<MessageResponse, Problem> {
    let access = body.read(read_access)?;
    check_manager(&request).await?;
    let (meeting, recording) = (request.id, id.ok_or(RecordingRejection::NotFound)?);
    let revision = propose(&request, ShareCommand::SetAccess { meeting, recording, access }).await?;
    Ok(MessageResponse::new(revision, "Access to the recording changed"))
}

async fn share(
    IdInMeeting(id): IdInMeeting<RecordingId>,
    request: ParticipantRequest,
    site: Site,
    body: JsonObject,
) -> Result<ApiResponse<ShareView>, Problem> {
    let (audience, expires_at, access) = body.read(read_share)?;
    check_manager(&request).await?;
    let (app, meeting, recording) = (&request.app, request.id, id.ok_or(RecordingRejection::NotFound)?);
    if expires_at.is_some_and(|end| end <= app.services.clock.now()) {
        let message = "`expires_at` must be in the future";
        return Err(Problem::of_field(Code::ValidationFailed, "expires_at", "out_of_range", message));
    }
    check_platform(&app.directory().read_local(), meeting, recording, audience)?;
    // Cluster version 3 can't store a level, and gives every share this one.
    let has_levels = app.directory().read_local().cluster_version() >= 4;
    let access = access.filter(|access| has_levels || *access != RecordingAccess::Tracks);
    let mut secret = [0; 16];
    aws_lc_rs::rand::fill(&mut secret).map_err(|_| Problem::internal())?;
    let command = ShareCommand::Share { meeting, recording, audience, expires_at, secret, access };
    let revision = propose(&request, command).await?;
    let state = app.directory().read_local();
    let withdrawn = || Problem::new(Code::Conflict, "the share has just been withdrawn: share the recording again");
    let (stored, share) =
        state.recording(meeting, recording).zip(state.recording_share(meeting, recording)).ok_or_else(withdrawn)?;
    Ok(ApiResponse::new(revision, ShareView::new(app, &site, stored, share)).with_message("Recording shared"))
}

/// Refuses a share that would not work, because of what a learning platform has decided about the recording.
fn check_platform(
    state: &State,
    id: MeetingId,
    recording: RecordingId,
    audience: ShareAudience,
) -> Result<(), Problem> {
    let Some(origin) = state.platform_meeting(id) else { return Ok(()) };
    let records = state.recording(id, recording).zip(state.meeting(id));
    let message = if records.is_some_and(|(recording, meeting)| state.is_withheld(recording, meeting)) {
        "this recording is unpublished: publish it in the learning platform first"
    } else if origin.is_protected && audience == ShareAudience::Anyone {
        "the learning platform protects this recording from public links: change that there first"
    } else {
        return Ok(());
    };
    Err(Problem::new(Code::Unprocessable, message))
}

async fn withdraw(
    IdInMeeting(id): IdInMeeting<RecordingId>,
    request: ParticipantRequest,
) -> Result<MessageResponse, Problem> {
    check_manager(&request).await?;
    let (meeting, recording) = (request.id, id.ok_or(RecordingRejection::NotFound)?);
    let revision = propose(&request, ShareCommand::Withdraw { meeting, recording }).await?;
    Ok(MessageResponse::new(revision, "Recording no longer shared"))
}

async fn propose(request: &ParticipantRequest, command: ShareCommand) -> Result<u64, Problem> {
    let context = request.requester.audit_context();
    Ok(request.app.propose(context, Some(request.id), Command::Share(command)).await?.revision)
}

fn read_access(fields: &mut Fields<'_>) -> Option<RecordingAccess> {
    fields.about(
        "access",
        "`hosts`: nothing. `play`: the composite video in a player, and the transcript. `download`: also all `files`. \
         `tracks`: also each person's tracks.",
    );
    let access = fields.choice("access", &RECORDING_ACCESSES);
    fields.require("access", access)
}

fn read_share(fields: &mut Fields<'_>) -> Option<(ShareAudience, Option<Timestamp>, Option<RecordingAccess>)> {
    fields.about("audience", "Who can play the recording, in addition to those who attended.");
    fields.about("expires_at", "When the share ends. Default: when it is withdrawn.");
    let (audience, expires_at) =
        (fields.choice("audience", &AUDIENCES), fields.protective(Protective::EXPIRES_AT, Fields::time));
    fields.about("access", "What the audience may do. Default: that of its current share, or else `play`.");
    let access = fields.protective(Protective::unless("access", "tracks"), |fields, name| {
        fields.choice(name, &RECORDING_ACCESSES[1..])
    });
    fields.require("audience", audience).map(|audience| (audience, expires_at, access))
}
