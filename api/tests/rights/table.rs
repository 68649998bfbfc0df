//! Reads `table.txt`, which documents its own format, and compares results with it.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::sync::LazyLock;

use serde_json::Value;

use super::CALLERS;

/// The result for each of [`CALLERS`].
pub(crate) type Cells = Vec<String>;

/// The results during and after a meeting, by method and path, or by `ws` and the type of a signalling request.
pub(crate) type Table = BTreeMap<(String, String), Vec<Cells>>;

/// `table.txt`, followed by the files of the features.
static TEXT: LazyLock<String> = LazyLock::new(|| {
    let files = fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/rights/features")).unwrap();
    let files: BTreeSet<_> = files.map(|file| file.unwrap().path()).collect();
    let features: String = files.iter().map(|file| fs::read_to_string(file).unwrap() + "\n").collect();
    // An indented line continues the one before it.
    [include_str!("table.txt"), &features].concat().replace("\n ", " ")
});

/// The body that the table gives for a request.
pub(crate) fn declared_body(method: &str, path: &str) -> Option<Value> {
    static BODIES: LazyLock<Vec<&str>> =
        LazyLock::new(|| TEXT.lines().filter_map(|line| line.strip_prefix("body ")).collect());
    let json = |line: &&'static str| line.strip_prefix(method)?.trim_start().strip_prefix(path)?.strip_prefix(' ');
    BODIES.iter().find_map(json).map(|json| serde_json::from_str(json).unwrap())
}

pub(crate) fn expected() -> Table {
    let (mut table, mut rules) = (Table::new(), BTreeMap::new());
    for line in TEXT.lines().filter(|line| !line.starts_with('#') && !line.starts_with("body ") && !line.is_empty()) {
        let words: Vec<&str> = line.split_whitespace().collect();
        let [method, path, results @ ..] = &words[..] else { panic!("{line}") };
        if *path == "=" {
            rules.insert(*method, read_cells(Cells::new(), results, &rules));
            continue;
        }
        let mut phases = results.split(|word| *word == "|");
        let during = read_cells(Cells::new(), phases.next().unwrap(), &rules);
        let after = read_cells(during.clone(), phases.next().unwrap_or_default(), &rules);
        let before = table.insert(((*method).to_owned(), (*path).to_owned()), vec![during, after]);
        assert!(before.is_none(), "{method} {path} has two rows");
    }
    table
}

/// Updates `cells` according to the given words from the table.
fn read_cells(mut cells: Cells, words: &[&str], rules: &BTreeMap<&str, Cells>) -> Cells {
    let mut result = "";
    for word in words {
        if let Some(next) = word.strip_suffix(':') {
            result = next;
        } else if *word == "everybody" {
            cells = vec![result.to_owned(); CALLERS.len()];
        } else if let Some(rule) = rules.get(word) {
            cells.clone_from(rule);
        } else {
            let caller = CALLERS.iter().position(|(name, _)| name == word);
            result.clone_into(&mut cells[caller.unwrap_or_else(|| panic!("`{word}` is neither a rule nor a caller"))]);
        }
    }
    assert_eq!(cells.len(), CALLERS.len(), "{words:?} has no result for some callers");
    cells
}

/// The rows that are wrong or missing, each with the differing actual results in the table's format.
pub(crate) fn differences(actual: &Table, expected: &Table) -> Vec<String> {
    let difference = |(name, phases): (&(String, String), &Vec<Cells>)| {
        let wrong = |(phase, cells): (usize, &Cells)| describe(cells, expected.get(name).map(|row| &row[phase]));
        let wrong: Vec<String> = phases.iter().enumerate().map(wrong).collect();
        wrong.iter().any(|phase| !phase.is_empty()).then(|| format!("{} {} {}", name.0, name.1, wrong.join(" | ")))
    };
    actual.iter().filter_map(difference).collect()
}

fn describe(actual: &Cells, expected: Option<&Cells>) -> String {
    let mut callers: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (place, ((caller, _), result)) in CALLERS.iter().zip(actual).enumerate() {
        if expected.is_none_or(|expected| expected[place] != *result) {
            callers.entry(result).or_default().push(caller);
        }
    }
    let groups: Vec<String> = callers.iter().map(|(result, all)| format!("{result}: {}", all.join(" "))).collect();
    groups.join("  ")
}
