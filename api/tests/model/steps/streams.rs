//! A live stream, its targets and its watch link.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::model::Outcome;
use crate::model::facts::{Person, Secret};
use crate::model::node::text;
use crate::model::school::{SITE, School};

impl School {
    pub(super) async fn start_stream(&mut self) -> Outcome {
        let host = self.facts.creator();
        self.facts.meeting_mut().call.stream = Some([host].into());
        self.by_host("POST", "/stream/start", json!({"watch_link": false, "targets": [target_of(host)]}))
            .await
            .map(drop)
    }

    pub(super) async fn stop_stream(&mut self) -> Outcome {
        self.facts.meeting_mut().call.stream = None;
        self.by_operator("POST", &self.path("/stream/stop"), json!({})).await.map(drop)
    }

    pub(super) async fn add_target(&mut self, who: Person) -> Outcome {
        self.facts.meeting_mut().call.stream.as_mut().unwrap().insert(who);
        self.by(who, "POST", "/stream/targets", target_of(who)).await.map(drop)
    }

    pub(super) async fn remove_targets(&mut self) -> Outcome {
        self.facts.meeting_mut().call.stream = Some(BTreeSet::new());
        for target in
            self.by_host("GET", "/stream", Value::Null).await?["stream"]["targets"].as_array().into_iter().flatten()
        {
            let id = target["id"].to_string();
            self.by_host("DELETE", &format!("/stream/targets/{}", id.trim_matches('"')), Value::Null).await?;
        }
        Ok(())
    }

    pub(super) async fn make_watch_link(&mut self, who: Person) -> Outcome {
        self.by(who, "PUT", "/stream/link", json!({})).await?;
        let (stream, resource) = (self.by_host("GET", "/stream", Value::Null).await?, self.path("/stream/link"));
        let status = format!("{}/status.json", text(&stream["link"]["watch_url"]).replace(SITE, ""));
        self.facts.issue(who, Secret::WatchLink(self.facts.current()), &status).resource = Some(resource);
        Ok(())
    }
}

/// The fake encoders connect to nothing.
fn target_of(who: Person) -> Value {
    json!({"url": format!("rtmp://{}.example/live/key", who.name())})
}
