//! Viewers at the level `play` request everything they can of a recording in which each person has a colour and a tone.
//! They must find what the composite shows, and nothing else.

mod signals;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use futures_util::future::try_join_all;
use memchr::memmem;
use plenary_participant::{Options, Participant, Report, Speech};
use plenary_protocol::SourceName::{Camera, Microphone, Screen};
use plenary_tests::{Cluster, DEADLINE, Rest, until};
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};

use self::signals::Colour::{self, Blue, Cyan, Green, Magenta, Red, Yellow};
use self::signals::{Decoded, Signal};

/// The host and lecturer.
const ADA: Colour = Red;
/// Speaks, and shares his screen.
const BOB: Colour = Green;
/// Only makes a remark while Ada speaks.
const CYD: Colour = Blue;
/// Speaks and shares his screen only during the cut, in which a slide of his colour is shown too.
const DAN: Colour = Yellow;
/// Speaks, and withdraws afterwards.
const EVE: Colour = Magenta;
const SLIDE: Colour = Cyan;

/// The names are too long to occur in a key by chance.
const PEOPLE: [(Colour, &str); 5] =
    [(ADA, "Ada Lovelace"), (BOB, "Bob Kahn"), (CYD, "Cyd Charisse"), (DAN, "Dan Bricklin"), (EVE, "Eve Sutton")];

/// The composite rounds the start of a scene down to a frame.
const FRAME_MS: u64 = 34;

struct Person {
    name: &'static str,
    participant: Participant,
    rest: Rest,
    signal: Signal,
}

struct Class {
    people: BTreeMap<Colour, Person>,
    meeting: String,
    recording: String,
}

/// An attendee, or somebody with the link of a share.
struct Viewer {
    rest: Rest,
    /// The path of the recording.
    path: String,
    /// The keys of the links from before any edit.
    first_keys: BTreeSet<String>,
}

/// Everything that a viewer has received.
struct Loot {
    /// Each distinct response, with one of its paths.
    bodies: BTreeMap<Bytes, String>,
    media: BTreeMap<Bytes, Arc<Decoded>>,
}

fn text(value: &Value) -> Result<&str> {
    value.as_str().with_context(|| format!("{value}: expected a text"))
}

fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

fn span(value: &Value) -> Range<u64> {
    value["start_ms"].as_u64().expect("a start")..value["end_ms"].as_u64().expect("an end")
}

async fn data(rest: &Rest, path: &str) -> Result<Value> {
    Ok(rest.get(path).await?.success().with_context(|| path.to_owned())?["data"].take())
}

async fn change(rest: &Rest, method: Method, path: &str, body: Value) -> Result<Value> {
    let response = rest.send(method, path, Some(body.to_string())).await?;
    Ok(response.success().with_context(|| path.to_owned())?["data"].take())
}

impl Class {
    async fn begin(cluster: &Cluster) -> Result<Self> {
        let meeting = cluster.create_live_meeting().await?;
        let join = async |(colour, name): (Colour, &'static str)| {
            let (user, signal) = (if colour == ADA { "host" } else { &name[..3] }, Signal::new(colour)?);
            let token = cluster.token_with_claims("default", user, name, "teacher")?;
            let options = Options {
                user_token: Some(token.clone()),
                recording_consent: true,
                sources: vec![Microphone, Camera, Screen],
                clip: Some(Arc::new(signal.clip()?)),
                speech: if colour == ADA { Speech::Talking } else { Speech::Silent },
                ..cluster.participant_options(1, &meeting, name)
            };
            let (participant, rest) = (Participant::join(options).await?, cluster.host(1)?.with_token(token));
            participant.wait_for(|report| report.media_connected, DEADLINE).await?;
            anyhow::Ok((colour, Person { name, participant, rest, signal }))
        };
        let people = BTreeMap::from_iter(try_join_all(PEOPLE.map(join)).await?);
        Ok(Self { people, meeting: format!("/api/meeting/{}", meeting.id), recording: String::new() })
    }

    fn host(&self) -> &Rest {
        &self.people[&ADA].rest
    }

    async fn post(&self, path: &str, body: Value) -> Result<Value> {
        change(self.host(), Method::POST, &format!("{}/{path}", self.meeting), body).await
    }

    /// Returns the path of a deck whose first page is for everybody, and whose second is Dan's.
    async fn add_deck(&self) -> Result<String> {
        let deck = self.post("whiteboards", json!({"name": "Deck", "slides": true})).await?;
        let deck = format!("{}/whiteboards/{}", self.meeting, text(&deck["id"])?);
        for (page, colour, author) in [(1, SLIDE, ADA), (2, DAN, DAN)] {
            let (image, words) = (colour.image()?, format!("Words of {}", self.people[&author].name).into_bytes());
            let fields = [("small", &image), ("large", &image), ("text", &words)].map(|(name, content)| {
                let head = format!("--edge\r\nContent-Disposition: form-data; name=\"{name}\"\r\n\r\n");
                [head.as_bytes(), content, b"\r\n"].concat()
            });
            let upload =
                self.host().request(Method::PUT, &format!("{deck}/slides/{page}?pages=2&width=1600&height=900"));
            let upload = upload.header("content-type", "multipart/form-data; boundary=edge");
            upload.body([&fields.concat()[..], b"--edge--\r\n"].concat()).send().await?.error_for_status()?;
        }
        Ok(deck)
    }

    /// Waits until a person has sent so much more sound.
    async fn send(&self, who: Colour, ms: u64) -> Result<()> {
        let (participant, sent) = (&self.people[&who].participant, |all: &Report| all.published[&Microphone].frames);
        let before = sent(&participant.report().await);
        participant.wait_for(|report| sent(report) >= before + ms / 20, DEADLINE).await?;
        Ok(())
    }

    /// Lets a person speak with a caption, for a second and a half and then during `meanwhile`.
    async fn speak(&self, who: Colour, meanwhile: impl Future<Output = Result<()>>) -> Result<()> {
        let Person { name, participant, .. } = &self.people[&who];
        participant.set_speech(Speech::Talking).await;
        self.send(who, 1_500).await?;
        let line = json!({"text": format!("Words of {name}"), "participant_id": participant.id()});
        self.post("captions", json!({"captions": [line]})).await?;
        meanwhile.await?;
        participant.set_speech(Speech::Silent).await;
        self.send(who, 100).await
    }

    async fn share_screen(&self, who: Colour) -> Result<()> {
        self.people[&who].participant.publish([Microphone, Camera, Screen]).await;
        self.send(who, 1_500).await?;
        self.people[&who].participant.publish([Microphone, Camera]).await;
        self.send(who, 300).await
    }

    async fn show_slide(&self, deck: &str, page: u32) -> Result<()> {
        change(self.host(), Method::PATCH, deck, json!({"shown": true, "page": page})).await?;
        self.send(ADA, 1_500).await?;
        change(self.host(), Method::PATCH, deck, json!({"shown": false})).await?;
        self.send(ADA, 500).await
    }

    async fn record(&mut self) -> Result<()> {
        let deck = self.add_deck().await?;
        let id = self.post("recordings/start", json!({})).await?["id"].take();
        self.recording = format!("{}/recordings/{}", self.meeting, text(&id)?);
        let remark = async {
            self.people[&CYD].participant.set_speech(Speech::Talking).await;
            self.send(CYD, 700).await?;
            self.people[&CYD].participant.set_speech(Speech::Silent).await;
            self.send(CYD, 700).await
        };
        self.speak(ADA, remark).await?;
        self.speak(DAN, async { self.share_screen(DAN).await.and(self.show_slide(&deck, 2).await) }).await?;
        self.speak(BOB, self.share_screen(BOB)).await?;
        self.speak(EVE, self.send(EVE, 1_000)).await?;
        self.speak(ADA, self.show_slide(&deck, 1)).await?;
        self.post("recordings/stop", json!({})).await.map(drop)
    }

    /// The recording as its host sees it, once it has an MP4.
    async fn composed(&self) -> Result<Value> {
        let recording = until("the composite has a result", async || {
            let recording = data(self.host(), &self.recording).await?;
            let has_result = matches!(recording["composition"]["status"].as_str(), Some("ready" | "failed"));
            Ok((has_result && recording["status"] == "ready").then_some(recording))
        })
        .await?;
        ensure!(recording["composition"]["status"] == "ready", "{recording}");
        Ok(recording)
    }

    /// Cyd, and somebody with the link of a share.
    async fn viewers(&self) -> Result<[Viewer; 2]> {
        change(self.host(), Method::PUT, &format!("{}/access", self.recording), json!({"access": "play"})).await?;
        let share = json!({"audience": "anyone", "access": "play"});
        let share = change(self.host(), Method::PUT, &format!("{}/share", self.recording), share).await?;
        let link = text(&share["url"])?.split_once("/m/").and_then(|(_, page)| page.split_once("#share="));
        let (page, token) = link.context("the link of a share")?;
        let viewer = async |rest, path| {
            let viewer = Viewer { rest, path, first_keys: BTreeSet::new() };
            anyhow::Ok(Viewer { first_keys: viewer.keys().await?, ..viewer })
        };
        let attendee = viewer(self.people[&CYD].rest.clone(), self.recording.clone()).await?;
        Ok([attendee, viewer(self.host().with_token(token), format!("/api/meeting/{page}")).await?])
    }

    fn colour_of(&self, value: &Value) -> Option<Colour> {
        let is_it = |(_, person): &(&Colour, &Person)| value["participant_id"] == person.participant.id();
        self.people.iter().find(is_it).map(|(colour, _)| *colour)
    }

    /// Checks that no response has anything of these people, and that none has Cyd's camera or her microphone alone.
    fn check_absent(&self, loot: &Loot, gone: &[Colour]) -> Result<()> {
        for (body, path) in &loot.bodies {
            for who in gone.iter().chain([&CYD]) {
                let Person { name, participant, signal, .. } = &self.people[who];
                let has = |text: &str| memmem::find(body, text.as_bytes()).is_some();
                ensure!(*who == CYD || !has(name) && !has(participant.id()), "{path} names {name}");
                ensure!(!signal.is_in(body), "{path} has packets of {name}");
            }
            let Some(decoded) = loot.media.get(body) else { continue };
            for (time, seen) in &decoded.frames {
                ensure!(gone.iter().chain([&CYD]).all(|who| !seen.contains(who)), "{path} shows {seen:?} at {time} ms");
            }
            for (time, heard) in &decoded.sounds {
                let is_mixed = !heard.contains(&CYD) || heard.contains(&ADA);
                ensure!(is_mixed && gone.iter().all(|who| !heard.contains(who)), "{path} plays {heard:?} at {time} ms");
            }
        }
        Ok(())
    }

    /// Checks that a viewer has got all that is left, and no video but what the composite shows at the same time.
    async fn check_present(&self, viewer: &Viewer, loot: &Loot, gone: &[Colour]) -> Result<()> {
        let playback = data(&viewer.rest, &format!("{}/playback", viewer.path)).await?;
        let details = data(&viewer.rest, &viewer.path).await?;
        let mut unexplained = loot.media.clone();
        let mut take = async |path: String| {
            let body = viewer.get(&path, None).await?.with_context(|| format!("{path} is refused"))?;
            unexplained.remove(&body);
            anyhow::Ok((Arc::clone(loot.media.get(&body).with_context(|| format!("{path} is no media"))?), body))
        };
        let link = |url: &Value| anyhow::Ok(format!("/api/{}", text(url)?.split_once("/api/").context("a link")?.1));
        let file = |name: &Value| anyhow::Ok(link(&playback["file_url"])?.replace("{name}", text(name)?));
        let (video, _) = take(link(&details["files"][0]["url"])?).await?;
        let (sound, _) = take(file(&playback["sound"]["name"])?).await?;
        let (thumbnail, _) = take(format!("{}/thumbnail", viewer.path)).await?;

        let left = |all: &[Colour]| BTreeSet::from_iter(all.iter().copied().filter(|one| !gone.contains(one)));
        let (shown, speaking) = (left(&[ADA, BOB, DAN, EVE, SLIDE]), left(&[ADA, BOB, CYD, DAN, EVE]));
        ensure!(video.seen() == shown && video.heard() == speaking, "the MP4 has {:?}", [video.seen(), video.heard()]);
        ensure!(sound.heard() == speaking && sound.frames.is_empty(), "the sound has {:?}", sound.heard());
        ensure!(!thumbnail.seen().is_empty(), "the thumbnail is blank");
        let active = Vec::from_iter(list(&playback["sound"]["active"]).map(span));
        let active_ms = active.iter().map(|one| one.end - one.start).sum();
        ensure!(sound.sound_ms.abs_diff(active_ms) <= 20, "{} ms of sound for {active:?}", sound.sound_ms);
        // The MP4 is the scenes in a row. The player's sound has whole packets, so it can end a little before a cut.
        let scenes = Vec::from_iter(list(&playback["scenes"]).map(span));
        let in_video = |ms: u64| scenes.iter().map(|one| ms.clamp(one.start, one.end) - one.start).sum::<u64>();

        let mut seen = BTreeSet::new();
        for slide in list(&playback["slides"]) {
            seen.extend(take(file(&slide["picture"])?).await?.0.seen());
        }
        for clip in list(&playback["clips"]) {
            let (who, (decoded, body)) = (self.colour_of(clip).context("a person")?, take(file(&clip["name"])?).await?);
            let (stored, role) = (
                self.people[&who].signal.frames_in(&body),
                if clip["source"] == "screen" { "screen" } else { "speaker" },
            );
            ensure!(
                stored == decoded.frames.len() && decoded.sounds.is_empty(),
                "{clip} hides some of {stored} frames"
            );
            for (time, colours) in &decoded.frames {
                let at_ms = span(clip).start + time;
                let scene = list(&playback["scenes"]).find(|scene| span(scene).contains(&at_ms));
                let is_in_scene = scene.is_some_and(|scene| self.colour_of(&scene[role]) == Some(who));
                let in_mp4 = [in_video(at_ms).saturating_sub(FRAME_MS), in_video(at_ms)].map(|ms| video.seen_at(ms));
                ensure!(
                    is_in_scene && *colours == [who].into(),
                    "{clip} shows {colours:?} at {at_ms} ms, in {scene:?}"
                );
                ensure!(
                    in_mp4.iter().any(|seen| seen.contains(&who)),
                    "the MP4 does not show {clip} at {at_ms} ms, its own {} ms, but changes at {:?}",
                    in_video(at_ms),
                    video.changes()
                );
            }
            seen.extend(decoded.seen());
        }
        ensure!(seen == shown, "the clips and slides show {seen:?}: {playback}");
        let unexplained = Vec::from_iter(unexplained.keys().map(|body| &loot.bodies[body]));
        ensure!(unexplained.is_empty(), "the playback does not list {unexplained:?}");

        for route in [format!("{}/subtitles", viewer.path), viewer.beside("search?q=words")] {
            let body = viewer.get(&route, None).await?.with_context(|| format!("{route} is refused"))?;
            for who in left(&[ADA, BOB, DAN, EVE]) {
                let words = format!("Words of {}", self.people[&who].name);
                ensure!(memmem::find(&body, words.as_bytes()).is_some(), "{route} lacks {words:?}: {body:?}");
            }
        }
        Ok(())
    }
}

impl Viewer {
    /// A path below that of the meeting's recordings.
    fn beside(&self, route: &str) -> String {
        format!("{}/{route}", self.path.rsplit_once('/').map_or("", |(recordings, _)| recordings))
    }

    /// The keys of all links that the viewer is given now.
    async fn keys(&self) -> Result<BTreeSet<String>> {
        let mut keys = BTreeSet::new();
        for route in ["", "/playback"] {
            let body = self.rest.get(&format!("{}{route}", self.path)).await?.body.to_string();
            keys.extend(body.split("?key=").skip(1).filter_map(|rest| Some(rest.split_once('"')?.0.to_owned())));
        }
        Ok(keys)
    }

    /// The content at a path; `None` if the request is refused.
    async fn get(&self, path: &str, range: Option<String>) -> Result<Option<Bytes>> {
        let request = self.rest.request(Method::GET, path);
        let response = range.into_iter().fold(request, |request, range| request.header("range", range)).send().await?;
        let status = response.status();
        ensure!(!status.is_server_error() && status != StatusCode::TOO_MANY_REQUESTS, "{path}: {status}");
        Ok(status.is_success().then_some(response.bytes().await?))
    }

    /// Requests each route and each file name with the token, and with each key that the viewer has or had.
    async fn loot(&self, names: &BTreeSet<String>, known: &mut BTreeMap<Bytes, Arc<Decoded>>) -> Result<Loot> {
        let routes = ["", "/playback", "/playback?uncut=true", "/transcript", "/summary"];
        let mut paths = Vec::from(routes.map(|route| format!("{}{route}", self.path)));
        paths.extend(["search?q=words", "consents", "../recordings", "../captions"].map(|route| self.beside(route)));
        let guessed =
            (0..10).map(|number| format!("clip-{number}")).chain((0..3).map(|number| format!("slide-{number}")));
        let played = guessed.chain(["sound.webm", "drawings-0"].map(str::to_owned)).chain(names.iter().cloned());
        let files =
            played.map(|name| format!("playback/{name}")).chain(names.iter().map(|name| format!("files/{name}")));
        let keys = &self.keys().await? | &self.first_keys;
        for file in files.chain(["thumbnail", "subtitles"].map(str::to_owned)) {
            paths.push(format!("{}/{file}", self.path));
            paths.extend(keys.iter().map(|key| format!("{}/{file}?key={key}", self.path)));
        }
        let mut loot = Loot { bodies: BTreeMap::new(), media: BTreeMap::new() };
        for path in paths {
            let Some(body) = self.get(&path, None).await? else { continue };
            if loot.bodies.insert(body.clone(), path.clone()).is_some() || str::from_utf8(&body).is_ok() {
                continue;
            }
            if !known.contains_key(&body) {
                known.insert(body.clone(), Arc::new(Decoded::new(&body).with_context(|| path.clone())?));
                self.check_ranges(&path, &body).await?;
            }
            loot.media.insert(body.clone(), Arc::clone(&known[&body]));
        }
        Ok(loot)
    }

    /// A range must not reach the stored bytes around a file.
    async fn check_ranges(&self, path: &str, body: &Bytes) -> Result<()> {
        let (size, half) = (body.len(), body.len() / 2);
        for (range, expected) in [
            (format!("{half}-{}", size * 9), Some(body.slice(half..))),
            (format!("-{}", size * 9), Some(body.clone())),
            (format!("{size}-"), None),
        ] {
            let got = self.get(path, Some(format!("bytes={range}"))).await?;
            ensure!(got == expected, "{path} has {:?} bytes in the range {range}", got.map(|bytes| bytes.len()));
        }
        Ok(())
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn viewers_get_what_the_composite_shows_and_nothing_of_a_cut_or_an_erased_person() -> Result<()> {
    let cluster = Cluster::start(1).await?;
    let mut class = Class::begin(&cluster).await?;
    class.record().await?;
    for person in class.people.values() {
        person.participant.publish([]).await;
    }
    let (whole, viewers) = (class.composed().await?, class.viewers().await?);
    let files = ["tracks", "whiteboards", "files"].into_iter().flat_map(|kind| list(&whole[kind]));
    let names: BTreeSet<String> = files.map(|file| Ok(text(&file["name"])?.to_owned())).collect::<Result<_>>()?;
    let mut known = BTreeMap::new();
    let mut check = async |gone: &[Colour], is_composed: bool| {
        for viewer in &viewers {
            let loot = viewer.loot(&names, &mut known).await?;
            class.check_absent(&loot, gone)?;
            if is_composed {
                class.check_present(viewer, &loot, gone).await?;
            }
        }
        anyhow::Ok(())
    };
    check(&[], true).await.context("before any edit")?;

    // The cut has no margin, so that a single frame or packet too many is found.
    let is_dans = |track: &&Value| class.colour_of(track) == Some(DAN);
    let spoken = Vec::from_iter(list(&whole["tracks"]).filter(is_dans).flat_map(|one| list(&one["speech"])).map(span));
    let (first, last) = spoken.first().zip(spoken.last()).context("Dan has not spoken")?;
    let cuts = json!({"cuts": [{"start_ms": first.start, "end_ms": last.end}]});
    change(class.host(), Method::PATCH, &class.recording, cuts.clone()).await?;
    check(&[DAN], false).await.context("just after the cut")?;
    class.composed().await?;

    let eve = &class.people[&EVE];
    let own = format!("{}/participants/{}/recordings", class.meeting, eve.participant.id());
    eve.rest.send(Method::DELETE, &own, None).await?.success()?;
    check(&[DAN, EVE], false).await.context("just after the erasure")?;
    class.composed().await?;
    check(&[DAN, EVE], true).await.context("after the erasure")?;

    change(class.host(), Method::POST, &format!("{}/purge", class.recording), cuts).await?;
    class.composed().await?;
    check(&[DAN, EVE], true).await.context("after the cut was deleted")
}
