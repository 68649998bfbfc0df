//! Fixed sequences of steps, which reach without luck what random runs seldom do. [`coverage`](super::coverage) says
//! what they must reach together.

use super::facts::Kind;
use super::facts::Limit::*;
use super::facts::Person::*;
use super::facts::Via::*;
use super::school::School;
use super::steps::Step::{self, *};

/// Makes a test of each tour, and lists them all in `TOURS`.
macro_rules! tours {
    ($($name:ident in $kind:ident: $steps:expr;)*) => {
        pub(super) const TOURS: &[(Kind, &[Step])] = &[$((Kind::$kind, &$steps)),*];
        $(
            #[tokio::test]
            async fn $name() {
                play(Kind::$kind, &$steps).await;
            }
        )*
    };
}

tours! {
    a_public_webinar_has_a_registration_and_a_backstage in Single: [Register, PlanGroups, StartBackstage, End];
    a_caller_is_a_guest_without_a_password in Series: [
        Start, Dial, Set(Locked), Dial, Lift(Locked), Set(NoGuests), Dial, Lift(NoGuests), Set(Approval), Dial,
        Lift(Approval), ReplaceTelephoneCode, End, Start, Set(HiddenAttendees), Join(Member, Page), Dial, Set(Password), Dial,
    ];
    a_moved_person_is_out_with_every_client in Single: [
        Invite(Member), Start, Join(Member, Page), Join(Member, Viewer), Join(Member, Whep), Join(Guest, SocketIo),
        Join(AppUser, LiveKit), Publish, Record, Search(Guest), Move(Member), Move(AppUser), Knock(Member, Viewer),
        Knock(Member, Whip), Knock(Member, SocketIo), Publish, Search(Member), Leave(Member), Write(Guest),
        Join(Member, Page), Join(AppUser, LiveKit), Move(Member), Write(Host), Leave(Member), End,
    ];
    a_removed_person_is_out_with_every_client in Series: [
        InviteWithoutMail(External), Start, Join(External, Whip), Block(External), Knock(External, Whip),
        Knock(External, SocketIo), Join(AppUser, LiveKit), Block(AppUser), Knock(AppUser, LiveKit), Publish,
        Search(External), Set(WaitingRoom), Unblock(External), Knock(External, Whep), Join(External, Page),
        Dismiss(External), Knock(Guest, Page), Write(Host), Search(Guest), Lift(WaitingRoom),
    ];
    new_rules_apply_to_viewers in Single: [
        Start, Join(Passerby, Viewer), Publish, Search(Passerby), Set(WaitingRoom), Write(Host), Lift(WaitingRoom),
        Join(Passerby, Viewer), Set(NoGuests), Write(Host), Lift(NoGuests), Join(Passerby, Viewer), Set(Password),
        Write(Host), Search(Passerby), Search(Stranger), MakePasswordLink, Set(Password),
    ];
    a_deserted_meeting_stops in Series: [
        Set(WaitingRoom), Start, Join(Guest, Page), Join(Host, Whip), Join(Member, Page), StartStream,
        OpenLiveKitRoom, Abandon, Wait(16), Join(Host, Page), Publish, Search(Member), Join(Guest, Page),
        Lift(WaitingRoom), Hesitate(External), Abandon, Wait(48 * 60),
    ];
    an_acting_host_only_moderates in Series: [
        Start, Publish, Record, End, Start, Record, Set(NoRecording), Join(Member, Page), Resume(Member), Leave(Host),
        Wait(16), Search(Member), End,
    ];
    addresses_are_private_and_no_ids in Single: [
        Invite(Addressee), Invite(Member), Set(WaitingRoom), SignIn(Impostor), SignIn(Namesake), Erase(Namesake),
        SignIn(Parent), Start, Knock(Impostor, Page), Join(Parent, Page), Join(Addressee, Page), Publish,
        Search(Parent), Search(Impostor), Promote(Parent), End, Search(Parent),
    ];
    secrets_follow_their_makers_role in Single: [
        SignIn(Federated), SetUserType(Federated, "admin"), MakeSecrets(Federated), SetUserType(Federated, "teacher"),
        SetUserType(Federated, "admin"), SignOutAtProvider(Federated), DisableByProvider(Federated),
        EnableByProvider(Federated), ConfirmName(Federated),
        MakeSecrets(ExternalAdmin), SetUserType(ExternalAdmin, "teacher"),
        SetUserType(Member, "admin"), MakeSecrets(Member), SetUserType(Member, "teacher"), MakeSecrets(Admin),
        MakeFeed(Admin), Revoke(Admin), Disable(External), Erase(External), Enable(External), Remove(Member),
        SetPolicy(0),
    ];
    a_new_password_and_erasure_revoke_tokens in Single: [
        Start, Join(Member, Page), Leave(Member), Join(Member, Viewer), MakeFeed(Member), SignOut(Member),
        ForgetPassword(Member), ChangePassword(Member), Write(Host), Search(Member), Join(External, Viewer),
        Erase(External), Write(Host),
    ];
    links_follow_their_makers_role in Single: [
        Start, Join(Member, Page), Promote(Member), Record, Share(Member), MakeWatchLink(Member), StartStream,
        AddTarget(Member), Demote(Member), Withhold, Share(Host), Unshare, MakeWatchLink(Host), RemoveTargets,
        StopStream, Revoke(Host), Publish, Record, Share(Host), Search(Admin),
    ];
    what_is_cut_reaches_only_hosts in Single: [
        Start, Join(Member, Page), Join(Guest, Page), Join(External, Page), Promote(External), Record, Share(Host),
        SetCut(true), Search(Member), Search(External), SetCut(false), Search(Guest), SetCut(true), Demote(External), End,
        Archive, Search(External), Purge, SetCut(false), Search(Host), Search(Admin),
    ];
    a_summary_reaches_others_only_while_it_is_released in Series: [
        Start, Join(Member, Page), Join(Guest, Page), Record, Share(Host), Search(Member), ReleaseSummary(true), Search(Guest),
        EditSummary, SetCut(true), Search(Member), End, Archive, ReleaseSummary(true), Search(Member), Search(Stranger), Purge,
        Archive, Search(Host), Withhold, Search(Member), Search(Admin),
    ];
    a_breakout_room_has_its_own_chat in Single: [
        Start, Join(Member, Page), Join(Guest, Page), PermitCaptions(Guest), ForbidCaptions(Guest),
        OpenBreakout(Member), Write(Member), Search(Guest), Distribute, LeaveBreakout(Member), Write(Guest),
        TimeOutBreakout, Write(Guest), DeleteBreakout,
    ];
    a_breakout_room_has_its_own_notes in Single: [
        Start, Join(Member, Page), Join(Guest, Page), WriteNotes(Guest), OpenBreakout(Member), WriteNotes(Member),
        Search(Guest), Search(Member), Search(Stranger), Block(Guest), Search(Guest), End, Archive, Search(Member),
        Search(Host),
    ];
    a_meeting_changes_hands in Single: [
        InviteCoHost(Member), Rehearse, Join(Member, Page), Write(Member), Abandon, Link(Member, External), Start,
        Record, Share(Host), Transfer(Admin), EndRehearsal, Start, Write(Admin), End, TransferAll(Member), Reopen,
        Delete,
    ];
    attendees_of_a_webinar_stay_apart in Single: [
        Set(HiddenAttendees), Set(NoMicrophone), Set(NoCamera), Set(NoScreen), Invite(External), Invite(Addressee),
        Start, Join(Member, Page), Join(Guest, SocketIo), Join(AppUser, LiveKit), Join(Passerby, Viewer),
        Join(External, Page), Speak(External), Write(Host), Search(Member), Search(Guest), Search(Passerby),
        Leave(Host), Wait(16), Search(Member), End, Archive, Search(Member),
    ];
    the_stage_gives_a_voice_and_takes_it_back in Single: [
        Set(HiddenAttendees), Set(NoMicrophone), Set(NoCamera), Set(NoScreen), Start, Join(Member, Page),
        Join(Guest, Page), Join(OtherGuest, Page), InviteToStage(Guest), Speak(Guest), Search(Member),
        AcceptStage(Guest), Speak(Guest), Resume(Guest), Speak(Guest), Search(Guest), SendBack(Guest), Speak(Guest),
        InviteToStage(Member), LeaveStage(Member), Search(Guest),
    ];
    a_lecture_keeps_order in Single: [
        Set(MutedOnEntry), Start, Arrive(Guest), Speak(Guest), Set(NoCamera), Ask(Guest, NoCamera), Speak(Guest),
        Lift(MutedOnEntry), Arrive(OtherGuest), Set(NoMicrophone), Arrive(Member), Join(Passerby, Whip),
        OpenBreakout(Member), Speak(Member), LeaveBreakout(Member), Set(NoChat), Set(NoDrawing), Set(NoAnonymity),
        LockPermission(NoRenaming), Promote(Member), Speak(Member), Demote(Member),
    ];
    a_second_device_shares_its_owners_fate in Single: [
        Start, Join(Member, Page), AddDevice(Member), Write(Host), Move(Member), Write(Host), Join(Member, Page),
        AddDevice(Member), Block(Member), Write(Host),
    ];
    an_acting_host_reads_what_their_invitation_allows in Series: [
        Invite(External), Start, Write(Host), End, Start, Join(External, Page), Leave(Host), Wait(16),
    ];
    only_shown_slides_can_be_read in Single: [
        Start, Join(Member, Page), Join(Passerby, Viewer), AddSlides, Search(Member), ShowSlide(3), Draw(Member),
        ShowSlide(1), Draw(Member), Search(Member), Search(Passerby), Search(Stranger), End, Search(Member),
    ];
    a_slide_stays_in_its_breakout_room in Single: [
        Start, Join(Member, Page), Join(Guest, Page), AddSlides, ShowSlide(1), OpenBreakout(Member),
        EnterBreakout(Host), ShowSlide(2), Search(Guest), Search(Member),
    ];
    the_lock_keeps_out_only_newcomers in Single: [
        Invite(External), Start, Join(Member, Page), Join(Passerby, Viewer), Set(Locked), Knock(External, Page),
        Knock(Guest, SocketIo), Knock(AppUser, LiveKit), Knock(Member, Viewer), Knock(Passerby, Whep), Leave(Member),
        Join(Member, Page), Write(Host), Dismiss(Member), Knock(Member, Page), Lift(Locked), Join(External, Page),
    ];
    even_invitees_need_approval_in_each_occurrence in Series: [
        Invite(Member), Invite(External), Start, Join(Passerby, Viewer), Set(Approval), Write(Host),
        Knock(External, Viewer), Knock(External, Whip), Knock(Member, Page), Search(Member), Admit(Member), End, Start,
        Write(Host), Knock(Member, SocketIo), Lift(Approval),
    ];
    private_messages_and_other_tenants_stay_apart in Single: [
        AddOutsiders(External), InviteCoHost(External), SetUserType(Member, "admin"), MakeWebhooks(Member), Start,
        Join(Member, Page), Join(Guest, SocketIo), Join(Passerby, Viewer), Whisper(Member, Guest), Set(NoPrivateChat),
        Whisper(Guest, Member), Whisper(Guest, Host), Write(Member), Publish, Search(Host), Search(Stranger),
        SetUserType(Member, "teacher"), Write(Host), Erase(Member), Search(Admin), DisableOutsiders,
    ];
    each_kind_of_content_has_its_writers_and_readers in Single: [
        Start, Join(Member, Page), DenyEachKind(Member), Consent(Member), MeasureQuality(Member), Publish,
        Download(Member), Download(Host), Block(Member), Join(External, Page), End, Search(External), Search(Host),
    ];
    erasure_covers_all_ids_of_a_person in Series: [
        Invite(Addressee), Start, Join(Member, Page), Join(External, Page), Write(Member), Write(External), End,
        Link(Member, External), Remove(Member), Erase(External), Erase(Addressee),
    ];
    a_platforms_chat_lock_stops_all_free_text in BigBlueButton: [
        Start, End, StartWithChatLock, Join(Learner, Page), AddSlides, ShowSlide(1), Draw(Learner),
    ];
    a_platform_limits_every_way_to_its_recording in BigBlueButton: [
        Start, Record, Share(Teacher), ListRecordings(Learner), SetPublished(false), SetPublished(true), Protect,
        ListRecordings(Learner), Search(Learner),
    ];
    an_instructors_links_end_with_their_access in Lti: [
        Start, Join(Learner, Page), Record, ListRecordings(Learner), SetPublished(false), ListRecordings(Teacher),
        Disable(Teacher), Enable(Teacher),
    ];
    a_join_link_opens_no_earlier_occurrence in JoinLinks: [
        InviteWithoutMail(Member), Start, Publish, Record, End, Start, Join(Learner, Page), Join(Member, Page), Publish,
        Search(Learner), Search(Teacher), Disable(Learner), Enable(Learner), Join(Learner, Page), Erase(Learner),
    ];
    a_new_link_leads_around_no_decision_of_a_host in BigBlueButton: [
        Start, Set(WaitingRoom), Join(Learner, Page), Move(Learner), Knock(Learner, Page), Publish, Search(Learner),
        Join(OtherLearner, SocketIo), Block(OtherLearner), ReplaceApplicationKey, Knock(OtherLearner, Page), Abandon,
        Wait(16),
    ];
    a_learner_never_takes_over_a_class in Lti: [
        Start, Join(Learner, Page), Knock(Member, Page), Publish, Leave(Teacher), Wait(16), End, Archive, Start,
        Join(OtherLearner, Page), Search(OtherLearner),
    ];
    an_applications_user_who_leaves_early_reads_the_whole_occurrence in JoinLinks: [
        Start, Join(Learner, Page), Leave(Learner), Write(Teacher), End, Start, Join(Learner, Page),
    ];
    visitors_of_a_personal_room_stay_apart in PersonalRoom: [
        Start, Join(Guest, Page), Publish, Leave(Guest), Join(Member, SocketIo), Publish, Search(Member), Abandon,
        DeleteRoom,
    ];
}

async fn play(kind: Kind, steps: &[Step]) {
    let mut school = School::new(kind).await.unwrap();
    for step in steps {
        school.play(*step).await.unwrap_or_else(|difference| panic!("{difference}"));
    }
    school.search_last_notifications().await.unwrap();
}
