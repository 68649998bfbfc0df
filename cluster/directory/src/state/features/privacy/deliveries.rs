//! Removes erased people from stored webhook deliveries. Events that were already delivered can't be recalled.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::model::{Device, MeetingId, Participant, ParticipantId, UserId};
use crate::state::content::ANONYMOUS;
use crate::state::features::webhooks::{Delivery, EventContent, Webhook};
use crate::state::{PersonIdentity, State};

impl State {
    /// Anonymises the meetings and participants in deliveries. `records` are the person's participant records;
    /// `separate` are the records of their other clients, which match only by name. `only` limits the work to one meeting.
    pub(crate) fn anonymise_deliveries(
        &mut self,
        identity: &PersonIdentity,
        only: Option<MeetingId>,
        records: &[Participant],
        separate: &BTreeSet<(MeetingId, ParticipantId)>,
        alias: &UserId,
    ) {
        let theirs: BTreeSet<(MeetingId, ParticipantId)> =
            records.iter().map(|one| (one.meeting, one.id)).chain(separate.iter().copied()).collect();
        let anonymised = |content: &EventContent| {
            if let EventContent::Meeting(meeting) = content {
                let without = self.without_person(meeting, identity, alias);
                return (without != **meeting).then(|| EventContent::Meeting(Arc::new(without)));
            }
            // All other payloads are looked up when they are sent.
            let EventContent::Participant(one) = content else { return None };
            let is_theirs = theirs.contains(&(one.meeting, one.id)) || identity.owns(one);
            is_theirs.then(|| EventContent::Participant(Arc::new(anonymous(one))))
        };
        let tenant = identity.tenant();
        let all = self.webhooks(tenant).flat_map(|webhook: &Webhook| self.deliveries_before(webhook.id, None));
        let changed = all.filter(|one| only.is_none() || one.meeting == only).filter_map(|one| {
            // Clear the stored response too, because the receiver may have echoed the payload.
            let may_repeat = !one.response_text.is_empty() && one.response_status.is_some() && self.reports_erased(one);
            let content = anonymised(&one.content).or_else(|| may_repeat.then(|| one.content.clone()))?;
            Some(Delivery { content, response_text: String::new(), ..one.clone() })
        });
        for delivery in changed.collect::<Vec<Delivery>>() {
            self.put_delivery(delivery);
        }
        self.trim_deliveries(tenant);
    }
}

/// An anonymised copy of a participant.
fn anonymous(participant: &Participant) -> Participant {
    Participant {
        user: None,
        email: None,
        name: ANONYMOUS.to_owned(),
        attributes: BTreeMap::new(),
        device: Device::default(),
        revoked: Vec::new(),
        session: participant.session.clone().map(|session| crate::model::Session { livekit: None, ..session }),
        ..participant.clone()
    }
}
