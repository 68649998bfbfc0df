//! Chooses random steps among those that are possible. The steps that are missing here occur only in tours.

use fastrand::Rng;

use super::facts::{Beginning, Content, Facts, Kind, Limit, Meeting, Person, Policy, Rights, Secret, Status, Via};
use super::steps::Step;
use crate::support::campus::{RIGHTS, strictest_settings};

/// A step, its weight, and whether it is possible.
type Candidate = (Step, usize, bool);

fn choose(candidates: impl Iterator<Item = Candidate>, random: &mut Rng) -> Step {
    let possible = candidates.filter(|(_, _, is_possible)| *is_possible);
    random.choice(possible.flat_map(|(step, weight, _)| vec![step; weight]).collect::<Vec<_>>()).unwrap()
}

pub(crate) fn any_step(facts: &Facts, random: &mut Rng) -> Step {
    if facts.kind.is_application() {
        return step_of_application(facts, random);
    }
    let personal = Person::ALL
        .into_iter()
        .flat_map(|who| [in_call(facts, who), of_attendee(facts, who), invitations(facts, who), of_user(facts, who)]);
    choose(personal.flatten().chain(of_meeting(facts)), random)
}

/// The application's users, and two who have no link.
fn step_of_application(facts: &Facts, random: &mut Rng) -> Step {
    let people = [Person::Teacher, Person::Learner, Person::OtherLearner, Person::Member, Person::Guest];
    let personal = people.into_iter().flat_map(|who| [in_call(facts, who), of_attendee(facts, who)]).flatten();
    let Meeting { status, call, .. } = facts.meeting();
    let is_fit = |(step, ..): &Candidate| {
        // A platform's meeting has one recording, is never reopened, and ends if short waits add up.
        let is_repeated = matches!(step, Step::Abandon) && call.is_empty();
        let needs_own_meeting = is_repeated || matches!(step, Step::Record | Step::Reopen);
        !(matches!(step, Step::StartStream | Step::Lift(Limit::NoGuests))
            || needs_own_meeting && facts.kind.is_platform())
    };
    let own = [(Step::Start, 80, *status == Status::Ended), (Step::ReplaceApplicationKey, 4, *status == Status::Live)];
    choose(personal.chain(of_meeting(facts)).filter(is_fit).chain(own), random)
}

/// A step that leaves the users and the call as the campus needs them.
pub(crate) fn step_under_policy(facts: &Facts, random: &mut Rng) -> Step {
    choose([Person::Member, Person::External, Person::Passerby].into_iter().flat_map(|who| in_call(facts, who)), random)
}

pub(crate) fn change_of_rights(random: &mut Rng) -> Step {
    if random.u8(..3) == 0 {
        Step::SetUserType(Person::Member, random.choice(["teacher", "TEACHER", "student", "janitor"]).unwrap())
    } else {
        Step::SetPolicy(random.u64(..10_000))
    }
}

pub(crate) fn search(facts: &Facts, random: &mut Rng) -> Step {
    let weight = |who| if facts.meeting().has_seen(who) { 10 } else { 1 };
    let is_other = |who: Person| who != facts.creator() && (!who.is_linked() || facts.kind.is_application());
    choose(Person::ALL.into_iter().map(|who| (Step::Search(who), weight(who), is_other(who))), random)
}

pub(crate) fn policy(random: &mut Rng) -> Policy {
    let listed = ["teacher", "student", "application"].map(|role| random.bool().then(|| (role, rights(random))));
    Policy {
        roles: listed.into_iter().flatten().chain([("principal", RIGHTS.into())]).collect(),
        other_roles: rights(random),
        locked: strictest_settings().as_object().unwrap().keys().filter(|_| random.u8(..5) == 0).cloned().collect(),
    }
}

fn rights(random: &mut Rng) -> Rights {
    // Losing `host` decides most later results, so it is rare.
    let hosts = random.u8(..8) > 0;
    let is_granted = |right: &&str| match *right {
        "host" => hosts,
        "create_meetings" | "personal_room" => hosts && random.u8(..4) > 0,
        _ => random.u8(..4) > 0,
    };
    RIGHTS.into_iter().filter(is_granted).collect()
}

fn of_meeting(facts: &Facts) -> Vec<Candidate> {
    let (meeting, is_room) = (facts.meeting(), facts.kind == Kind::PersonalRoom);
    let (call, is_live, has_ended) = (&meeting.call, meeting.status == Status::Live, meeting.status == Status::Ended);
    let (has_host, recording) = (call.present.contains(&facts.creator()), meeting.all(Content::Recordings).next_back());
    // A platform's links to tracks are followed as credentials, and a cut would end them.
    let beginning = recording.and_then(|(_, one)| one.beginning).filter(|_| !facts.kind.is_platform());
    let summary = recording.and_then(|(_, one)| one.summary);
    let mut steps = vec![
        (Step::Rename, 6, !meeting.invited.is_empty() || !is_room && !facts.gone.is_empty()),
        (Step::Start, 80, !is_live && (is_room || !has_ended)),
        (Step::Publish, 20, has_host),
        (Step::Record, 20, has_host && !meeting.has(Limit::NoRecording)),
        (Step::Unshare, 3, recording.is_some_and(|(_, one)| facts.is_shared(one))),
        (Step::Withhold, 3, recording.is_some()),
        (Step::SetCut(beginning != Some(Beginning::Cut)), 6, beginning.is_some()),
        (Step::Purge, 3, beginning == Some(Beginning::Cut)),
        (Step::ReleaseSummary(summary.is_some_and(|one| !one.is_released)), 4, summary.is_some()),
        (Step::EditSummary, 3, summary.is_some()),
        (Step::StartStream, 4, is_live && call.stream.is_none()),
        (Step::StopStream, 2, call.stream.is_some()),
        (Step::End, 16, is_live),
        (Step::EndRehearsal, 10, is_live && facts.kind == Kind::Single),
        (Step::Abandon, 8, is_live),
        (Step::Wait(16), if call.is_empty() { 40 } else { 4 }, is_live && call.waiting.is_empty()),
        (Step::Archive, 60, !is_live && meeting.occurrence > 0),
        (Step::Reopen, 80, has_ended && !is_room),
    ];
    // With a password, each probe pays for a hash. The lock and approval would keep most runs empty.
    let in_tours = [Limit::Password, Limit::Locked, Limit::Approval, Limit::NoPrivateChat];
    for limit in Limit::ALL.into_iter().filter(|limit| !in_tours.contains(limit)) {
        let step = if meeting.has(limit) { Step::Lift(limit) } else { Step::Set(limit) };
        let is_about_names = limit == Limit::HiddenAttendees;
        let weight = if limit.permission().is_some() && !is_about_names { 1 } else { 3 };
        // That switch neither deposes nor appoints an acting host, which the rules don't follow.
        steps.push((step, weight, !is_room && !has_ended && (!is_about_names || has_host || !is_live)));
    }
    steps
}

fn is_available(facts: &Facts, who: Person) -> bool {
    let takes_part = who != Person::Stranger && (!who.is_linked() || facts.kind.is_application());
    takes_part && !facts.is_out(who) && (!who.has_token() || facts.user_ids.contains_key(&who))
}

fn invitations(facts: &Facts, who: Person) -> Vec<Candidate> {
    let meeting = facts.meeting();
    let is_open = facts.kind != Kind::PersonalRoom && meeting.status != Status::Ended;
    let has_address = is_available(facts, who) && (who.is_user() || who == Person::Addressee);
    let is_possible = is_open && has_address && !facts.is_expected(who, meeting) && !meeting.shuts_out(who);
    // People are mostly invited beforehand. An invitation doesn't change the role of someone who has joined.
    let weight = if meeting.status == Status::Live { 2 } else { 8 };
    let is_new = !meeting.participant_ids.contains_key(&who);
    vec![(Step::Invite(who), weight, is_possible), (Step::InviteCoHost(who), weight, is_possible && is_new)]
}

fn can_knock(facts: &Facts, who: Person, via: Via) -> bool {
    let (meeting, call) = (facts.meeting(), &facts.meeting().call);
    let is_outside = !call.present.contains(&who) && !call.waiting.contains(&who);
    // The rules leave open which of the successors is the acting host.
    let is_certain = facts.may_moderate(who, meeting) == facts.is_host(who, meeting);
    let has_client = match via {
        Via::LiveKit => is_outside && who == Person::AppUser,
        Via::Page | Via::SocketIo => {
            let is_guest = matches!(who, Person::Guest | Person::OtherGuest) && !meeting.blocked.contains(&who);
            is_outside && (who.has_token() || who.is_linked() || is_guest || meeting.invited.contains(&who))
        }
        Via::Viewer | Via::Whip | Via::Whep => {
            let is_open = call.devices.contains_key(&(who, via)) || via == Via::Viewer && call.viewers.contains(&who);
            !is_open && is_certain && (who.has_token() || who == Person::Passerby)
        }
    };
    has_client && meeting.status == Status::Live
}

fn in_call(facts: &Facts, who: Person) -> Vec<Candidate> {
    if !is_available(facts, who) {
        return Vec::new();
    }
    let (meeting, call) = (facts.meeting(), &facts.meeting().call);
    let (is_present, waits, is_other) =
        (call.present.contains(&who), call.waiting.contains(&who), who != facts.creator());
    let (has_device, moderates) = (call.device_of(who).is_some(), facts.may_moderate(who, meeting));
    // Naming a host's device affects only that device.
    let can_be_named = is_other && if has_device { who.has_token() && !moderates } else { is_present };
    let can_get_role =
        is_present && is_other && who.is_user() && call.successors.is_empty() && call.promoted.is_empty();
    let is_unshared = meeting
        .all(Content::Recordings)
        .next_back()
        .is_some_and(|(_, one)| !facts.is_shared(one) && !facts.is_unpublished(meeting, one));
    let has_link =
        facts.credentials.iter().any(|one| one.secret == Secret::WatchLink(facts.current()) && facts.is_valid(one));
    let streams = is_present && facts.may_stream(who, meeting);
    let is_listed = meeting.blocked.contains(&who) && !who.is_anonymous() && meeting.has_seen(who);
    let may_write = is_present && who != Person::AppUser && facts.is_free_of(who, meeting, Limit::NoChat) == Some(true);
    let mut steps = vec![
        (Step::Leave(who), 6, is_present || waits || has_device || call.held.contains(&who)),
        (Step::Admit(who), 10, waits),
        (Step::Move(who), 6, can_be_named && !moderates),
        (Step::Dismiss(who), 3, can_be_named && !who.is_anonymous()),
        (Step::Block(who), 3, can_be_named),
        (Step::Unblock(who), 6, is_listed && meeting.status != Status::Ended),
        (Step::Promote(who), 3, can_get_role && !moderates && facts.has_right(who, "host")),
        (Step::Demote(who), 4, can_get_role && moderates),
        (Step::Write(who), 15, may_write),
        (Step::Whisper(who, facts.creator()), 6, may_write && is_other && call.present.contains(&facts.creator())),
        (
            Step::Share(who),
            10,
            is_unshared && who.is_user() && facts.may_share(who, meeting) && !meeting.shuts_out(who),
        ),
        (Step::MakeWatchLink(who), 4, streams && !has_link),
        (
            Step::AddTarget(who),
            10,
            streams && call.stream.as_ref().is_some_and(|all| all.len() < 3 && !all.contains(&who)),
        ),
        (Step::Knock(who, Via::Page), 3, can_knock(facts, who, Via::Page)),
    ];
    steps.extend(
        Via::ALL.map(|via| (Step::Join(who, via), if via.is_direct() { 6 } else { 2 }, can_knock(facts, who, via))),
    );
    steps
}

/// These steps tell nothing while attendees may do everything.
fn of_attendee(facts: &Facts, who: Person) -> Vec<Candidate> {
    let (meeting, call) = (facts.meeting(), &facts.meeting().call);
    if !meeting.denies_permissions() || !call.present.contains(&who) {
        return Vec::new();
    }
    let (stage, is_attendee) = (call.stage.get(&who), !facts.may_moderate(who, meeting));
    let can_answer = is_attendee && who != Person::AppUser;
    let ask = |limit| (Step::Ask(who, limit), 4, facts.is_free_of(who, meeting, limit) == Some(false));
    vec![
        (Step::Speak(who), if is_attendee { 16 } else { 2 }, call.pages.contains(&who)),
        ask(Limit::NoMicrophone),
        ask(Limit::NoCamera),
        (Step::InviteToStage(who), 12, is_attendee && stage.is_none()),
        (Step::AcceptStage(who), 40, can_answer && stage == Some(&false)),
        (Step::LeaveStage(who), 8, can_answer && stage.is_some()),
        (Step::SendBack(who), 8, is_attendee && stage.is_some()),
    ]
}

fn of_user(facts: &Facts, who: Person) -> Vec<Candidate> {
    let (meeting, is_known) = (facts.meeting(), facts.user_ids.contains_key(&who));
    if !is_known || !who.is_user() || who == facts.creator() || facts.gone.contains(&who) {
        return vec![(
            Step::SignIn(who),
            if facts.erased_at.contains_key(&who) { 40 } else { 2 },
            !is_known && who.has_token(),
        )];
    }
    let (is_active, is_admin) = (!facts.is_out(who), facts.is_admin(who));
    let has_keys = facts.newest(who, Secret::ApiKey).is_some();
    // People are mostly removed while they have an unused invitation.
    let removes = if meeting.invited.contains(&who) && !meeting.has_seen(who) { 20 } else { 2 };
    vec![
        (Step::MakeSecrets(who), 8, is_active && is_admin && !has_keys),
        (Step::MakeFeed(who), 1, is_active),
        (Step::Revoke(who), 1, is_active && has_keys),
        // The only administrator with an account can't be demoted.
        (
            Step::SetUserType(who, if is_admin { "teacher" } else { "admin" }),
            4,
            is_active && has_keys && !who.has_account(),
        ),
        (Step::SignOut(who), 1, is_active && !who.has_issuer()),
        (Step::Disable(who), 2, is_active),
        (Step::Enable(who), 20, !is_active),
        (Step::Remove(who), removes, who.has_account()),
        (Step::Erase(who), 2, is_active || !facts.erased_at.contains_key(&who)),
    ]
}
