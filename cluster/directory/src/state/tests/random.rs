//! Applies random sequences of commands. They must preserve the invariants, produce equal states on two replicas, and
//! produce rows from which the state can be restored.

use std::collections::BTreeMap;
use std::sync::Arc;

use proptest::prelude::*;
use proptest::strategy::ValueTree;

use super::*;
use crate::model::{MailId, MailStatus, Permission, PublishedTrack, Source, StageStatus};
use crate::state::{Change, MeetingPatch, RowError, WebhookCommand};

/// A command with ids from a small range, so that commands often refer to the same records.
#[derive(Debug, Clone)]
pub(crate) struct Step {
    pub(crate) command: Command,
    epoch: u64,
    sequence: u64,
    time: i64,
    /// Replaces the epoch in the command by the node's current one.
    current: bool,
}

fn source() -> impl Strategy<Value = Source> {
    prop::sample::select(vec![Source::Microphone, Source::Camera, Source::Screen, Source::ScreenAudio])
}

fn tracks() -> impl Strategy<Value = Vec<PublishedTrack>> {
    prop::collection::vec((source(), any::<bool>()).prop_map(|(source, muted)| PublishedTrack { source, muted }), 0..5)
}

fn role() -> impl Strategy<Value = Role> {
    prop::sample::select(vec![Role::Host, Role::CoHost, Role::Presenter, Role::Attendee])
}

fn node_command() -> impl Strategy<Value = Command> {
    prop_oneof![
        (0..4_u128, 0..100_000_i64).prop_map(|(token, expires)| Command::AdmitNode {
            token,
            expires: Timestamp::from_millis(expires),
            control: address(9),
        }),
        (1..6_u64).prop_map(register),
        (1..6_u64, 0..9_u64).prop_map(|(node, epoch)| Command::NodeDown { node: NodeId::new(node), epoch }),
        (1..6_u64, any::<bool>())
            .prop_map(|(node, while_up)| Command::RemoveNode { node: NodeId::new(node), while_up }),
    ]
}

fn meeting_command() -> impl Strategy<Value = Command> {
    prop_oneof![
        (0..3_u128, any::<bool>(), 0..4_u32).prop_map(|(n, instant, max)| {
            let mut new = new_meeting(n);
            new.max_participants = max;
            new.meeting_type = if instant { MeetingType::Instant } else { MeetingType::Scheduled };
            Command::CreateMeeting(Arc::new(new))
        }),
        (0..3_u128, any::<bool>(), any::<bool>(), prop::option::of(0..4_u32)).prop_map(|(n, video, audio, max)| {
            let features = Features { video_enabled: video, audio_enabled: audio, ..Features::default() };
            let patch = MeetingPatch { features: Some(features), max_participants: max, ..MeetingPatch::default() };
            Command::UpdateMeeting { meeting: meeting(n), patch: Arc::new(patch), expected: None }
        }),
        (0..3_u128).prop_map(|n| Command::DeleteMeeting { meeting: meeting(n) }),
        (0..3_u128).prop_map(|n| Command::StartMeeting { meeting: meeting(n) }),
        (0..3_u128).prop_map(|n| Command::EndMeeting { meeting: meeting(n) }),
    ]
}

fn joins() -> impl Strategy<Value = Option<&'static str>> {
    let people = vec!["ada", "bob", "cyd", "mailto:ada@example.org", "mailto:bob@example.org"];
    prop::option::of(prop::sample::select(people))
}

fn participant_command() -> impl Strategy<Value = Command> {
    let who = (0..3_u128, 0..5_u128, 0..6_u128);
    prop_oneof![
        (0..3_u128, 0..5_u128, joins(), role()).prop_map(|(m, p, user, role)| join(m, p, user, role)),
        (who.clone(), 1..6_u64, 0..9_u64).prop_map(|((m, p, s), node, node_epoch)| Command::OpenSession {
            meeting: meeting(m),
            participant: person(p),
            session: session(s),
            node: NodeId::new(node),
            node_epoch,
            worker: 0,
        }),
        (who.clone(), any::<bool>()).prop_map(|((m, p, s), left)| Command::CloseSession {
            meeting: meeting(m),
            participant: person(p),
            session: session(s),
            left,
        }),
        (0..3_u128, 1..6_u64, 0..9_u64, 0..3_u32).prop_map(|(m, node, node_epoch, size)| Command::SetAudience {
            meeting: meeting(m),
            node: NodeId::new(node),
            node_epoch,
            size,
        }),
        (who, tracks()).prop_map(|((m, p, s), tracks)| Command::PublishTracks {
            meeting: meeting(m),
            participant: person(p),
            session: session(s),
            tracks,
        }),
    ]
}

fn member_command() -> impl Strategy<Value = Command> {
    let name = || prop::sample::select(vec!["ada", "bob", "cyd"]);
    let who = (0..3_u128, 0..5_u128);
    prop_oneof![
        (who.clone(), prop::option::of(name()), name(), role())
            .prop_map(|((m, p), user, email, role)| invitations::add(m, p, user, email, role)),
        (who.clone(), name()).prop_map(|((m, p), name)| Command::RemoveParticipants {
            meeting: meeting(m),
            participants: vec![person(p), person(p + 1)],
            invited: vec![name.to_owned()],
            reason: String::new(),
            may_return: false,
        }),
        (who.clone(), role()).prop_map(|((m, p), role)| Command::SetRole {
            meeting: meeting(m),
            participant: person(p),
            role
        }),
        (who.clone(), prop::option::of(0..5_u128)).prop_map(|((m, p), to)| chat::say(m, p, to, "hello")),
        (who.clone(), any::<bool>()).prop_map(|((m, p), waits)| moderation::join_as_guest(m, p, waits)),
        (who, any::<bool>(), 0..7_u8).prop_map(|((m, p), yes, what)| moderation::host_command(m, p, yes, what)),
        (name(), name()).prop_map(|(id, name)| chat::update_person(id, name)),
        (0..3_u128, name(), any::<bool>(), 0..4_u8)
            .prop_map(|(n, name, yes, what)| accounts::account_command(n, name, yes, what)),
    ]
}

fn mail_command() -> impl Strategy<Value = Command> {
    let name = || prop::sample::select(vec!["ada", "bob", "cyd"]);
    let until = MailStatus::Waiting { until: Timestamp::from_millis(50_000) };
    let status = prop::sample::select(vec![MailStatus::Sent, MailStatus::Failed, until]);
    prop_oneof![
        (0..3_u128, 0..5_u128, prop::option::of(name()), name())
            .prop_map(|(m, p, user, email)| mail::invite_by_mail(m, p, user, email)),
        (0..3_u128, 0..3_i64).prop_map(|(m, start)| mail::send_reminders(m, start)),
        status.prop_map(|status| mail::mail_attempt(MailId::from_uuid(Uuid::nil()), status)),
    ]
}

pub(crate) fn step() -> impl Strategy<Value = Step> {
    let who = (0..3_u128, 0..5_u128, any::<bool>(), any::<bool>());
    let hands = who.prop_map(|(m, p, all, raised)| Command::SetHands {
        meeting: meeting(m),
        participants: (!all).then(|| vec![person(p)]),
        raised,
    });
    let who = (0..3_u128, prop::option::of(0..5_u128), any::<bool>());
    let spotlights = who.prop_map(|(m, p, spotlighted)| Command::SetSpotlight {
        meeting: meeting(m),
        participant: p.map(person),
        spotlighted,
    });
    let value = prop::option::of(prop::sample::select(vec!["a", "b"]));
    let attributes = (0..3_u128, 0..5_u128, value).prop_map(|(m, p, value)| Command::SetAttributes {
        meeting: meeting(m),
        participant: person(p),
        changes: [("name".to_owned(), value.map(str::to_owned))].into(),
    });
    let promotion = (0..3_u128, 0..5_u128)
        .prop_map(|(m, p)| Command::PromoteSuccessor { meeting: meeting(m), participant: person(p) });
    let who = (0..3_u128, 0..5_u128, 0..6_u128, 0..6_u128);
    let resumption = (who, 1..6_u64, 0..9_u64, tracks()).prop_map(|((m, p, old, new), node, node_epoch, tracks)| {
        Command::ResumeSession {
            meeting: meeting(m),
            participant: person(p),
            continues: session(old),
            session: session(new),
            node: NodeId::new(node),
            node_epoch,
            worker: 0,
            tracks,
        }
    });
    let chat = (0..3_u128, 0..5_u128, 0..5_u128, any::<bool>(), 0..4_u8)
        .prop_map(|(m, p, message, yes, what)| chat::change(m, p, message, yes, what));
    let mute = (0..3_u128, 0..5_u128, 0..6_u128, any::<bool>()).prop_map(|(m, p, s, muted)| Command::MuteTrack {
        meeting: meeting(m),
        participant: person(p),
        session: session(s),
        source: Source::Microphone,
        muted,
    });
    let drain = (1..6_u64, any::<bool>()).prop_map(|(node, drains)| {
        let node = NodeId::new(node);
        if drains { Command::DrainNode { node, time_ms: 1_000, rate: 0 } } else { Command::UndrainNode { node } }
    });
    let expiry = (0..3_u128, prop_oneof![0..100_000_i64, Just(1 << 40)])
        .prop_map(|(m, at)| Command::ExpireOccurrences { meeting: meeting(m), before: Timestamp::from_millis(at) });
    let correction = (0..100_i64).prop_map(|to| Command::SetTimeBack { to: Timestamp::from_millis(to * 1000) });
    let who = (0..3_u128, 0..3_u128, 0..5_u128);
    let activities = prop_oneof![
        (who.clone(), 0..6_u8, 0..4_u8).prop_map(|((m, n, p), what, choice)| polls::any_command(m, n, p, what, choice)),
        (who.clone(), 0..6_u8, any::<bool>())
            .prop_map(|((m, n, p), what, yes)| questions::any_command(m, n, p, what, yes)),
        (who.clone(), 0..8_u8, any::<bool>()).prop_map(|((m, n, p), what, yes)| files::any_command(m, n, p, what, yes)),
        (who.clone(), 0..8_u8, 0..5_u8)
            .prop_map(|((m, n, p), what, number)| whiteboards::any_command(m, n, p, what, number)),
        (who.clone(), 0..8_u8, any::<bool>()).prop_map(|((m, n, p), what, yes)| notes::any_command(m, n, p, what, yes)),
        (who, 0..12_u8, any::<bool>()).prop_map(|((m, n, p), what, yes)| breakouts::any_command(m, n, p, what, yes)),
        (0..3_u128, 0..16_u8, any::<bool>()).prop_map(|(n, what, yes)| webhooks::any_command(n, what, yes)),
    ];
    let who = (0..3_u128, 0..3_u128, 0..5_u128);
    let recorded = prop_oneof![
        3 => (who, 0..26_u8, any::<bool>())
            .prop_map(|((m, n, p), what, yes)| recordings::any_command(m, n, p, what, yes)),
        1 => (0..3_u128, 0..5_u128, 0..8_u8, any::<bool>())
            .prop_map(|(m, p, what, yes)| captions::any_command(m, p, what, yes)),
    ];
    let upgrade = (2..=5_u8).prop_map(|version| Command::SetClusterVersion { version });
    let permission = prop::sample::select(Permission::ALL.to_vec());
    let permissions = (0..3_u128, permission, any::<bool>()).prop_map(|(m, permission, is_granted)| {
        let patch = MeetingPatch { permissions: [(permission, is_granted)].into(), ..MeetingPatch::default() };
        Command::UpdateMeeting { meeting: meeting(m), patch: Arc::new(patch), expected: None }
    });
    let dismissal = (0..3_u128, 0..5_u128, any::<bool>()).prop_map(|(m, p, is_back)| {
        let (meeting, participants) = (meeting(m), vec![person(p)]);
        if is_back {
            return Command::UnblockParticipants { meeting, participants };
        }
        Command::RemoveParticipants {
            meeting,
            participants,
            invited: Vec::new(),
            reason: String::new(),
            may_return: true,
        }
    });
    let message = (0..3_u128, prop::sample::select(vec!["", "Soon"])).prop_map(|(m, text)| {
        Command::WriteToWaitingRoom { meeting: meeting(m), name: "Ada".to_owned(), text: text.into() }
    });
    let stage = prop::option::of(prop::sample::select(vec![StageStatus::Invited, StageStatus::Accepted]));
    let stage = (0..3_u128, 0..5_u128, stage).prop_map(|(m, p, stage)| webinars::set_stage(m, p, stage));
    let devices = (0..3_u128, 0..5_u128, prop::sample::select(vec!["ada", "bob"]), any::<bool>()).prop_map(
        |(m, p, owner, is_second)| {
            second_device::join_device(m, p, owner, if is_second { Device::SECOND } else { "WHIP" })
        },
    );
    let decks = (0..3_u128, prop::option::of(0..5_u128), 0..6_u8, 1..3_u16)
        .prop_map(|(m, p, what, page)| slides::any_command(m, p, what, page));
    prop_oneof![
        40 => released_step(),
        2 => step_of(hands),
        2 => step_of(spotlights),
        2 => step_of(attributes),
        1 => step_of(promotion),
        4 => step_of(resumption),
        2 => step_of(mute),
        12 => step_of(activities),
        12 => step_of(recorded),
        1 => step_of(upgrade),
        1 => step_of(prop::sample::select(vec!["ada", "bob"]).prop_map(accounts::disable)),
        1 => step_of(drain),
        4 => step_of(chat),
        1 => step_of(correction),
        2 => step_of(expiry),
        2 => step_of(permissions),
        2 => step_of(dismissal),
        1 => step_of(message),
        2 => step_of(stage),
        2 => step_of(devices),
        6 => step_of(decks),
    ]
}

/// Commands of the first release. Their weights must not change, because a test compares the result with a fixed value.
fn released_step() -> impl Strategy<Value = Step> {
    step_of(
        prop_oneof![1 => node_command(), 2 => meeting_command(), 5 => participant_command(), 2 => member_command(), 1 => mail_command()],
    )
}

pub(crate) fn step_of(command: impl Strategy<Value = Command>) -> impl Strategy<Value = Step> {
    (command, 0..3_u64, 0..40_u64, -10..100_000_i64, prop::bool::weighted(0.9))
        .prop_map(|(command, epoch, sequence, time, current)| Step { command, epoch, sequence, time, current })
}

pub(crate) fn proposal(step: &Step, state: &State) -> Proposal {
    let epoch_of = |node: NodeId| state.node(node).map_or(0, |node| node.epoch);
    let mut command = step.command.clone();
    if step.current {
        if let Command::OpenSession { node, node_epoch, .. }
        | Command::ResumeSession { node, node_epoch, .. }
        | Command::StartWaiting { node, node_epoch, .. }
        | Command::SetAudience { node, node_epoch, .. } = &mut command
        {
            *node_epoch = epoch_of(*node);
        }
        if let Command::Recording(command) = &mut command {
            recordings::with_epoch(command, state);
        }
        if let Command::Caption(command) = &mut command {
            captions::with_epoch(command, state);
        }
        if let Command::NodeDown { node, epoch } = &mut command {
            *epoch = epoch_of(*node);
        }
        if let (Command::RecordMailAttempt { mail, .. }, Some((_, next))) = (&mut command, state.index.mails.get_min())
        {
            *mail = *next;
        }
        if let Command::Webhook(WebhookCommand::Record(attempts)) = &mut command {
            for attempt in attempts {
                if let Some((_, next)) = state.next_deliveries(attempt.webhook).next() {
                    attempt.delivery = next.id;
                }
            }
        }
    }
    let proposer = NodeId::new(1);
    let epoch = if step.epoch == 0 { 0 } else { epoch_of(proposer) };
    let id = ProposalId { proposer, epoch, sequence: step.sequence };
    Proposal { id, time: Timestamp::from_millis(step.time), command, author: None }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, ..ProptestConfig::default() })]

    #[test]
    fn random_commands_keep_invariants_replicas_and_rows_consistent(steps in prop::collection::vec(step(), 1..120)) {
        let (mut one, mut other) = (State::default(), State::default());
        let first = proposal(&Step { command: register(1), epoch: 0, sequence: 0, time: 0, current: true }, &one);
        one.apply(1, &first);
        other.apply(1, &first);
        let mut rows: BTreeMap<_, _> = one
            .changes_since(&State::default())
            .map(|change| change.expect("every row fits"))
            .filter_map(|Change { key, after, .. }| Some((key, after?)))
            .collect();
        for (index, step) in (2..).zip(&steps) {
            let proposal = proposal(step, &one);
            let (before, now) = (one.clone(), one.now());
            prop_assert_eq!(one.apply(index, &proposal), other.apply(index, &proposal));
            prop_assert_eq!(one.check(), Ok(()));
            let is_correction = matches!(proposal.command, Command::SetTimeBack { .. });
            prop_assert!(one.now() >= now || is_correction);
            for change in one.changes_since(&before) {
                let Change { key, before, after } = change.expect("every row fits");
                let was = match after {
                    Some(value) => rows.insert(key, value),
                    None => rows.remove(&key),
                };
                prop_assert_eq!(was, before);
            }
        }
        prop_assert_eq!(&one, &other);
        let loaded = State::from_rows(rows.into_iter().map(Ok::<_, RowError>)).expect("rows decode");
        prop_assert_eq!(one, loaded);
    }
}

/// Compares the state after these commands with the state that the first release computes. They must match, because
/// members running different releases apply the same log, and a member stops if its state differs from the majority's.
#[test]
fn released_commands_produce_the_same_state_as_in_the_first_release() {
    let mut runner = proptest::test_runner::TestRunner::deterministic();
    let (mut accepted, mut records, mut digests) = (0, 0, Vec::new());
    for _ in 0..40 {
        let mut state = State::default();
        for index in 1..100_u64 {
            let step = released_step().new_tree(&mut runner).expect("steps are always possible").current();
            let first = Step { command: register(1), epoch: 0, sequence: 0, time: 0, current: true };
            let step = if index == 1 { first } else { Step { sequence: index, ..step } };
            let author = crate::model::Author {
                tenant: campus(),
                user: Some(user("ada")),
                subject: crate::model::SubjectId::new(index % 5),
                sealed: "sealed".to_owned(),
                request: Some(crate::model::IdempotencyKey { name: index.into(), content: 1 }),
                network: None,
                key: None,
            };
            let author = (index % 3 == 0).then(|| Arc::new(author));
            let applied = state.apply(index, &Proposal { author, ..proposal(&step, &state) });
            accepted += usize::from(!matches!(applied, Applied::Rejected(_)));
        }
        records += state.records();
        digests.push(state.digest().expect("encodes").to_string()[..4].to_owned());
    }
    let released = "f5ccaf2ff2b14b702cfb749087e16f7fe9bca46499fb4ad608b6ba53fe410d5c\
                    d000b39c86e006eb86c8d451e388ce17bea81fa91ceb16c9465475013e4f1574\
                    2fc248e11a6aa7d2418e039303998be2";
    assert_eq!((accepted, records, digests.concat().as_str()), (898, 205, released));
}
