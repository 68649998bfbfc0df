//! Writes notes as `CommonMark`, in which what people have typed stays text.

use std::fmt::Write;

use super::text::{Line, LineKind, Span};

pub(super) fn write(lines: &[Line]) -> String {
    let (mut all, mut last, mut number) = (String::new(), None, 0);
    for line in lines {
        let is_same_list = last == Some(line.kind) && matches!(line.kind, LineKind::Bullet | LineKind::Numbered);
        number = if is_same_list { number + 1 } else { 1 };
        let marker = match line.kind {
            LineKind::Paragraph => "",
            LineKind::Heading1 => "# ",
            LineKind::Heading2 => "## ",
            LineKind::Heading3 => "### ",
            LineKind::Bullet => "- ",
            LineKind::Numbered => &format!("{number}. "),
        };
        let gap = if last.is_none() || is_same_list { "" } else { "\n" };
        let text: String = line.spans.chunk_by(|one, other| one.link == other.link).map(linked).collect();
        let _ = writeln!(all, "{gap}{marker}{}", without_marker(text.trim()));
        last = Some(line.kind);
    }
    all
}

/// Spans that have the same link, or none.
fn linked(spans: &[Span]) -> String {
    let text: String = spans.iter().map(emphasised).collect();
    let Some(url) = &spans[0].link else { return text };
    format!("[{text}](<{}>)", escaped(url, "\\<>"))
}

fn emphasised(span: &Span) -> String {
    let text = escaped(&span.text.replace(char::is_control, " "), "\\`*_[]<>#!|~&");
    let stars = "*".repeat(2 * usize::from(span.bold) + usize::from(span.italic));
    // Emphasis can't begin or end with white space.
    let core = text.trim();
    if core.is_empty() { text } else { text.replacen(core, &format!("{stars}{core}{stars}"), 1) }
}

fn escaped(text: &str, special: &str) -> String {
    text.chars().flat_map(|letter| special.contains(letter).then_some('\\').into_iter().chain([letter])).collect()
}

/// Keeps the start of a line from being read as a list item or a rule.
fn without_marker(line: &str) -> String {
    let (digits, rest) = line.split_at(line.find(|letter: char| !letter.is_ascii_digit()).unwrap_or(0));
    let markers: &[char] = if digits.is_empty() { &['-', '+'] } else { &['.', ')'] };
    format!("{digits}{}{rest}", if rest.starts_with(markers) { "\\" } else { "" })
}
