//! What the tours must reach of the product's lists: each command that changes access, each kind of content, and each
//! kind of credential, both while it is valid and after an end.

use std::collections::BTreeSet;

use plenary_api::auth::credential::Kind;
use plenary_directory::state::Command;

use super::commands::name_of;
use super::content::{Content, Source, describe};
use super::credentials::{has_form_of, is_of};
use super::school::School;
use super::tours::TOURS;

impl School {
    pub(crate) fn has_content(&self, kind: Content) -> bool {
        let (state, meeting) = (self.node.state(), self.facts.meeting());
        match describe(kind).source {
            Source::Gathered { exists, .. } => {
                state.participants(meeting.id.parse().unwrap()).any(|who| exists(&state, who))
            }
            Source::Posted(_) | Source::Upload | Source::Recorder => meeting.all(kind).next().is_some(),
        }
    }
}

#[tokio::test]
async fn the_tours_reach_every_command_credential_and_kind_of_content() {
    let mut commands: BTreeSet<String> = Command::examples_that_change_access().iter().map(name_of).collect();
    let mut content = Content::ALL.to_vec();
    let mut valid = Kind::ALL.to_vec();
    let mut ended: Vec<Kind> = valid.iter().copied().filter(|kind| !kind.declaration().ends.is_empty()).collect();
    for (kind, steps) in TOURS {
        let mut school = School::new(*kind).await.unwrap();
        for step in *steps {
            school.take(*step).await.unwrap_or_else(|difference| panic!("{difference}"));
            content.retain(|kind| !school.has_content(*kind));
            for one in &school.facts.credentials {
                let missing = if school.facts.is_valid(one) { &mut valid } else { &mut ended };
                missing.retain(|kind| is_of(*kind, one).is_some_and(|is_it| !is_it || !has_form_of(*kind, one)));
            }
        }
        commands.retain(|name| !school.node.log.applied.lock().contains(name));
    }
    assert!(commands.is_empty(), "no tour applies {commands:?}: add a step for each, with its rules");
    assert!(content.is_empty(), "no tour adds {content:?}");
    assert!(valid.is_empty() && ended.is_empty(), "no tour obtains {valid:?}, or ends {ended:?}");
}
