//! The texts of a video: names, which are burnt in as subtitles, and chapters.
//!
//! Names are untrusted input. They are written to files whose formats can't access the file system or the network, and
//! never become part of a command or a filter.

use std::fmt::Write;

use plenary_recording::Span;

use super::layout::{Area, Canvas};

/// The width of most letters, in percent of the font size.
const NARROW: u32 = 62;

/// The width of East Asian characters, in percent of the font size.
const WIDE: u32 = 100;

/// The smallest font size that is readable on a phone.
const SMALLEST: u32 = 14;

/// A text in the picture.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Text {
    /// A name in the middle of an area that has no video.
    Name(Area, String),
    /// A label at the bottom of an area with video.
    Label(Area, String),
    /// A notice drawn over everything else during the first seconds.
    Notice(Area, String),
}

impl Text {
    /// A participant's name: a label if the area shows their video, otherwise centred.
    pub(crate) const fn of(area: Area, name: String, has_picture: bool) -> Self {
        if has_picture { Self::Label(area, name) } else { Self::Name(area, name) }
    }
}

/// Formats texts as an Advanced SubStation Alpha file.
pub(crate) fn subtitles(canvas: Canvas, texts: &[Text]) -> String {
    subtitles_within(canvas, canvas, texts)
}

/// Formats the texts for a picture that will become a part of `canvas`.
pub(crate) fn subtitles_within(Canvas { width, height }: Canvas, canvas: Canvas, texts: &[Text]) -> String {
    let mut file = format!(
        "[Script Info]\nScriptType: v4.00+\nPlayResX: {width}\nPlayResY: {height}\nWrapStyle: 2\nScaledBorderAndShadow: yes\n\n\
         [V4+ Styles]\nFormat: Name, Fontname, Fontsize, PrimaryColour, OutlineColour, BackColour, BorderStyle, Outline, Shadow, \
         Alignment, Encoding\n\
         Style: plain,sans-serif,20,&H00FFFFFF,&H00000000,&H00000000,1,0,0,5,-1\n\
         Style: box,sans-serif,20,&H00FFFFFF,&H60000000,&H60000000,3,{},0,1,-1\n\n\
         [Events]\nFormat: Layer, Start, End, Style, Text\n",
        canvas.scaled(6)
    );
    for text in texts {
        let ((Area { x, y, width, height }, content), end) = match text {
            Text::Name(area, name) | Text::Label(area, name) => ((*area, name), "999:00:00.00"),
            Text::Notice(area, notice) => ((*area, notice), "0:00:05.00"),
        };
        let largest = canvas.scaled(if matches!(text, Text::Name(..)) { 56 } else { 24 }).min(height / 5);
        let (size, content) = fitted(&plain(content), largest, canvas.scaled(SMALLEST), width * 9 / 10);
        if content.is_empty() {
            continue;
        }
        let margin = canvas.scaled(14).min(height / 10);
        // The anchor is an ASS alignment code: 5 is the centre, 1 is bottom left and 8 is top centre.
        let (style, anchor, x, y) = match text {
            Text::Name(..) => ("plain", 5, x + width / 2, y + height / 2),
            Text::Label(..) => ("box", 1, x + margin, y + height - margin),
            Text::Notice(..) => ("box", 8, x + width / 2, y + margin),
        };
        // Writing to a string never fails.
        let _ = writeln!(
            file,
            "Dialogue: 0,0:00:00.00,{end},{style},{{\\an{anchor}\\pos({x},{y})\\fs{size}}}{}",
            escaped(&content)
        );
    }
    file
}

/// Puts a text on one line and removes emoji and their modifiers, which the fonts lack.
fn plain(text: &str) -> String {
    let is_drawn = |letter: &char| !matches!(letter, '\u{1F000}'..='\u{1FAFF}' | '\u{FE00}'..='\u{FE0F}' | '\u{E0000}'..='\u{E0FFF}');
    let letters = text.chars().map(|letter| if letter.is_control() { ' ' } else { letter }).filter(is_drawn);
    let text: String = letters.collect();
    // Remove the joiners that are left over from emoji sequences.
    let words = text.split_whitespace().map(|word| word.trim_matches('\u{200D}')).filter(|word| !word.is_empty());
    words.collect::<Vec<_>>().join(" ")
}

/// Returns the font size at which a text fits into a width, and the text, truncated if needed. Sizes and widths are in
/// pixels.
fn fitted(text: &str, largest: u32, smallest: u32, width: u32) -> (u32, String) {
    let width_of = |letter: char| if letter >= '\u{1100}' { WIDE } else { NARROW };
    let whole: u32 = text.chars().map(width_of).fold(0, u32::saturating_add);
    let size = (width * 100 / whole.max(1)).clamp(smallest.min(largest), largest).max(1);
    let room = width * 100 / size;
    if whole <= room {
        return (size, text.to_owned());
    }
    let mut used = WIDE;
    let fits = |letter: &char| {
        used += width_of(*letter);
        used <= room
    };
    (size, text.chars().take_while(fits).collect::<String>().trim_end().to_owned() + "…")
}

/// Escapes characters that the format would read as commands. A backslash has no escape sequence, so an invisible
/// character is inserted after it.
fn escaped(text: &str) -> String {
    text.replace('\\', "\\\u{2060}").replace('{', "\\{").replace('}', "\\}")
}

/// The ffmpeg metadata file with the title and the chapters. Times are relative to the video.
pub(crate) fn chapters(title: &str, chapters: impl IntoIterator<Item = (Span, String)>) -> String {
    let mut joined: Vec<(Span, String)> = Vec::new();
    for (span, name) in chapters {
        match joined.last_mut() {
            Some((last, before)) if *before == name => last.end_ms = span.end_ms,
            Some(_) | None => joined.push((span, name)),
        }
    }
    let mut file = format!(";FFMETADATA1\ntitle={}\n", quoted(title));
    for (Span { start_ms, end_ms }, name) in joined {
        let _ = write!(file, "[CHAPTER]\nTIMEBASE=1/1000\nSTART={start_ms}\nEND={end_ms}\ntitle={}\n", quoted(&name));
    }
    file
}

/// Escapes a value for an ffmpeg metadata file.
fn quoted(text: &str) -> String {
    let mut quoted = String::new();
    for letter in text.chars().map(|letter| if letter.is_control() { ' ' } else { letter }) {
        if matches!(letter, '=' | ';' | '#' | '\\') {
            quoted.push('\\');
        }
        quoted.push(letter);
    }
    // ffmpeg treats a line break after a backslash as escaped, even if that backslash is itself escaped.
    if quoted.ends_with('\\') {
        quoted.push(' ');
    }
    quoted
}

#[cfg(test)]
mod tests {
    use super::*;

    const CANVAS: Canvas = Canvas { width: 1_280, height: 720 };
    const ALL: Area = Area { x: 0, y: 0, width: 1_280, height: 720 };

    fn last_line(text: Text) -> String {
        subtitles(CANVAS, &[text]).lines().last().unwrap_or_default().to_owned()
    }

    #[test]
    fn names_stay_text() {
        let line = last_line(Text::Name(ALL, "{\\b1}A\\NB\nDialogue: 0,x".to_owned()));
        assert!(line.ends_with("}\\{\\\u{2060}b1\\}A\\\u{2060}NB Dialogue: 0,x"), "{line}");
        let file = chapters("a=b\nSTART=7", [(Span { start_ms: 0, end_ms: 20_000 }, "#1; [CHAPTER]\\".to_owned())]);
        let expected = ";FFMETADATA1\ntitle=a\\=b START\\=7\n\
                        [CHAPTER]\nTIMEBASE=1/1000\nSTART=0\nEND=20000\ntitle=\\#1\\; [CHAPTER]\\\\ \n";
        assert_eq!(file, expected);
    }

    #[test]
    fn long_names_become_small_and_then_short() {
        assert_eq!(fitted("Ada", 56, 14, 1_000), (56, "Ada".to_owned()));
        assert_eq!(fitted(&"a".repeat(50), 56, 14, 1_000), (32, "a".repeat(50)));
        let (size, cut) = fitted(&"中".repeat(500), 56, 14, 1_000);
        assert_eq!((size, cut.chars().count(), cut.ends_with('…')), (14, 71, true));
        assert_eq!(fitted("", 56, 14, 1_000), (56, String::new()));
    }

    #[test]
    fn emoji_are_left_out_and_other_scripts_are_not() {
        assert_eq!(plain(" Zoë 👩‍💻\t שלום 🙂️ 中文 "), "Zoë שלום 中文");
        assert!(!subtitles(CANVAS, &[Text::Label(ALL, "🙂".to_owned())]).contains("Dialogue"));
    }

    #[test]
    fn each_turn_is_one_chapter() {
        let chapter = |start_ms, end_ms, name: &str| (Span { start_ms, end_ms }, name.to_owned());
        let scenes = [
            chapter(0, 13_000, "Ada"),
            chapter(13_000, 16_000, "Bob"),
            chapter(16_000, 24_000, "Bob"),
            chapter(24_000, 32_000, "Ada"),
            chapter(32_000, 40_000, "Bob"),
        ];
        let file = chapters("", scenes);
        let values = |key: &str| file.lines().filter_map(|line| line.strip_prefix(key)).collect::<Vec<_>>();
        assert_eq!(values("title="), ["", "Ada", "Bob", "Ada", "Bob"]);
        assert_eq!(values("END="), ["13000", "24000", "32000", "40000"]);
    }
}
