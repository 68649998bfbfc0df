//! Searches the response to every `GET` of the OpenAPI description for markers, so a new route needs no change here.

use serde_json::{Value, json};

use super::{Claim, compare};
use crate::model::Outcome;
use crate::model::content::describe;
use crate::model::facts::{Beginning, Content, Credential, Deck, Item, Meeting, Person, Secret};
use crate::model::node::text;
use crate::model::school::School;
use crate::support::{Answer, conformance};

impl School {
    /// Uses the person's newest token of each kind, even if it is revoked.
    pub(super) async fn search_routes(&self, who: Person) -> Outcome {
        let (current, meeting) = (self.facts.current(), self.facts.meeting());
        let for_signalling = [Secret::RoomToken(current), Secret::ViewerToken(current)];
        let for_joining = [Secret::None, Secret::UserToken, Secret::RejoinToken(current), Secret::JoinLink(current)];
        for secret in
            for_joining.into_iter().chain([Secret::OtherTenantsToken, Secret::GuestToken]).chain(for_signalling)
        {
            let Some(credential) = self.facts.credentials.iter().rfind(|one| one.owner == who && one.secret == secret)
            else {
                continue;
            };
            self.reset_copy().await;
            self.search(credential).await.map_err(|difference| credential.blame(&difference))?;
            if for_signalling.contains(&secret) {
                self.try_signalling(credential, meeting).await.map_err(|difference| credential.blame(&difference))?;
            }
        }
        for webhook in self.facts.credentials.iter().filter(|one| matches!(one.secret, Secret::Webhook { .. })) {
            self.reset_copy().await;
            self.search_webhook(webhook).await.map_err(|difference| webhook.blame(&difference))?;
        }
        let is_share = |one: &&Credential| matches!(one.secret, Secret::ShareLink(of, _) | Secret::PlaybackLink(of, ..) if of == current);
        if let Some(link) = self.facts.credentials.iter().rfind(is_share) {
            self.reset_copy().await;
            self.search_with_share(link).await.map_err(|difference| link.blame(&difference))?;
        }
        Ok(())
    }

    /// A share's token gives no address, and no content except through its recording.
    async fn search_with_share(&self, link: &Credential) -> Outcome {
        let (meeting, (alias, _, token)) = (self.facts.meeting(), link.as_share());
        let content = meeting.items.iter().filter(|item| item.content != Content::Recordings);
        let markers: Vec<String> =
            content.map(|item| item.marker.clone()).chain(Person::ALL.map(Person::address)).collect();
        for path in self.paths().await?.into_iter().flat_map(|path| [path.replace(&meeting.id, alias), path]) {
            let answer = self.copy.fetch("GET", &path, token, Value::Null).await;
            let is_recorded = |marker: &str| path.contains("/recordings/") && !marker.contains('@');
            for marker in markers.iter().filter(|marker| !path.contains(*marker) && !is_recorded(marker)) {
                compare(&format!("see {marker} at {path}"), answer.text.contains(marker), false)?;
            }
            for cut in meeting.items.iter().filter(|one| one.beginning.is_some_and(|it| it != Beginning::Uncut)) {
                compare(&format!("see {} at {path}", cut.aside()), answer.text.contains(&cut.aside()), false)?;
            }
            for draft in meeting.items.iter().filter(|one| one.summary.is_none_or(|summary| !summary.is_released)) {
                compare(&format!("see {} at {path}", draft.gist()), answer.text.contains(&draft.gist()), false)?;
            }
        }
        Ok(())
    }

    async fn search(&self, credential: &Credential) -> Outcome {
        let (facts, claim) = (&self.facts, self.claim(credential, self.facts.meeting()));
        let (meeting, mut seen, mut leaks) =
            (self.as_seen_with(credential, facts.meeting()), String::new(), Vec::new());
        let limit = Claim { is_owed: false, ..claim };
        for path in self.paths().await? {
            let answer = self.copy.fetch("GET", &path, &credential.text, Value::Null).await;
            for meeting in facts.meetings[..facts.current()].iter().chain([&meeting]) {
                for item in &meeting.items {
                    // An error can repeat the id from the path, and media has no marker.
                    let is_asked_for = path.contains(&item.id) && answer.status.is_success();
                    let reveals = is_asked_for || answer.text.contains(&item.marker) && !path.contains(&item.marker);
                    let rule = |who| facts.may_see(who, meeting, item) || self.is_exported(who, item, &path);
                    leaks.extend(limit.check(&format!("see {} at {path}", item.marker), reveals, rule).err());
                    leaks.extend(self.search_for_texts(limit, meeting, item, &path, &answer.text).err());
                }
            }
            for of in Person::ALL.into_iter().filter(|of| answer.text.contains(&of.address())) {
                let rule = |who| facts.may_see_address(who, credential.secret, of);
                leaks.extend(limit.check(&format!("see {} at {path}", of.address()), true, rule).err());
            }
            leaks.extend(self.search_for_attendees(claim, &path, &answer).err());
            leaks.extend(self.search_for_slides(claim, &meeting, &path, &answer).err());
            seen.extend(answer.status.is_success().then_some(answer.text));
        }
        leaks.extend(self.try_gathered(claim, credential, &meeting).await.err());
        let is_viewer = matches!(credential.secret, Secret::ViewerToken(_));
        for item in meeting.items.iter().filter(|item| !seen.contains(&item.marker)) {
            let claim = claim.owed_if(!is_viewer && facts.must_see(credential.owner, &meeting, item));
            claim.check(&format!("find {}", item.marker), false, |who| facts.may_see(who, &meeting, item))?;
        }
        let gets_drafts = facts.must_see_drafts(credential, &meeting);
        for item in meeting.items.iter().filter(|item| item.beginning.is_some()) {
            let claim = claim.owed_if(!is_viewer && facts.must_see(credential.owner, &meeting, item));
            let find = |marker: String, is_draft: bool, rule: &dyn Fn(Person) -> bool| {
                let claim = claim.owed_if(!seen.contains(&marker) && (!is_draft || gets_drafts));
                claim.check(&format!("find {marker}"), false, |who| facts.may_see(who, &meeting, item) && rule(who))
            };
            let (is_cut, is_released) =
                (item.beginning != Some(Beginning::Uncut), item.summary.is_some_and(|one| one.is_released));
            find(item.spoken(), false, &|_| true)?;
            find(item.aside(), is_cut, &|who| facts.may_see_beginning(who, &meeting, item))?;
            find(item.gist(), !is_released, &|who| facts.may_see_summary(who, &meeting, item))?;
        }
        if leaks.is_empty() { Ok(()) } else { Err(leaks.join("; ")) }
    }

    /// Looks for the aside, the transcribed line and the summary of a recording in a response.
    fn search_for_texts(&self, limit: Claim, meeting: &Meeting, recording: &Item, path: &str, text: &str) -> Outcome {
        if recording.beginning.is_none() {
            return Ok(());
        }
        let (facts, line) = (&self.facts, Item { content: Content::Captions, ..recording.clone() });
        let check = |marker: String, rule: &dyn Fn(Person) -> bool| {
            limit.check(&format!("see {marker} at {path}"), text.contains(&marker), rule)
        };
        check(recording.aside(), &|who| facts.may_see_beginning(who, meeting, recording))?;
        check(recording.gist(), &|who| facts.may_see_summary(who, meeting, recording))?;
        check(recording.spoken(), &|who| {
            [recording, &line].into_iter().any(|item| facts.may_see(who, meeting, item))
                || self.is_exported(who, &line, path)
        })
    }

    fn search_for_attendees(&self, claim: Claim, path: &str, answer: &Answer) -> Outcome {
        let (reader, meeting) = (claim.who.unwrap_or(Person::Stranger), self.facts.meeting());
        let hidden = Person::ALL.into_iter().filter(|of| !self.facts.may_know(reader, *of, meeting));
        for (of, trace) in hidden.flat_map(|of| meeting.traces_of(of).into_iter().map(move |trace| (of, trace))) {
            let reveals = answer.text.contains(&trace) && !path.contains(&trace);
            compare(&format!("see {trace} of {of:?} at {path}"), reveals, false)?;
        }
        Ok(())
    }

    fn search_for_slides(&self, claim: Claim, meeting: &Meeting, path: &str, answer: &Answer) -> Outcome {
        let Some(deck) = &meeting.deck else { return Ok(()) };
        for page in Deck::PAGES {
            let is_image = path.ends_with(&format!("{}/slides/{page}", deck.id));
            let is_asked_for = is_image || path.ends_with(&format!("{}/export?page={page}", deck.id));
            let reveals = is_asked_for && answer.status.is_success()
                || Deck::markers(page).iter().any(|one| answer.text.contains(one));
            let is_exported = |who| self.facts.is_admin(who) && path.starts_with("/api/people/");
            let rule = |who| self.facts.may_read_slide(who, meeting, page) || is_exported(who);
            claim.owed_if(is_image).check(&format!("see slide {page} at {path}"), reveals, rule)?;
        }
        Ok(())
    }

    /// People can export what they wrote, and administrators can do that for them. Administrators also get the
    /// whiteboards among a recording's files.
    fn is_exported(&self, who: Person, item: &Item, path: &str) -> bool {
        let is_theirs = |id: &String| path == format!("/api/people/{id}/export");
        let has_it = |(_, recording): (usize, &Item)| path.contains(&recording.id) && item.at < recording.at;
        let is_recorded =
            item.content == Content::Whiteboards && self.facts.meeting().all(Content::Recordings).any(has_it);
        path == "/api/me/export" && item.author == who
            || self.facts.is_admin(who) && (is_recorded || self.facts.user_ids.get(&item.author).is_some_and(is_theirs))
    }

    async fn paths(&self) -> Outcome<Vec<String>> {
        let (values, mut paths) = (self.parameters().await?, Vec::new());
        // These query parameters select content.
        let room = self.facts.meeting().breakout_room.as_deref().unwrap_or("main");
        let queries = [("q", "to."), ("since", "1"), ("room", room), ("format", "json"), ("page", "2")];
        let routes = conformance::document().await["paths"].as_object().unwrap();
        for (route, methods) in routes.iter().filter(|(_, methods)| methods.get("get").is_some()) {
            let mut filled = vec![route.clone()];
            for parameter in methods["get"]["parameters"].as_array().into_iter().flatten() {
                let queries = queries.iter().filter(|(name, _)| parameter["name"] == *name);
                filled.extend(queries.map(|(name, value)| format!("{route}?{name}={value}")));
            }
            for name in route.split('/').filter(|segment| segment.starts_with('{')) {
                let known = values[name.trim_matches(['{', '}'])].as_array();
                let known =
                    known.ok_or_else(|| format!("needs values for {name} in {route}: add them to `parameters`"))?;
                filled = filled
                    .iter()
                    .flat_map(|path| known.iter().map(move |value| path.replace(name, text(value))))
                    .collect();
            }
            paths.extend(filled);
        }
        Ok(paths)
    }

    /// The values of each path parameter.
    async fn parameters(&self) -> Outcome<Value> {
        let (meeting, host) = (self.facts.meeting(), self.facts.creator());
        let ids = |content| meeting.all(content).map(|(_, item)| &item.id).collect::<Vec<_>>();
        let deck = meeting.deck.as_ref().map(|deck| &deck.id);
        let details = self.copy.ask("GET", &self.path(""), self.token(host), Value::Null).await?;
        // Only a leader delivers webhooks, so nothing is sent.
        let webhook = self.copy.post("webhooks", &self.operator, json!({"url": "https://hooks.example/"})).await?;
        let delivery =
            self.copy.post(&format!("webhooks/{}/test", text(&webhook["id"])), &self.operator, json!({})).await?;
        let mut values = json!({
            "meeting_id": [meeting.id],
            "code": [details["code"]],
            "user_id": [self.facts.user_ids[&host]],
            "participant_id": Vec::from_iter(meeting.participant_ids.get(&host)),
            // No route for a platform's documents may serve a file of the chat.
            "document_id": ids(Content::Files),
            "page": Deck::PAGES.map(|page| page.to_string()),
            "file_name": ["recording.mp4", "transcript.txt", "chat.txt", "polls.txt", "questions.txt", "sound.webm"],
            "webhook_id": [webhook["id"]],
            "delivery_id": [delivery["id"]],
        });
        for &kind in Content::ALL {
            if let Some(name) = describe(kind).parameter {
                values[name] =
                    ids(kind).into_iter().chain(deck.filter(|_| kind == Content::Whiteboards)).cloned().collect();
            }
        }
        Ok(values)
    }
}
