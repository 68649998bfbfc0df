//! Slides in a live stream.

use plenary_directory::model::{ConsentSource, SessionId, WhiteboardId};
use plenary_directory::state::{Command, StreamCommand, WhiteboardCommand};
use serde_json::json;
use tokio::sync::watch;
use tokio::time::timeout;

use super::super::slides::SlidePicture;
use super::super::{Task, scene};
use super::cluster::{Cluster, MEETING, NODES};
use super::*;
use crate::features::whiteboards::testing::{add_deck, drawn, show_slide};

const DECK: WhiteboardId = WhiteboardId::from_uuid(Uuid::from_u128(1));

/// The luma of these colours.
const RED: u8 = 82;
const BLUE: u8 = 41;
const WHITE: u8 = 235;

#[tokio::test]
async fn the_picture_has_the_current_page_and_the_drawings_of_those_who_agree() {
    let (cluster, _folders) = Cluster::of_three(5).await;
    let (ada, bob) = (cluster.join_and_agree(1, "Ada").await, cluster.join_and_agree(2, "Bob").await);
    add_deck(&cluster.directory, &*cluster.storage, MEETING, DECK, &[ada]).await;
    let (sender, mut receiver) = watch::channel(None);
    // Waits for the colour in the middle of the picture.
    let mut shows = async |colour: Option<u8>| {
        let is_it = |slide: &Option<SlidePicture>| slide.as_ref().map(|one| one.picture[360 * 1_024 + 512]) == colour;
        assert!(timeout(DEADLINE, receiver.wait_for(is_it)).await.is_ok(), "{colour:?}");
    };
    let withdraw = async |participant| {
        let (meeting, given_by) = (MEETING, ConsentSource::Person);
        cluster.run(Command::Stream(StreamCommand::Consent { meeting, participant, agrees: false, given_by })).await;
    };
    let lecture = async {
        cluster.run(show_slide(MEETING, DECK, ada, 1)).await;
        shows(Some(RED)).await;
        let cover = json!({"type": "rectangle", "width": 900, "height": 900, "backgroundColor": "#ffffff", "fillStyle": "solid"});
        let elements = vec![drawn(&[bob], "cover", 1, cover)];
        cluster
            .run(Command::Whiteboard(WhiteboardCommand::Draw { meeting: MEETING, whiteboard: DECK, elements }))
            .await;
        shows(Some(WHITE)).await;
        withdraw(bob).await;
        shows(Some(RED)).await;

        cluster.storage.set_offline(cluster.state().objects().map(|(_, _, object)| object.id));
        cluster.run(show_slide(MEETING, DECK, ada, 3)).await;
        shows(None).await;
        cluster.storage.set_offline([]);
        shows(Some(BLUE)).await;
        withdraw(ada).await;
        shows(None).await;
    };
    tokio::select! {
        result = cluster.node(NODES[0]).draw_slides(Task::of(&cluster.stream()), sender) => panic!("{result:?}"),
        () = lecture => {}
    }
}

#[tokio::test]
async fn a_presenter_who_reloads_stays_until_they_withdraw_or_leave() {
    let ((cluster, _folders), meeting) = (Cluster::of_three(5).await, MEETING);
    let (ada, bob) = (cluster.join_and_agree(1, "Ada").await, cluster.join_and_agree(2, "Bob").await);
    add_deck(&cluster.directory, &*cluster.storage, meeting, DECK, &[ada]).await;
    cluster.run(show_slide(meeting, DECK, ada, 1)).await;
    let streamed = || Vec::from_iter(scene::people(&cluster.state(), meeting).iter().map(|one| one.id));
    for (participant, number) in [(ada, 1), (bob, 2)] {
        let session = SessionId::from_uuid(Uuid::from_u128(number));
        cluster.run(Command::CloseSession { meeting, participant, session, left: false }).await;
    }
    assert_eq!(streamed(), [ada]);
    for agrees in [false, true] {
        let (participant, given_by) = (ada, ConsentSource::Person);
        cluster.run(Command::Stream(StreamCommand::Consent { meeting, participant, agrees, given_by })).await;
        assert_eq!(streamed().contains(&ada), agrees);
    }
    cluster.run(Command::LeaveMeeting { meeting, participant: ada }).await;
    assert!(streamed().is_empty());
}

#[tokio::test]
async fn a_slide_is_beside_the_speaker_and_leaves_with_its_presenter() {
    let ((workspace, _folder), start) = (workspace(), Instant::now());
    let white = encoded(&workspace.folder, "color=white:s=160x90:r=30:d=0.2", VP8);
    let people = [person(1, "Ada", &[]), person(2, "Bob", &[Source::Camera])];
    let mut studio = Studio::new(workspace, start.into_std());
    studio.set_slide(Some(SlidePicture { presenter: people[0].id, picture: vec![WHITE; 1_024 * 720 * 3 / 2].into() }));
    studio.follow(&people, 0);
    send(&mut studio, start, &people[1], Source::Camera, &white);
    let mut step = async |people: &[Person], time_ms| {
        studio.follow(people, time_ms);
        studio.advance(time_ms).unwrap();
        let picture = studio.picture(start + DEADLINE).await;
        [(500, 360), (1_150, 50), (1_150, 360)].map(|(x, y)| is_white(&picture, x, y))
    };
    assert_eq!(step(&people, 0).await, [true, true, false]);
    assert_eq!(step(&people[1..], 33).await, [false, true, false]);
}
