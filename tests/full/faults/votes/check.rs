//! Compares each node's state of a meeting with the participants' actions. This module does no I/O.

use std::collections::BTreeMap;

use serde_json::Value;

/// The items of a meeting by topic, each list in the node's order.
pub(super) type Lists = BTreeMap<&'static str, Vec<String>>;

/// A node's responses about a meeting and one of its polls.
#[derive(Debug, Default)]
pub(super) struct Answers {
    pub(super) poll: Value,
    pub(super) chat: Value,
    pub(super) questions: Value,
    pub(super) hands: Value,
    pub(super) participants: Value,
    pub(super) waiting_room: Value,
}

impl Answers {
    /// Converts the responses into lists. Only messages and questions whose text begins with `prefix` are included.
    pub(super) fn lists(&self, prefix: &str) -> Lists {
        let is_new = |one: &&Value, key: &str| one[key].as_str().is_some_and(|text| text.starts_with(prefix));
        let vote = |vote: &Value| format!("{}: {}", text(vote, "participant_id"), vote["choices"]);
        let person = |one: &Value| [text(one, "name"), text(one, "role"), text(one, "status")].join(", ");
        let is_inside = |one: &&Value| one["status"] != "waiting";
        let names = |list: &Value| items(list).map(|one| text(one, "name")).collect();
        let Self { poll, chat, questions, hands, participants, waiting_room } = self;
        Lists::from([
            ("poll", vec![format!("{}, {}", text(poll, "status"), poll["results"]["votes"])]),
            ("vote", items(&poll["votes"]).map(vote).collect()),
            (
                "message",
                items(&chat["messages"]).filter(|one| is_new(one, "message")).map(|one| text(one, "message")).collect(),
            ),
            (
                "question",
                items(&questions["questions"])
                    .filter(|one| is_new(one, "text"))
                    .map(|one| format!("{}: {} votes", text(one, "text"), one["votes"]))
                    .collect(),
            ),
            ("raised hand", names(&hands["hands"])),
            ("person", items(&participants["participants"]).filter(is_inside).map(person).collect()),
            ("waiting person", names(&waiting_room["participants"])),
        ])
    }

    /// Reports raised hands that are listed out of order. Hands raised within the same millisecond may be in any order.
    pub(super) fn misplaced_hands(&self, raised: &[String]) -> Vec<String> {
        let hands: Vec<&Value> = items(&self.hands["hands"]).collect();
        let place = |hand: &Value| raised.iter().position(|name| hand["name"] == **name);
        let is_wrong =
            |pair: &&[&Value]| place(pair[0]) > place(pair[1]) && pair[0]["raised_at"] != pair[1]["raised_at"];
        let wrong = hands.windows(2).filter(is_wrong);
        wrong.map(|pair| format!("{} comes after {}", text(pair[1], "name"), text(pair[0], "name"))).collect()
    }
}

/// The missing and the duplicated items.
pub(super) fn differences(expected: &Lists, seen: &Lists) -> Vec<String> {
    let mut faults = Vec::new();
    for (what, expected) in expected {
        let mut counts: BTreeMap<&str, i64> = BTreeMap::new();
        expected.iter().for_each(|one| *counts.entry(one).or_default() -= 1);
        seen.get(what).into_iter().flatten().for_each(|one| *counts.entry(one).or_default() += 1);
        faults.extend(counts.into_iter().filter(|(_, count)| *count != 0).map(|(one, count)| match count {
            ..0 => format!("{what} is missing: {one}"),
            _ => format!("{what} should not be there, or only once: {one}"),
        }));
    }
    faults
}

/// Messages that are listed before an earlier one of the same writer. `written` has each writer's messages in order.
pub(super) fn misplaced_messages(written: &[Vec<String>], seen: &Lists) -> Vec<String> {
    let seen: BTreeMap<&String, usize> = seen["message"].iter().zip(0..).collect();
    let pairs = written.iter().flat_map(|messages| messages.windows(2));
    let wrong = pairs.filter(|pair| seen.get(&pair[0]) > seen.get(&pair[1]));
    wrong.map(|pair| format!("message comes too early: {}", pair[1])).collect()
}

/// The lists whose order differs between two nodes.
pub(super) fn disagreements(one: &Lists, other: &Lists) -> Vec<String> {
    let different = one.iter().filter(|(what, list)| other.get(**what) != Some(*list));
    different.map(|(what, _)| format!("the nodes have another list or order: {what}")).collect()
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn text(of: &Value, key: &str) -> String {
    of[key].as_str().unwrap_or_default().to_owned()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn answers() -> Answers {
        let hand = |name, raised_at| json!({"name": name, "raised_at": raised_at});
        let votes = [("p1", 0), ("p2", 1)].map(|(id, choice)| json!({"participant_id": id, "choices": [choice]}));
        Answers {
            poll: json!({"status": "open", "results": {"voters": 2, "votes": [1, 1]}, "votes": votes}),
            chat: json!({"messages": [{"message": "2: a"}, {"message": "3: a"}, {"message": "3: b"}]}),
            questions: json!({"questions": [{"text": "3: why?", "votes": 2}]}),
            hands: json!({"hands": [hand("Ada", "10:00"), hand("Bob", "10:01"), hand("Cyd", "10:01")]}),
            participants: json!({"participants": [{"name": "Ada", "role": "host", "status": "connected"},
                                                  {"name": "Eve", "role": "attendee", "status": "waiting"}]}),
            waiting_room: json!({"participants": [{"name": "Eve"}]}),
        }
    }

    fn names(all: &[&str]) -> Vec<String> {
        all.iter().map(ToString::to_string).collect()
    }

    #[test]
    fn finds_missing_and_duplicated_items() {
        let expected = answers().lists("3: ");
        assert_eq!(expected["message"], names(&["3: a", "3: b"]), "without earlier rounds");
        assert_eq!(expected["person"], names(&["Ada, host, connected"]));
        assert_eq!(differences(&expected, &answers().lists("3: ")), names(&[]));
        let mut wrong = answers();
        wrong.poll["votes"][1]["participant_id"] = "p1".into();
        wrong.chat["messages"][2]["message"] = "3: a".into();
        wrong.participants["participants"][0]["role"] = "co_host".into();
        let faults = differences(&expected, &wrong.lists("3: "));
        for fault in ["vote is missing: p2: [1]", "message is missing: 3: b", "person is missing: Ada, host, connected"]
        {
            assert!(faults.contains(&fault.to_owned()), "{fault} in {faults:?}");
        }
        assert_eq!(faults.len(), 6, "what is there in place of them: {faults:?}");
    }

    #[test]
    fn finds_a_wrong_order() {
        let (answers, lists) = (answers(), answers().lists("3: "));
        assert_eq!(answers.misplaced_hands(&names(&["Ada", "Cyd", "Bob"])), names(&[]), "at the same time");
        assert_eq!(answers.misplaced_hands(&names(&["Bob", "Ada", "Cyd"])), names(&["Bob comes after Ada"]));
        assert_eq!(misplaced_messages(&[names(&["3: a", "3: b"])], &lists), names(&[]));
        assert_eq!(misplaced_messages(&[names(&["3: b", "3: a"])], &lists).len(), 1);
        let mut other = lists.clone();
        assert_eq!(disagreements(&lists, &other), names(&[]));
        other.entry("message").or_default().reverse();
        assert_eq!(disagreements(&lists, &other).len(), 1);
    }
}
