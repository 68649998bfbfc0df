//! Converts the HTML of a welcome message to the formatting of the chat. Clients show the result as text, so this need
//! not be a sanitiser.

use html5gum::{DefaultEmitter, Token, Tokenizer};
use url::Url;

/// The elements that begin and end a line.
const BLOCKS: [&str; 13] = ["p", "div", "li", "ul", "ol", "tr", "blockquote", "h1", "h2", "h3", "h4", "h5", "h6"];

/// The elements whose content is not for readers. Text that is pasted from Word has them.
const HIDDEN: [&str; 4] = ["style", "script", "title", "xml"];

/// An element that changes its text when it ends.
struct Open {
    name: String,
    /// Where its text begins.
    start: usize,
    href: Option<Url>,
}

pub(super) fn chat_text(html: &str) -> String {
    // As in `x<y`, a tag that never ends is text.
    let (tags, rest) = html.split_at(html.rfind('>').map_or(0, |end| end + 1));
    let html = [tags, &rest.replace('<', "&lt;")].concat();
    let mut emitter = DefaultEmitter::<()>::default();
    emitter.naively_switch_states(true);
    let (mut text, mut open) = (String::new(), None::<Open>);
    // The number of the next item in each open list, or `None` for bullets.
    let mut lists: Vec<Option<u32>> = Vec::new();
    let string = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    for Ok(token) in Tokenizer::new_with_emitter(html.as_str(), emitter) {
        #[expect(clippy::wildcard_enum_match_arm, reason = "comments and errors have no text")]
        match token {
            // Line breaks stay, because most platforms have a plain text field.
            Token::String(part) if text.ends_with('\n') && part.trim_ascii().is_empty() => {}
            Token::String(part) => text.push_str(&string(&part).replace('\u{a0}', " ").replace('\r', "")),
            Token::StartTag(tag) => {
                let name = string(&tag.name);
                end_line_at_block(&mut text, &name);
                match &*name {
                    "br" => text.push('\n'),
                    "ul" | "ol" => lists.push((name == "ol").then_some(1)),
                    "li" => match lists.last_mut() {
                        Some(Some(next)) => text.push_str(&format!("{}. ", std::mem::replace(next, *next + 1))),
                        Some(None) | None => text.push_str("• "),
                    },
                    "td" | "th" if !text.ends_with('\n') => text.push(' '),
                    // The chat's marks don't nest, and an address matters more than emphasis.
                    _ if name == "a" || HIDDEN.contains(&&*name) || open.is_none() && !mark_of(&name).is_empty() => {
                        let href = tag.attributes.get(b"href".as_slice()).and_then(|url| string(url).parse().ok());
                        open = Some(Open { name, start: text.len(), href });
                    }
                    _ => {}
                }
            }
            Token::EndTag(tag) => {
                let name = string(&tag.name);
                if let Some(element) = open.take_if(|element| element.name == name) {
                    close(&mut text, &element);
                }
                if name == "ul" || name == "ol" {
                    lists.pop();
                }
                end_line_at_block(&mut text, &name);
            }
            _ => {}
        }
    }
    open.inspect(|element| close(&mut text, element));
    text.trim().to_owned()
}

fn end_line_at_block(text: &mut String, name: &str) {
    // Editors put a paragraph into each item of a list.
    let line = text.rsplit('\n').next().unwrap_or_default().trim_start_matches(|one: char| one.is_ascii_digit());
    if BLOCKS.contains(&name) && !text.is_empty() && !text.ends_with('\n') && !["• ", ". "].contains(&line) {
        text.push('\n');
    }
}

fn mark_of(name: &str) -> &'static str {
    match name {
        "b" | "strong" | "h1" | "h2" | "h3" | "h4" | "h5" | "h6" => "**",
        "i" | "em" => "*",
        "code" => "`",
        _ => "",
    }
}

fn close(text: &mut String, Open { name, start, href }: &Open) {
    let content = text.split_off(*start);
    if HIDDEN.contains(&&**name) {
        return;
    }
    let (words, mark) = (content.trim(), mark_of(name));
    let new = match href.as_ref().map(|url| (url.scheme(), url)) {
        Some(("http" | "https", url)) if words.is_empty() || Url::parse(words).as_ref() == Ok(url) => url.to_string(),
        Some(("http" | "https", url)) => format!("{words} ({url})"),
        Some(("mailto" | "tel", url)) if url.path() != words => format!("{words} ({})", url.path()),
        _ if words.is_empty() || words.contains('\n') => words.to_owned(),
        _ => format!("{mark}{words}{mark}"),
    };
    text.push_str(&content.replacen(words, &new, 1));
}

#[cfg(test)]
mod tests {
    use super::chat_text;

    #[test]
    fn what_editors_write_keeps_its_links_lists_and_emphasis() {
        for (html, text) in [
            (
                r#"<p>Read <a href="https://a.example/4?x=1&amp;y=2">chapter 4</a>.</p>"#,
                "Read chapter 4 (https://a.example/4?x=1&y=2).",
            ),
            ("<A HREF=https://a.example>https://a.example</A>", "https://a.example/"),
            ("<b>See <a href='https://a.example/a>b'><u>this</u></a></b>", "See this (https://a.example/a%3Eb)"),
            ("<a href='https://a.example/'><img src=a.png></a>", "https://a.example/"),
            ("<a href='mailto:t@example.org'>Tess</a> <a href='javascript:alert(1)'>x</a>", "Tess (t@example.org) x"),
            ("<a href='https://a.example/'>never closed", "never closed (https://a.example/)"),
            (
                "<h3>Today</h3>\r\n<ol>\n<li><p>One</p></li><li>Two<ul><li>a</li></ul></li></ol>",
                "**Today**\n1. One\n2. Two\n• a",
            ),
            ("<strong>Bring </strong>a <em>pen</em><b> </b>", "**Bring** a *pen*"),
            ("<!--[if gte mso 9]>x<![endif]--><style>p > b {}</style>Gr&uuml;&szlig;e&nbsp;&#x1F600;", "Grüße 😀"),
            ("If x<y, bring notes", "If x<y, bring notes"),
            ("1 < 2 & Q&A\r\n\r\nNext<br><br>Last", "1 < 2 & Q&A\n\nNext\n\nLast"),
        ] {
            assert_eq!(chat_text(html), text, "{html}");
        }
    }
}
