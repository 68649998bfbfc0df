//! The steps of a run: when each is possible, its requests, and how it changes the facts.

use fastrand::Rng;
use plenary_directory::directory::Directory as _;
use plenary_directory::state::{Command, DesertedMeetings};
use serde_json::{Value, json};

use super::Outcome;
use super::facts::{Facts, Kind, Person, Secret, Status};
use super::school::{School, text};
use crate::support::recorder::Recorder;

#[derive(Debug, Clone, Copy)]
pub(super) enum Step {
    Invite(Person),
    InviteCoHost(Person),
    /// Changes the title, which sends new emails.
    Rename,
    /// The host starts the meeting and joins it.
    Start,
    /// Joins, is admitted if necessary, and connects.
    Join(Person),
    Leave(Person),
    Block(Person),
    Write(Person),
    Record,
    /// Shares the latest recording with anyone.
    Share(Person),
    End,
    EndRehearsal,
    /// Everyone leaves, and some minutes pass.
    Abandon,
    Archive,
    Reopen,
    MakeSecrets(Person),
    Disable(Person),
    Enable(Person),
    Remove(Person),
    Erase(Person),
}

fn people() -> impl Iterator<Item = Person> {
    Person::USERS.into_iter().chain([Person::Addressee, Person::Guest, Person::OtherGuest])
}

impl Step {
    pub(super) fn choose(facts: &Facts, random: &mut Rng) -> Self {
        let general = [
            (6, Self::Rename),
            (40, Self::Start),
            (12, Self::Record),
            (10, Self::End),
            (6, Self::EndRehearsal),
            (5, Self::Abandon),
            (30, Self::Archive),
            (40, Self::Reopen),
        ];
        let personal = people().flat_map(|who| {
            // People are mostly invited beforehand, and removed while they have an unused invitation.
            let meeting = facts.meeting();
            let invites = if meeting.status == Status::Live { 2 } else { 5 };
            let removes = if meeting.invited.contains(&who) && !meeting.has_seen(who) { 20 } else { 2 };
            [
                (invites, Self::Invite(who)),
                (invites, Self::InviteCoHost(who)),
                (8, Self::Join(who)),
                (6, Self::Leave(who)),
                (2, Self::Block(who)),
                (12, Self::Write(who)),
                (10, Self::Share(who)),
                (8, Self::MakeSecrets(who)),
                (1, Self::Disable(who)),
                (15, Self::Enable(who)),
                (removes, Self::Remove(who)),
                (1, Self::Erase(who)),
            ]
        });
        let possible = personal.chain(general).filter(|(_, step)| step.is_possible(facts));
        random.choice(possible.flat_map(|(weight, step)| vec![step; weight]).collect::<Vec<_>>()).unwrap()
    }

    fn is_possible(self, facts: &Facts) -> bool {
        let (meeting, is_room) = (facts.meeting(), facts.kind == Kind::PersonalRoom);
        let (is_live, has_ended) = (meeting.status == Status::Live, meeting.status == Status::Ended);
        let is_present = |who| meeting.present.contains_key(&who);
        let is_welcome = |who| !facts.is_out(who) && !meeting.blocked.contains(&who);
        let is_other_user = |who: Person| who.is_user() && who != Person::Host && !facts.gone.contains(&who);
        match self {
            Self::Invite(who) => {
                let has_address = is_other_user(who) || who == Person::Addressee;
                has_address && is_welcome(who) && !is_room && !has_ended && !meeting.invited.contains(&who)
            }
            // An invitation doesn't change the role of someone who has attended.
            Self::InviteCoHost(who) => Self::Invite(who).is_possible(facts) && !meeting.has_seen(who),
            Self::Rename => !meeting.invited.is_empty() || !is_room && !facts.gone.is_empty(),
            Self::Start => !is_live && (is_room || !has_ended),
            Self::Join(who) => {
                let has_link = who != Person::Addressee || meeting.invited.contains(&who);
                is_live && has_link && is_welcome(who) && !is_present(who)
            }
            Self::Leave(who) | Self::Write(who) => is_present(who),
            Self::Block(who) => is_present(who) && who != Person::Host,
            Self::Record => is_present(Person::Host),
            Self::Share(who) => {
                let manages = who == Person::Host || who.is_admin() || who.is_user() && meeting.co_hosts.contains(&who);
                let latest = meeting.recordings.len().checked_sub(1);
                manages && is_welcome(who) && latest.is_some_and(|latest| !facts.is_shared(facts.current(), latest))
            }
            Self::End | Self::Abandon => is_live,
            Self::EndRehearsal => is_live && facts.kind == Kind::Single,
            Self::Archive => !is_live && meeting.occurrence > 0,
            Self::Reopen => has_ended && !is_room,
            Self::MakeSecrets(who) => {
                let has_some = facts.newest(who, Secret::ApiKey).is_some_and(|key| facts.is_valid(key));
                who.is_admin() && !facts.is_out(who) && !has_some
            }
            Self::Disable(who) => is_other_user(who) && !facts.is_out(who),
            Self::Enable(who) => is_other_user(who) && facts.is_out(who),
            Self::Remove(who) => is_other_user(who) && who.has_account(),
            Self::Erase(who) => is_other_user(who),
        }
    }
}

impl School {
    pub(super) async fn take(&mut self, step: Step) -> Outcome {
        self.facts.now += 1;
        self.advance(1);
        match step {
            Step::Invite(who) => self.invite(who, "attendee").await?,
            Step::InviteCoHost(who) => {
                self.invite(who, "co_host").await?;
                self.facts.meeting_mut().co_hosts.insert(who);
            }
            Step::Rename => {
                self.as_host("PATCH", "", json!({"meeting_name": format!("Class {}", self.facts.now)})).await?;
            }
            Step::Start => self.start().await?,
            Step::Join(who) => self.attend(who).await?,
            Step::Leave(who) => self.leave(who).await?,
            Step::Block(who) => self.block(who).await?,
            Step::Write(who) => self.write(who).await?,
            Step::Record => self.record().await?,
            Step::Share(who) => self.share(who).await?,
            Step::End if self.facts.kind == Kind::Series => self.change_status("/end", Status::Scheduled).await?,
            Step::End => self.change_status("/end", Status::Ended).await?,
            Step::EndRehearsal => self.change_status("/end?keep_scheduled=true", Status::Scheduled).await?,
            Step::Reopen => self.change_status("/reopen", Status::Scheduled).await?,
            Step::Abandon => self.abandon().await?,
            Step::Archive => _ = self.world.archive().await,
            Step::MakeSecrets(who) => self.make_secrets(who).await?,
            Step::Disable(who) => {
                self.oust(who, "POST", &format!("users/{}/disable", self.user_ids[&who])).await?;
                self.facts.disabled.insert(who);
            }
            Step::Enable(who) => self.enable(who).await?,
            Step::Remove(who) => self.delete(who, "accounts").await?,
            Step::Erase(who) => {
                self.delete(who, "people").await?;
                self.facts.erased_at.insert(who, self.facts.now);
            }
        }
        let (now, meeting) = (self.facts.now, self.facts.meeting_mut());
        meeting.last_seen.extend(meeting.present.keys().map(|who| ((*who, meeting.occurrence), now)));
        self.advance(1);
        self.read_mail().await
    }

    fn path(&self, rest: &str) -> String {
        format!("meeting/{}{rest}", self.facts.meeting().id)
    }

    async fn as_host(&self, method: &str, path: &str, body: Value) -> Outcome<Value> {
        self.ask(method, &self.path(path), self.token(Person::Host), body).await
    }

    async fn in_call(&self, who: Person, path: &str, body: Value) -> Outcome<Value> {
        let token = self.facts.newest(who, Secret::RoomToken(self.facts.current())).unwrap();
        self.post(&self.path(path), &token.text, body).await
    }

    async fn invite(&mut self, who: Person, role: &str) -> Outcome {
        let body = json!({"participants": [{"email": who.address(), "role": role}], "send_invitation": true});
        self.as_host("POST", "/participants", body).await?;
        self.facts.meeting_mut().invited.insert(who);
        Ok(())
    }

    /// Every personal link in an email becomes a credential of its recipient.
    async fn read_mail(&mut self) -> Outcome {
        let outbox = self.get("outbox", &self.operator).await?;
        for mail in outbox.as_array().unwrap().iter().map(|entry| &entry["mail"]) {
            if let Some((_, rest)) = mail["text"].as_str().and_then(|text| text.split_once("#invitation=")) {
                let owner = people().find(|who| mail["to"] == who.address()).unwrap();
                self.facts.issue(
                    owner,
                    Secret::MailLink(self.facts.current()),
                    rest.split_whitespace().next().unwrap(),
                );
            }
        }
        Ok(())
    }

    async fn start(&mut self) -> Outcome {
        if self.facts.meeting().status == Status::Ended {
            self.create_meeting().await?;
        }
        self.change_status("/start", Status::Live).await?;
        self.facts.meeting_mut().occurrence += 1;
        self.attend(Person::Host).await
    }

    async fn change_status(&mut self, path: &str, status: Status) -> Outcome {
        self.as_host("POST", path, json!({})).await?;
        self.facts.meeting_mut().status = status;
        self.facts.meeting_mut().present.clear();
        Ok(())
    }

    async fn attend(&mut self, who: Person) -> Outcome {
        let (current, meeting) = (self.facts.current(), self.facts.meeting());
        let kinds = [Secret::UserToken, Secret::MailLink(current), Secret::RejoinToken(current)];
        let own = kinds.into_iter().find_map(|secret| self.facts.newest(who, secret));
        let credential = own.or_else(|| self.facts.newest(Person::Stranger, Secret::None)).unwrap();
        let joined = self.join(meeting, credential).await?;
        let (id, token) = (text(&joined["participant_id"]), text(&joined["access_token"]));
        if joined["status"] == "waiting" {
            self.world.wait_for_host(&meeting.id, id).await;
            self.as_host("POST", "/waiting-room/admit", json!({"participant_ids": [id]})).await?;
        }
        self.connect(token).await?;
        self.facts.meeting_mut().present.insert(who, id.to_owned());
        self.facts.issue(who, Secret::RoomToken(current), token);
        self.facts.issue(who, Secret::RejoinToken(current), text(&joined["rejoin_token"]));
        Ok(())
    }

    async fn leave(&mut self, who: Person) -> Outcome {
        self.facts.meeting_mut().present.remove(&who);
        self.in_call(who, "/leave", json!({})).await.map(drop)
    }

    async fn block(&mut self, who: Person) -> Outcome {
        let meeting = self.facts.meeting_mut();
        meeting.blocked.insert(who);
        meeting.invited.remove(&who);
        let id = meeting.present.remove(&who);
        self.as_host("DELETE", "/participants", json!({"participant_ids": [id]})).await.map(drop)
    }

    async fn abandon(&mut self) -> Outcome {
        for who in self.facts.meeting().present.clone().into_keys() {
            self.leave(who).await?;
        }
        self.advance(125);
        if self.facts.kind == Kind::PersonalRoom {
            self.facts.meeting_mut().status = Status::Ended;
        }
        // In a cluster, the leader does this.
        let state = self.world.directory.read_local();
        let due = DesertedMeetings::default().due(&state, self.world.services.clock.now());
        for end in due.into_iter().filter(|end| matches!(end, Command::PersonalRoom(_))) {
            self.propose(end).await?;
        }
        Ok(())
    }

    async fn write(&mut self, who: Person) -> Outcome {
        let message = self.facts.item(who, &format!("the message of step {:02}", self.facts.now));
        self.in_call(who, "/chat", json!({"message": message.id})).await?;
        self.facts.meeting_mut().messages.push(message);
        Ok(())
    }

    async fn record(&mut self) -> Outcome {
        let started = self.as_host("POST", "/recordings/start", json!({})).await?;
        let (meeting, recording) = (self.facts.meeting(), self.facts.item(Person::Host, text(&started["id"])));
        Recorder::assigned(&self.world, &meeting.id, &recording.id).await.finish(&meeting.present[&Person::Host]).await;
        self.facts.meeting_mut().recordings.push(recording);
        Ok(())
    }

    async fn share(&mut self, who: Person) -> Outcome {
        let latest = self.facts.meeting().recordings.len() - 1;
        let path = self.path(&format!("/recordings/{}/share", self.facts.meeting().recordings[latest].id));
        let share = self.ask("PUT", &path, self.token(who), json!({"audience": "anyone"})).await?;
        self.facts.issue(who, Secret::ShareLink(self.facts.current(), latest), text(&share["url"]));
        Ok(())
    }

    /// Makes secrets with the user token, and then again with the new key, which acts as another user.
    async fn make_secrets(&mut self, who: Person) -> Outcome {
        let mut token = self.token(who).to_owned();
        for depth in 0..2 {
            let name = format!("app-{}-{depth}", self.facts.now);
            let path = format!("accounts/{}/reset-link", self.user_ids[&Person::Host]);
            let reset = self.post(&path, &token, json!({})).await?;
            self.facts.issue(who, Secret::ResetLink, text(&reset["link"]));
            let invited =
                self.post("auth/invitations", &token, json!({"email": format!("{name}@example.org")})).await?;
            self.facts.issue(who, Secret::AccountInvitation, text(&invited["link"]));
            let key = self.post("keys", &token, json!({"name": name, "user_id": name, "user_type": "admin"})).await?;
            text(&key["key"]).clone_into(&mut token);
            self.facts.issue(who, Secret::ApiKey, &token);
        }
        Ok(())
    }

    async fn oust(&mut self, who: Person, method: &str, path: &str) -> Outcome {
        self.facts.ousted_at.insert(who, self.facts.now);
        self.facts.meeting_mut().present.remove(&who);
        self.ask(method, path, &self.operator, Value::Null).await.map(drop)
    }

    async fn enable(&mut self, who: Person) -> Outcome {
        self.post(&format!("users/{}/enable", self.user_ids[&who]), &self.operator, Value::Null).await?;
        self.facts.disabled.remove(&who);
        if who.has_account() { self.sign_in(who).await } else { Ok(()) }
    }

    async fn delete(&mut self, who: Person, collection: &str) -> Outcome {
        self.oust(who, "DELETE", &format!("{collection}/{}", self.user_ids[&who])).await?;
        self.facts.disabled.remove(&who);
        for meeting in &mut self.facts.meetings {
            meeting.forget(who);
        }
        if who.has_account() {
            self.facts.gone.insert(who);
            return Ok(());
        }
        // Their provider still vouches for them, so they come back as a new user.
        self.register(who).await
    }
}
