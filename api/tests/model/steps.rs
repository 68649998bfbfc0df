//! The steps of a run. The submodules send their requests, and note their effects in the facts.

mod accounts;
mod applications;
mod attendees;
mod breakouts;
mod content;
mod entry;
mod meetings;
mod moderation;
mod outsiders;
mod platforms;
mod secrets;
mod sessions;
mod slides;
mod streams;
mod telephone;
mod webinars;

use serde_json::json;

use super::Outcome;
use super::facts::{Limit, Person, Secret, Status, Via};
use super::school::School;

#[derive(Debug, Clone, Copy)]
pub(crate) enum Step {
    Invite(Person),
    InviteWithoutMail(Person),
    InviteCoHost(Person),
    /// Changes the title, which sends new emails.
    Rename,
    Set(Limit),
    Lift(Limit),
    /// Saves a policy that gives everyone all rights, and locks this attendee permission.
    LockPermission(Limit),
    /// The creator starts the meeting and joins it.
    Start,
    /// Starts backstage, and goes live.
    StartBackstage,
    /// Somebody else registers, and is approved and then declined. Registration is off again afterwards.
    Register,
    PlanGroups,
    /// The same, but BigBlueButton's `create` locks the chat of the new meeting.
    StartWithChatLock,
    Rehearse,
    End,
    EndRehearsal,
    /// Everyone leaves, and some minutes pass.
    Abandon,
    /// This many minutes pass, and the leader does what is due.
    Wait(i64),
    Archive,
    Reopen,
    Delete,
    DeleteRoom,
    OpenLiveKitRoom,
    ReplaceApplicationKey,
    Transfer(Person),
    TransferAll(Person),

    /// Tries to enter, and may have to wait or be refused.
    Knock(Person, Via),
    /// The same, but a host admits them if they wait.
    Join(Person, Via),
    /// Joins, and never connects.
    Hesitate(Person),
    /// Joins with a page, whose first track is an unmuted microphone.
    Arrive(Person),
    /// Somebody calls with the meeting's code, is admitted if they wait, and hangs up.
    Dial,
    ReplaceTelephoneCode,
    AddDevice(Person),
    Resume(Person),
    Leave(Person),
    Admit(Person),
    /// This step and the next two name the person's encoder or player, if they have one.
    Move(Person),
    Dismiss(Person),
    Block(Person),
    Unblock(Person),
    Promote(Person),
    Demote(Person),
    PermitCaptions(Person),
    ForbidCaptions(Person),

    /// The person's page tries to send microphone, camera and screen.
    Speak(Person),
    /// A host asks them to turn on the device that this limit forbids.
    Ask(Person, Limit),
    InviteToStage(Person),
    AcceptStage(Person),
    /// This step and the next also end an invitation.
    LeaveStage(Person),
    SendBack(Person),

    /// Opens a breakout room with this person in it.
    OpenBreakout(Person),
    Distribute,
    EnterBreakout(Person),
    LeaveBreakout(Person),
    TimeOutBreakout,
    DeleteBreakout,

    Write(Person),
    /// The first person tries to write privately to the second.
    Whisper(Person, Person),
    /// The creator adds an entry of each kind of content that people post or upload.
    Publish,
    /// Gets a link to the latest file.
    Download(Person),
    Consent(Person),
    MeasureQuality(Person),
    /// Starts the shared notes of a person's room.
    WriteNotes(Person),
    /// The creator adds a deck with a stroke on each page.
    AddSlides,
    /// Shows a page in the creator's room, where everyone opens its drawings.
    ShowSlide(u16),
    /// Tries to draw on the first page.
    Draw(Person),
    /// In a platform's room, this also ends the meeting.
    Record,
    /// This step and the next six concern the latest recording.
    Share(Person),
    Unshare,
    Withhold,
    /// Cuts its beginning, or undoes that.
    SetCut(bool),
    Purge,
    ReleaseSummary(bool),
    EditSummary,
    /// This step and the next two go through the platform.
    ListRecordings(Person),
    SetPublished(bool),
    Protect,
    StartStream,
    StopStream,
    AddTarget(Person),
    RemoveTargets,
    MakeWatchLink(Person),

    SignIn(Person),
    SignOut(Person),
    SignOutAtProvider(Person),
    ForgetPassword(Person),
    ChangePassword(Person),
    SetUserType(Person, &'static str),
    /// An administrator confirms the name in a provider's held sign-in.
    ConfirmName(Person),
    /// Saves the random policy with this seed.
    SetPolicy(u64),
    MakeSecrets(Person),
    MakeFeed(Person),
    MakePasswordLink,
    MakeWebhooks(Person),
    /// Issues a guest's token, and one for another tenant's administrator, who has this person's id and webhooks.
    AddOutsiders(Person),
    DisableOutsiders,
    /// Deletes the person's keys, account invitations, calendar feed and watch link.
    Revoke(Person),
    Disable(Person),
    Enable(Person),
    DisableByProvider(Person),
    EnableByProvider(Person),
    Remove(Person),
    Erase(Person),
    /// The first person continues as the second.
    Link(Person, Person),

    /// Changes nothing, but the probes send every `GET` with this person's tokens.
    Search(Person),
    /// Changes nothing, but the probes try to add each kind of content as this attendee, with and without permission.
    DenyEachKind(Person),
}

impl School {
    /// Takes a step, and checks its effect on the connected clients.
    pub(crate) async fn take(&mut self, step: Step) -> Outcome {
        self.played.push(step);
        self.facts.now += 1;
        self.advance(1);
        Box::pin(self.perform(step)).await.map_err(|difference| self.explain(&difference))?;
        self.facts.settle();
        self.check_sessions().await.map_err(|difference| self.explain(&difference))?;
        self.check_tracks().map_err(|difference| self.explain(&difference))?;
        self.check_notifications().await.map_err(|difference| self.explain(&difference))?;
        self.advance(1);
        self.read_mail();
        Ok(())
    }

    async fn perform(&mut self, step: Step) -> Outcome {
        match step {
            Step::Invite(who) => self.invite(who, "attendee", true).await,
            Step::InviteWithoutMail(who) => self.invite(who, "attendee", false).await,
            Step::InviteCoHost(who) => self.invite(who, "co_host", true).await,
            Step::Rename => self.rename().await,
            Step::Set(limit) => self.change(limit, true).await,
            Step::Lift(limit) => self.change(limit, false).await,
            Step::LockPermission(limit) => self.lock_permission(limit).await,
            Step::Start => self.start(false).await,
            Step::StartBackstage => self.start_backstage().await,
            Step::Register => self.register().await,
            Step::PlanGroups => {
                let plan = json!({"planned_for": "2040-01-01T10:00:00Z", "groups": [{"name": "Pair"}]});
                self.by_host("PUT", "/planned-groups", plan).await.map(drop)
            }
            Step::StartWithChatLock => {
                self.create_application_meeting(true).await?;
                self.start(false).await
            }
            Step::Rehearse => self.start(true).await,
            Step::End if self.facts.kind.is_series() => self.end("POST", "/end", Status::Scheduled).await,
            Step::End => self.end("POST", "/end", Status::Ended).await,
            Step::EndRehearsal => self.end("POST", "/end?keep_scheduled=true", Status::Scheduled).await,
            Step::Reopen => self.end("POST", "/reopen", Status::Scheduled).await,
            Step::Delete => self.end("DELETE", "", Status::Deleted).await,
            Step::Abandon => self.abandon().await,
            Step::Wait(minutes) => self.wait(minutes).await,
            Step::Archive => {
                self.node.world().archive().await;
                Ok(())
            }
            Step::DeleteRoom => self.delete_room().await,
            Step::OpenLiveKitRoom => self.open_livekit_room().await,
            Step::ReplaceApplicationKey => self.replace_application_key().await,
            Step::Transfer(to) => self.transfer(self.path(""), to).await,
            Step::TransferAll(to) => self.transfer(self.user_path("users", self.facts.creator()), to).await,
            Step::Knock(who, via) => self.knock(who, via).await,
            Step::Join(who, via) => self.attend(who, via).await,
            Step::Hesitate(who) => self.hesitate(who).await,
            Step::Arrive(who) => self.arrive(who).await,
            Step::Dial => self.dial().await,
            Step::ReplaceTelephoneCode => self.replace_telephone_code().await,
            Step::AddDevice(who) => self.add_device(who).await,
            Step::Resume(who) => self.resume(who).await,
            Step::Leave(who) => self.leave(who).await,
            Step::Admit(who) => self.admit(who).await,
            Step::Move(who) => self.move_to_waiting_room(who).await,
            Step::Dismiss(who) => self.remove(who, false).await,
            Step::Block(who) => self.remove(who, true).await,
            Step::Unblock(who) => self.unblock(who).await,
            Step::Promote(who) => self.set_role(who, "co_host").await,
            Step::Demote(who) => self.set_role(who, "attendee").await,
            Step::PermitCaptions(who) => self.permit_captions(who, true).await,
            Step::ForbidCaptions(who) => self.permit_captions(who, false).await,
            Step::Speak(who) => self.speak(who).await,
            Step::Ask(who, limit) => self.ask_to_unmute(who, limit).await,
            Step::InviteToStage(who) => self.invite_to_stage(who).await,
            Step::AcceptStage(who) => self.accept_stage(who).await,
            Step::LeaveStage(who) => self.end_stage(who, who).await,
            Step::SendBack(who) => self.end_stage(who, self.facts.creator()).await,
            Step::OpenBreakout(who) => self.open_breakout(who).await,
            Step::Distribute => self.distribute().await,
            Step::EnterBreakout(who) => self.enter_breakout(who).await,
            Step::LeaveBreakout(who) => self.leave_breakout(who).await,
            Step::TimeOutBreakout => self.time_out_breakout().await,
            Step::DeleteBreakout => self.delete_breakout().await,
            Step::Write(who) => self.write(who).await,
            Step::Whisper(from, to) => self.whisper(from, to).await,
            Step::Publish => self.publish().await,
            Step::Download(who) => self.download(who).await,
            Step::Consent(who) => self.by(who, "POST", "/recordings/consent", json!({"consent": true})).await.map(drop),
            Step::WriteNotes(who) => self.write_notes(who).await,
            Step::MeasureQuality(who) => self.measure_quality(who).await,
            Step::AddSlides => self.add_slides().await,
            Step::ShowSlide(page) => self.show_slide(page).await,
            Step::Draw(who) => self.try_drawing(who).await,
            Step::Record => self.record().await,
            Step::Share(who) => self.share(who).await,
            Step::Unshare => self.unshare().await,
            Step::Withhold => self.withhold().await,
            Step::SetCut(cuts) => self.set_cut(cuts).await,
            Step::ReleaseSummary(is_released) => self.release_summary(is_released).await,
            Step::EditSummary => self.edit_summary().await,
            Step::Purge => self.purge().await,
            Step::ListRecordings(who) => self.list_recordings(who).await,
            Step::SetPublished(publishes) => self.set_published(publishes).await,
            Step::Protect => self.protect().await,
            Step::StartStream => self.start_stream().await,
            Step::StopStream => self.stop_stream().await,
            Step::AddTarget(who) => self.add_target(who).await,
            Step::RemoveTargets => self.remove_targets().await,
            Step::MakeWatchLink(who) => self.make_watch_link(who).await,
            Step::SignIn(who) => self.sign_in(who).await,
            Step::SignOut(who) => self.sign_out(who).await,
            Step::SignOutAtProvider(who) => self.sign_out_at_provider(who).await,
            Step::ForgetPassword(who) => self.forget_password(who).await,
            Step::ChangePassword(who) => self.change_password(who).await,
            Step::SetUserType(who, user_type) => self.set_user_type(who, user_type).await,
            Step::ConfirmName(who) => self.confirm_name(who).await,
            Step::SetPolicy(seed) => self.set_policy(seed).await,
            Step::MakeSecrets(who) => self.make_secrets(who).await,
            Step::MakeFeed(who) => self.make_feed(who).await,
            Step::MakePasswordLink => self.make_password_link().await,
            Step::MakeWebhooks(who) => self.make_webhooks(who).await,
            Step::AddOutsiders(namesake) => self.add_outsiders(namesake).await,
            Step::DisableOutsiders => self.disable_outsiders().await,
            Step::Revoke(who) => self.revoke(who).await,
            Step::Disable(who) => self.disable(who).await,
            Step::Enable(who) => self.enable(who).await,
            Step::DisableByProvider(who) => self.disable_by_provider(who).await,
            Step::EnableByProvider(who) => self.enable_by_provider(who).await,
            Step::Remove(who) => self.delete(who, "accounts").await,
            Step::Erase(who) => self.erase(who).await,
            Step::Link(former, heir) => self.link(former, heir).await,
            Step::Search(_) | Step::DenyEachKind(_) => Ok(()),
        }
    }
}

/// Whether a join in this meeting has returned the secret.
fn is_from_join(secret: Secret, meeting: usize) -> bool {
    [Secret::RoomToken, Secret::DeviceToken, Secret::ViewerToken, Secret::RejoinToken]
        .map(|kind| kind(meeting))
        .contains(&secret)
}
