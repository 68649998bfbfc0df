//! Consent to being recorded.

use plenary_directory::model::{
    ConsentAnswer, ConsentSource, ExternalProcessing, MeetingId, ParticipantId, RecordingId,
};
use plenary_directory::state::{Command, ConsentCommand, ContentKind, State};

use super::routes::{check_manager, find, read_choice};
use super::shares::AudienceName;
use super::summary::{consent_name, is_recorded};
use super::view::{ConsentView, GivenConsent, MeetingConsents, RecordingNotice};
use crate::app::App;
use crate::auth::Action;
use crate::auth::audit::AuditContext;
use crate::client_address::ClientAddress;
use crate::http::access::find_state;
use crate::http::body::JsonObject;
use crate::http::caller::{MeetingPath, count_anonymous};
use crate::http::fields::Fields;
use crate::http::page::Page;
use crate::http::participation::ParticipantRequest;
use crate::http::problem::Problem;
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, Paged};
use crate::http::revision::Consistency;

/// `GET …/notice`: tells people before they join whether the meeting is recorded. They may have no token yet.
pub(crate) async fn notice(
    app: App,
    MeetingPath(id): MeetingPath,
    address: ClientAddress,
    consistency: Consistency,
) -> Result<ApiResponse<RecordingNotice>, Problem> {
    count_anonymous(&app, address)?;
    let is_known = |state: &State| state.meeting(id).map(drop).ok_or_else(Problem::meeting_not_found);
    let state = find_state(&app, consistency, is_known).await?;
    let notice = RecordingNotice {
        is_active: is_recorded(&state, id, None),
        consent_needed: state.needs_consent(id),
        live_captions: state.live_captions(id).is_some(),
        may_be_shared_with: AudienceName::ALL,
        external_processing: app.settings.external_processing.filter(|_| state.records_jobs()).map(Into::into),
    };
    Ok(ApiResponse::new(state.revision(), notice))
}

/// `POST …/consent`: stores the caller's answer.
pub(crate) async fn answer(
    request: ParticipantRequest,
    body: JsonObject,
) -> Result<ApiResponse<GivenConsent>, Problem> {
    let (agrees, external) = body.read(read_answer)?;
    let state = request.check(Action::TakePart).await?;
    let participant = request.participant(&state).ok_or_else(|| request.not_connected())?.id;
    let context = request.requester.audit_context();
    let (meeting, answer, given_by) = (request.id, answer_of(agrees), ConsentSource::Person);
    let command = Command::Consent(ConsentCommand::Answer { meeting, participant, answer, given_by, external });
    let revision = request.app.propose(context, Some(meeting), command).await?.revision;
    let message = if agrees { "You are recorded" } else { "You are not recorded" };
    Ok(ApiResponse::new(revision, GivenConsent { consent: consent_name(answer) }).with_message(message))
}

/// Stores the answer in a program's `recording_consent`, which never lets anything leave the cluster.
pub(crate) async fn give_consent(
    app: &App,
    context: AuditContext<'_>,
    meeting: MeetingId,
    participant: ParticipantId,
    agrees: bool,
) -> Result<(), Problem> {
    let (answer, given_by) = (answer_of(agrees), ConsentSource::Program);
    let command = ConsentCommand::Answer { meeting, participant, answer, given_by, external: None };
    app.propose(context, Some(meeting), Command::Consent(command)).await?;
    Ok(())
}

const fn answer_of(agrees: bool) -> ConsentAnswer {
    if agrees { ConsentAnswer::Agreed } else { ConsentAnswer::Declined }
}

/// `GET …/consents`: lists all answers, and the connected participants who have not answered. Answers remain listed
/// after the meeting.
pub(crate) async fn list(request: ParticipantRequest, query: Parameters) -> Result<Paged<MeetingConsents>, Problem> {
    let (recording, page) = parameters(query, |fields| Some(read_query(fields)))?;
    if let Some(recording) = recording {
        return list_proofs(&request, recording, &page).await;
    }
    let state = request.check(ContentKind::Consents.readers()).await?;
    let people = state.participants_after(request.id, page.after().copied());
    let answers = people.filter_map(|one| {
        let consent = state.last_consent(request.id, one.id);
        let consent = consent.filter(|consent| state.is_of_latest_occurrence(request.id, consent.occurrence));
        let consent = consent.filter(|consent| !consent.has_lapsed || one.session.is_none());
        (consent.is_some() || one.session.is_some()).then(|| (one.id, ConsentView::new(one, consent)))
    });
    let (answers, next) = page.take_from(answers, |(id, _)| *id);
    let answers = answers.into_iter().map(|(_, answer)| answer);
    Ok(ApiResponse::new(state.revision(), MeetingConsents { consents: answers.collect() }).with_next_cursor(next))
}

/// `GET …/consents?recording_id=…`: lists every answer that was valid while that recording ran.
async fn list_proofs(
    request: &ParticipantRequest,
    recording: RecordingId,
    page: &Page<ParticipantId>,
) -> Result<Paged<MeetingConsents>, Problem> {
    let watcher = check_manager(request).await?;
    let state = request.app.directory().read_linearizable().await?;
    let recording = find(&state, request, watcher, Some(recording))?;
    let people = state.participants_after(request.id, page.after().copied());
    let proofs = people.filter_map(|one| Some((one, state.proof_of_consent(recording, one.id)?)));
    let (proofs, next) = page.take_from(proofs, |(one, _)| one.id);
    let answers = proofs
        .into_iter()
        .flat_map(|(one, proof)| proof.answers.iter().map(move |answer| ConsentView::new(one, Some(answer))));

    Ok(ApiResponse::new(state.revision(), MeetingConsents { consents: answers.collect() }).with_next_cursor(next))
}

pub(crate) fn read_answer(fields: &mut Fields<'_>) -> Option<(bool, Option<ExternalProcessing>)> {
    fields.about("consent", "Whether you consent to being recorded.");
    let agrees = fields.boolean("consent");
    fields.about("external_processing", "What may be sent to other servers, as in the notice. Default: nothing.");
    let external = fields
        .choice("external_processing", &[("text", ExternalProcessing::Text), ("speech", ExternalProcessing::Speech)]);
    Some((fields.require("consent", agrees)?, external))
}

pub(crate) fn read_query(fields: &mut Fields<'_>) -> (Option<RecordingId>, Page<ParticipantId>) {
    (read_choice(fields), Page::read_or_all(fields))
}
