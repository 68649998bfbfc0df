//! Renders a short message as plain text and as HTML. User input is escaped.

use super::language::{Language, fill_plain};

#[derive(Debug)]
pub(super) struct Page {
    language: &'static Language,
    subject: String,
    name: String,
    parts: Vec<Part>,
}

#[derive(Debug)]
enum Part {
    Line(String),
    Title,
    Quote(String),
    Link { words: String, address: String },
}

impl Page {
    /// An empty message about `name`, such as a meeting. `placeholder` stands for the name in the `subject`.
    pub(super) fn new(language: &'static Language, subject: &str, placeholder: &str, name: &str) -> Self {
        let name = one_line(name);
        Self { language, subject: fill_plain(subject, &[(placeholder, &name)]), name, parts: Vec::new() }
    }

    pub(super) fn line(self, line: impl Into<String>) -> Self {
        self.with(Part::Line(line.into()))
    }

    pub(super) fn lines<T: Into<String>>(self, lines: impl IntoIterator<Item = T>) -> Self {
        lines.into_iter().fold(self, Self::line)
    }

    /// Adds the meeting's name.
    pub(super) fn title(self) -> Self {
        self.with(Part::Title)
    }

    /// Quotes a user's text, unless it is blank.
    pub(super) fn quote(self, said: &str) -> Self {
        let said = said.trim();
        if said.is_empty() { self } else { self.with(Part::Quote(said.to_owned())) }
    }

    pub(super) fn link(self, words: &str, address: &str) -> Self {
        self.with(Part::Link { words: words.to_owned(), address: address.to_owned() })
    }

    /// Adds a link, or without an address the note that only the recipient can see it.
    pub(super) fn secret_link(self, words: &str, address: Option<&str>) -> Self {
        let hidden = &self.language.texts.hidden_link;
        match address {
            Some(address) => self.link(words, address),
            None => self.line(hidden),
        }
    }

    /// Ends the message with the name of the organisation, if it has one.
    pub(super) fn signed(self, site: Option<&str>) -> Self {
        let line = site.map(|site| self.language.fill(&self.language.texts.sent_by, &[("site", &one_line(site))]));
        self.lines(line)
    }

    fn with(mut self, part: Part) -> Self {
        self.parts.push(part);
        self
    }

    pub(super) fn subject(&self) -> String {
        self.subject.clone()
    }

    pub(super) fn text(&self) -> String {
        let text = |part: &Part| match part {
            Part::Line(line) => format!("{line}\n"),
            Part::Title => format!("\n{}\n", self.name),
            Part::Quote(said) => said.lines().fold("\n".to_owned(), |all, line| format!("{all}> {line}\n")),
            Part::Link { words, address } => {
                format!("\n{}\n", fill_plain(&self.language.texts.link, &[("label", words), ("url", address)]))
            }
        };
        self.parts.iter().map(text).collect()
    }

    pub(super) fn html(&self) -> String {
        // Users' text and links keep their own direction in a right-to-left email.
        let (dir, auto) = if self.language.is_right_to_left { (" dir=\"rtl\"", " dir=\"auto\"") } else { ("", "") };
        // Some email programs discard the attributes of the root element, so each paragraph has the direction too.
        let html = |part: &Part| match part {
            Part::Line(line) => format!("<p{dir}>{}</p>\n", escaped(line)),
            Part::Title => format!("<h1{auto} style=\"font-size: 1.25em\">{}</h1>\n", escaped(&self.name)),
            Part::Quote(said) => {
                format!("<blockquote{auto} style=\"white-space: pre-line\">{}</blockquote>\n", escaped(said))
            }
            Part::Link { words, address } => {
                let (words, address) = (escaped(words), escaped(address));
                let shown =
                    if dir.is_empty() { address.clone() } else { format!("<span dir=\"ltr\">{address}</span>") };
                format!("<p{dir}><a href=\"{address}\">{words}</a><br>{shown}</p>\n")
            }
        };
        let parts: String = self.parts.iter().map(html).collect();
        let (tag, title) = (&self.language.tag, escaped(&self.subject));
        format!(
            "<!doctype html>\n<html lang=\"{tag}\"{dir}>\n<meta charset=\"utf-8\">\n<title>{title}</title>\n{parts}</html>\n"
        )
    }
}

/// Replaces line breaks and control characters by spaces, for names and email headers.
pub(super) fn one_line(text: &str) -> String {
    text.split(|letter: char| letter.is_whitespace() || letter.is_control())
        .filter(|word| !word.is_empty())
        .collect::<Vec<_>>()
        .join(" ")
}

/// Escapes text for HTML elements and quoted attributes.
fn escaped(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for letter in text.chars() {
        match letter {
            '&' => escaped.push_str("&amp;"),
            '<' => escaped.push_str("&lt;"),
            '>' => escaped.push_str("&gt;"),
            '"' => escaped.push_str("&quot;"),
            letter => escaped.push(letter),
        }
    }
    escaped
}
