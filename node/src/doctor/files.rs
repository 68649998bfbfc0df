//! Checks that all files and archives have their copies.

use plenary_directory::directory::Directory;

use super::Doctor;
use super::finding::Finding;
use crate::storage::{Condition, Survey};

pub(super) const CHECK: &str = "files";

impl Doctor {
    pub(super) async fn check_files(&self) -> Vec<Finding> {
        judge(&match self.storage.get() {
            Some(storage) => storage.survey(None, Vec::new()).await,
            None => Survey::of_records(&self.directory.read_local(), Vec::new(), self.config.storage.copies()),
        })
    }
}

fn judge(survey: &Survey) -> Vec<Finding> {
    if survey.0.is_empty() {
        return vec![Finding::ok(CHECK, "no file or archive is known to lack a copy")];
    }
    let finding = |(condition, summary): (Condition, String)| {
        if condition.is_readable() {
            Finding::warning(CHECK, summary, "nobody yet, but further failures can lose them", condition.fix())
        } else {
            let affected = "people who open the archived content, files or recordings of these meetings";
            Finding::problem(CHECK, summary, affected, condition.fix())
        }
    };
    survey.summaries().map(finding).collect()
}
