//! Whose name is marked, and what remains of an erased person.

use serde_json::Value;

use super::compare;
use crate::model::Outcome;
use crate::model::facts::Person;
use crate::model::school::School;

impl School {
    pub(super) async fn check_mark(&self, who: Person) -> Outcome {
        let meeting = self.facts.meeting();
        if !meeting.call.present.contains(&who) {
            return Ok(());
        }
        let list = self.by_host("GET", "/participants", Value::Null).await?;
        let mut all = list["participants"].as_array().unwrap().iter();
        let listed = all.find(|one| one["id"] == meeting.participant_ids[&who]).ok_or("a participant is not listed")?;
        compare(&format!("list {who:?} without a mark"), listed["unverified"] != true, self.facts.is_vouched_for(who))
    }

    /// Searches the administrators' lists for the names and addresses of all of a person's ids.
    pub(super) async fn search_for_erased(&self, who: Person) -> Outcome {
        self.reset_copy().await;
        // A node does this in the background.
        self.copy.world().settings.keyring.forget(self.node.state().forgotten());
        for trace in self.facts.ids_of(who).flat_map(|one| [one.alias(), one.address()]) {
            for path in ["users".to_owned(), format!("users?q={trace}"), "audit?limit=500".to_owned()] {
                let list = self.copy.ask("GET", &path, &self.operator, Value::Null).await?.to_string();
                if let Some(entry) = list.split("},{").find(|entry| entry.contains(&trace)) {
                    return Err(format!("{path} still has the erased {trace} in {entry}"));
                }
            }
        }
        Ok(())
    }
}
