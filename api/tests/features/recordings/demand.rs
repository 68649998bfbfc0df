//! Asking for the composite video.

use plenary_directory::directory::Directory as _;
use plenary_directory::model::Composition;
use serde_json::{Value, json};

use super::Scene;
use crate::support::recorder::Recorder;

impl Scene {
    /// Returns the path of a new recording whose video is made on demand.
    async fn record_on_demand(&self) -> String {
        let recording = self.start().await;
        Recorder::assigned(&self.open.world, &self.meeting, &recording).await.finish_on_demand(&self.hosts).await;
        format!("recordings/{recording}")
    }

    /// Whether the video of each recording is in the queue, oldest first.
    fn queued(&self) -> Vec<bool> {
        let state = self.open.world.directory.read_local();
        state.all_recordings().map(|one| one.composition == Composition::Waiting && one.is_requested).collect()
    }

    fn revision(&self) -> u64 {
        self.open.world.directory.read_local().revision()
    }
}

#[tokio::test]
async fn a_program_that_polls_has_asked_and_the_player_has_not() {
    let scene = Scene::new().await;
    let _bob = scene.join("bob").await;
    let [polled, fetched, off] =
        [scene.record_on_demand().await, scene.record_on_demand().await, scene.record_on_demand().await];
    scene.get("host", "PATCH", &off, json!({"compose": false})).await;
    scene.get("host", "POST", "end", Value::Null).await;
    for path in ["recordings", &polled] {
        let answer = scene.ask("bob", "GET", &format!("{path}?compose=false"), Value::Null).await;
        assert!(answer.text.contains(r#""status":"waiting""#) && !answer.text.contains("warnings"), "{}", answer.text);
    }
    assert_eq!(scene.queued(), [false; 3]);

    let before = scene.revision();
    for _ in 0..3 {
        assert_eq!(scene.get("bob", "GET", &polled, Value::Null).await["composition"]["status"], "waiting");
    }
    assert_eq!((scene.queued(), scene.revision() - before), (vec![true, false, false], 1));
    let early = scene.ask("bob", "GET", &format!("{fetched}/files/recording.mp4"), Value::Null).await;
    assert!(early.text.contains("try again later"), "{}", early.text);
    assert_eq!(scene.get("bob", "GET", &off, Value::Null).await["composition"]["status"], "none");
    assert_eq!((scene.queued(), scene.revision() - before), (vec![true, true, false], 2));
}

#[tokio::test]
async fn a_long_list_asks_for_its_newest_videos_and_for_more_when_these_are_done() {
    let scene = Scene::new().await;
    let mut paths = Vec::new();
    for _ in 0..12 {
        paths.push(scene.record_on_demand().await);
    }
    let waiting = async || {
        scene.get("host", "GET", "recordings", Value::Null).await;
        scene.queued().iter().map(|is_queued| if *is_queued { 'x' } else { '-' }).collect::<String>()
    };
    assert_eq!([waiting().await, waiting().await], ["--xxxxxxxxxx"; 2]);
    Recorder::compose_again(&scene.open.world, &scene.meeting, paths[11].trim_start_matches("recordings/")).await;
    assert_eq!(waiting().await, "-xxxxxxxxxx-");
}

#[tokio::test]
async fn a_video_on_demand_lets_its_meeting_be_archived_and_asking_does_not_restore_it() {
    let scene = Scene::new().await;
    let path = scene.record_on_demand().await;
    scene.get("host", "POST", "end", Value::Null).await;
    assert_eq!(scene.open.world.archive().await, 1);
    scene.get("host", "GET", &path, Value::Null).await;
    let is_archived = scene.open.world.directory.read_local().archive(scene.meeting.parse().unwrap()).is_some();
    assert_eq!((scene.queued(), is_archived), (vec![true], true));
}
