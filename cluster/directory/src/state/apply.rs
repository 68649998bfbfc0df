//! Applies proposals to the state.

use std::sync::Arc;

use super::command::feature_command;
use super::features::moderation::removal::Removal;
use super::features::participants::JoinRequest;
use super::{Applied, Command, Event, Proposal, Rejection, State};
use crate::model::{ChatScope, Message, Session, Timestamp};

impl State {
    /// Applies the entry at log index `index`. Total and deterministic: every node that applies the same entries in the
    /// same order computes the same state and the same results.
    ///
    /// Time does not run backwards: a proposal with an earlier timestamp is applied at [`State::now`]. Only
    /// [`Command::SetTimeBack`] corrects a time that is ahead.
    pub fn apply(&mut self, index: u64, proposal: &Proposal) -> Applied {
        self.apply_and_collect(index, proposal, &mut Vec::new())
    }

    /// Like [`State::apply`], and appends the entry's events to `events`, even if they are too many for the outbox.
    pub fn apply_and_collect(&mut self, index: u64, proposal: &Proposal, events: &mut Vec<Arc<Event>>) -> Applied {
        self.advance(index);
        if let Command::RecordPanic { kind, node } = &proposal.command {
            return self.record_panic(proposal, kind, *node);
        }
        self.record_time_jump(proposal);
        self.now = if planted!(TimeGoesBack) { proposal.time } else { self.now.max(proposal.time) };
        if self.totals.created_at == Timestamp::default() {
            self.totals.created_at = self.now;
        }
        self.purge_late_chunk(&proposal.command);
        if let Some(applied) = self.result_of_retry(proposal) {
            return applied;
        }
        let records = self.object_records();
        let applied = self.execute_once(proposal);
        self.settle_usage(&proposal.command);
        self.settle_objects(&records);
        self.store_outcome(proposal.id, &applied);
        events.extend(self.outbox.range((index, 0)..).map(|(_, event)| Arc::clone(event)));
        self.trim_outbox();
        if cfg!(debug_assertions) {
            self.check_after(proposal);
        }
        applied
    }

    /// Executes a proposal, unless it repeats a client's request.
    pub(super) fn execute_once(&mut self, proposal: &Proposal) -> Applied {
        self.result_of_repeated_request(proposal.author.as_deref()).unwrap_or_else(|| self.execute_and_record(proposal))
    }

    /// Executes a proposal. If it succeeds, records it in the audit trail and stores the result for its idempotency
    /// key.
    fn execute_and_record(&mut self, proposal: &Proposal) -> Applied {
        let result = self.check_quotas(&proposal.command).and_then(|()| self.execute_for_author(proposal));
        if result.is_ok() {
            self.note_use(&proposal.command);
            // Many commands can take a role away.
            if let Some(meeting) = proposal.command.meeting() {
                self.clear_backstage(meeting);
            }
        }
        let applied = result.unwrap_or_else(Applied::Rejected);
        if let (Some(author), false) = (&proposal.author, matches!(applied, Applied::Rejected(_))) {
            self.append_audit_entry(author, &proposal.command, &applied);
            if let Some(request) = &author.request {
                self.store_request(request, &proposal.command, &applied);
            }
        }
        applied
    }

    /// Advances the revision for an entry without a proposal.
    pub fn advance(&mut self, index: u64) {
        debug_assert!(index > self.revision || index == 0, "entries are applied in the order of the log");
        self.revision = self.revision.max(index);
    }

    pub(crate) fn execute(&mut self, proposal: &Proposal) -> Result<Applied, Rejection> {
        self.check_resident(&proposal.command)?;
        self.check_policy(proposal)?;
        self.check_uploads(&proposal.command)?;
        match &proposal.command {
            Command::AdmitNode { token, expires, control } => self.admit_node(*token, *expires, *control),
            Command::RegisterNode { node, addresses, workers, zone, version } => {
                let registration = if proposal.id.epoch == 0 { proposal.id.sequence } else { 0 };
                self.register_node(*node, registration, addresses, *workers, zone, version)
            }
            Command::NameNode { node, host, url } => self.name_node(*node, host, url),
            Command::ReportHealth { node, seen, fault } => self.report_health(*node, *seen, *fault),
            Command::ReportDisk { node, disk } => self.report_disk(*node, *disk),
            Command::ReportSettings { node, settings } => self.report_settings(*node, settings),
            Command::RecordKeyReplacement => Ok(Applied::Done),
            Command::RecordPanic { .. } => Err(Rejection::Panicked),
            Command::DrainNode { node, time_ms, rate } => self.drain_node(*node, *time_ms, *rate),
            Command::UndrainNode { node } => self.undrain_node(*node),
            Command::MoveNode { node, addresses, names } => self.move_node(*node, addresses, names),
            Command::NodeDown { node, epoch } => {
                self.node_down(*node, *epoch).inspect(|_| self.announce_streams_on(*node))
            }
            Command::CreateMeeting(new) => self.create_meeting(new),
            Command::UpdateMeeting { meeting, patch, expected } => self.update_meeting(*meeting, patch, *expected),
            Command::DeleteMeeting { meeting } => self.delete_meeting(*meeting),
            Command::StartMeeting { meeting } => self.start_meeting(*meeting),
            Command::EndMeeting { meeting } => self.end_meeting(*meeting),
            Command::JoinMeeting { meeting, participant, user, email, name, role, device, waits } => {
                let request = JoinRequest { name, device, waits: *waits };
                self.join_meeting(*meeting, *participant, user.as_ref(), email.as_deref(), *role, request)
            }
            Command::RejoinAsGuest { meeting, participant, name, device, waits } => {
                self.rejoin_as_guest(*meeting, *participant, JoinRequest { name, device, waits: *waits })
            }
            Command::OpenSession { meeting, participant, session, node, node_epoch, worker } => {
                self.open_session(*meeting, *participant, *session, *node, *node_epoch, *worker)
            }
            Command::ResumeSession { meeting, participant, continues, session, node, node_epoch, worker, tracks } => {
                let session = Session {
                    id: *session,
                    node: *node,
                    node_epoch: *node_epoch,
                    worker: *worker,
                    tracks: tracks.clone(),
                    opened_at: self.now,
                    livekit: None,
                };
                self.resume_session(*meeting, *participant, *continues, session)
            }
            Command::CloseSession { meeting, participant, session, left } => {
                self.close_session(*meeting, *participant, *session, *left)
            }
            Command::PublishTracks { meeting, participant, session, tracks } => {
                self.publish_tracks(*meeting, *participant, *session, tracks)
            }
            Command::MuteTrack { meeting, participant, session, source, muted } => {
                self.mute_track(*meeting, *participant, *session, *source, *muted)
            }
            Command::Batch(commands) => Ok(self.execute_batch(proposal, commands)),
            Command::RemoveNode { node, while_up } => self.remove_node(*node, *while_up),
            Command::SetAudience { meeting, node, node_epoch, size } => {
                self.set_audience(*meeting, *node, *node_epoch, *size)
            }
            Command::PlaceMeeting { meeting, nodes, expected, seen } => {
                self.place_meeting(*meeting, nodes, *expected, *seen)
            }
            Command::UpdatePerson(person) => self.update_person(person),
            Command::AddParticipants { meeting, people, notify } => {
                self.add_participants(*meeting, people, *notify).map(Applied::Participants)
            }
            Command::RemoveParticipants { meeting, participants, invited, reason, may_return } => {
                let removal = if *may_return { Removal::Dismiss } else { Removal::Block };
                self.remove_participants(*meeting, participants, invited, reason, removal, proposal.user())
            }
            Command::MoveToWaitingRoom { meeting, participants } => self.move_to_waiting_room(*meeting, participants),
            Command::UnblockParticipants { meeting, participants } => self.unblock_participants(*meeting, participants),
            Command::SetRole { meeting, participant, role } => {
                self.set_role(*meeting, *participant, *role, proposal.user())
            }
            Command::CreateKey(key) => self.create_key(key, proposal.user()),
            Command::RevokeKey { tenant, key } => self.revoke_key(tenant, *key),
            Command::SendMessage { meeting, message, participant, to, text, reply_to, mentions, files, scope } => {
                let message = Message {
                    id: *message,
                    participant: *participant,
                    name: String::new(),
                    text: text.to_string(),
                    to: *to,
                    scope: ChatScope::default(),
                    sent_at: self.now,
                    reply_to: *reply_to,
                    mentions: mentions.clone(),
                    files: Vec::new(),
                    edited_at: None,
                    deleted_by: None,
                    changed: 0,
                };
                self.send_message(*meeting, message, *scope, files)
            }
            Command::EditMessage { meeting, message, participant, text, mentions } => {
                self.edit_message(*meeting, *message, *participant, text, mentions)
            }
            Command::DeleteMessage { meeting, message, participant, is_host } => {
                self.delete_message(*meeting, *message, *participant, *is_host)
            }
            Command::ReactToMessage { meeting, message, participant, emoji, is_added } => {
                self.react_to_message(*meeting, *message, *participant, emoji, *is_added)
            }
            Command::PauseMeeting { meeting, paused } => self.pause_meeting(*meeting, *paused),
            Command::LeaveMeeting { meeting, participant } => self.leave_meeting(*meeting, *participant),
            Command::StartWaiting { meeting, participant, wait, node, node_epoch } => {
                self.start_waiting(*meeting, *participant, *wait, *node, *node_epoch)
            }
            Command::AdmitParticipants { meeting, participants, admitted } => {
                self.admit_participants(*meeting, participants.as_deref(), *admitted, proposal.author.as_deref())
            }
            Command::RenameParticipant { meeting, participant, name, by_themselves } => {
                self.rename_participant(*meeting, *participant, name, *by_themselves)
            }
            Command::WriteToWaitingRoom { meeting, name, text } => {
                self.write_to_waiting_room(*meeting, name, text, proposal.user())
            }
            Command::MuteParticipants { meeting, participants, except, source, muted, all_tracks } => {
                self.mute_participants(*meeting, participants.as_deref(), *except, *source, *muted, *all_tracks)
            }
            Command::ForgetPerson { tenant, user, alias, pseudonyms } => {
                self.forget_person(tenant, user, alias, pseudonyms)
            }
            Command::InviteByMail { meeting, people, notify, from, message, quota } => {
                self.invite_by_mail(*meeting, people, *notify, from, *quota, message)
            }
            Command::SendReminders { meeting, start } => self.send_reminders(*meeting, *start),
            Command::RecordMailAttempt { mail, status, fault, refused_since, pause } => {
                self.record_mail_attempt(*mail, *status, *refused_since, fault.as_deref(), pause.as_ref())
            }
            Command::RetryMails { tenant, mails } => Ok(self.retry_mails(tenant, mails.as_deref())),
            Command::SetHands { meeting, participants, raised } => {
                self.set_hands(*meeting, participants.as_deref(), *raised)
            }
            Command::SetSpotlight { meeting, participant, spotlighted } => {
                self.set_spotlight(*meeting, *participant, *spotlighted)
            }
            Command::SetStage { meeting, participant, stage } => self.set_stage(*meeting, *participant, *stage),
            Command::SetAttributes { meeting, participant, changes } => {
                self.set_attributes(*meeting, *participant, changes)
            }
            Command::React { meeting, room, reactions, people } => self.react(*meeting, *room, reactions, people),
            Command::SetClusterVersion { version } => Ok(self.set_cluster_version(*version)),
            Command::UndoJoins { before } => Ok(self.undo_joins(*before)),
            Command::PromoteSuccessor { meeting, participant } => self.promote_successor(*meeting, *participant),
            Command::ConfirmTime { time } => self.confirm_time(*time),
            Command::SetTimeBack { to } => Ok(self.set_time_back(*to)),
            Command::ExpireOccurrences { meeting, before } => self.expire_occurrences(*meeting, *before),
            Command::ForgetMove { meeting, participant, from } => Ok(self.forget_move(*meeting, *participant, *from)),
            Command::RecordQuality { node, reports } => Ok(self.record_quality(*node, reports)),
            Command::SetBranding { tenant, branding } => Ok(self.set_branding(tenant, branding)),
            feature_command!() => {
                let command = proposal.command.of_feature().expect("the pattern lists the same variants");
                command.execute(self, proposal.author.as_deref())
            }
        }
    }
}
