//! Slides and drawings for the tests of recordings and live streams.

use std::sync::Arc;

use futures_util::{StreamExt, stream};
use plenary_api::ports::storage::Storage;
use plenary_directory::directory::Directory;
use plenary_directory::local::Local;
use plenary_directory::model::{ElementVersion, MeetingId, ParticipantId, Role, Slide, StorageQuota, WhiteboardId};
use plenary_directory::state::{Command, DrawnElement, NewSlide, WhiteboardCommand};
use resvg::tiny_skia::{Color, Pixmap};
use serde_json::Value;

/// Adds a deck with a red, a green and a blue page, and lets these people present it.
pub(crate) async fn add_deck(
    directory: &Local,
    storage: &dyn Storage,
    meeting: MeetingId,
    whiteboard: WhiteboardId,
    presenters: &[ParticipantId],
) {
    let (name, role) = ("Colours".into(), Role::Presenter);
    let create =
        WhiteboardCommand::CreateSlides { meeting, whiteboard, name, creator: None, room: None, planned_for: None };
    let mut commands = vec![Command::Whiteboard(create)];
    for (page, [red, green, blue]) in [(1, [255, 0, 0]), (2, [0, 255, 0]), (3, [0, 0, 255])] {
        let mut pixmap = Pixmap::new(160, 90).expect("a size");
        pixmap.fill(Color::from_rgba8(red, green, blue, 255));
        let png = pixmap.encode_png().expect("encoded");
        let store = async || {
            Arc::new(storage.write(stream::iter([Ok(png.clone().into())]).boxed(), None).await.expect("stored"))
        };
        let (slide, media_type) =
            (Slide { width: 1_600, height: 900, text: format!("Page {page}") }, "image/png".into());
        let slide =
            Arc::new(NewSlide { page, pages: 3, slide, media_type, small: store().await, large: store().await });
        let quota = StorageQuota::default();
        commands.push(Command::Whiteboard(WhiteboardCommand::AddSlide {
            meeting,
            whiteboard,
            uploader: None,
            slide,
            quota,
        }));
    }
    commands.extend(presenters.iter().map(|one| Command::SetRole { meeting, participant: *one, role }));
    for command in commands {
        directory.propose(None, command).await.expect("possible");
    }
}

pub(crate) const fn show_slide(
    meeting: MeetingId,
    whiteboard: WhiteboardId,
    presenter: ParticipantId,
    page: u16,
) -> Command {
    let (page, presenter) = (Some(page), Some(presenter));
    Command::Whiteboard(WhiteboardCommand::ShowSlide { meeting, whiteboard, page, presenter, opens: true })
}

/// A version of an element. `people` are its author and its editors, and `null` deletes it.
pub(crate) fn drawn(people: &[ParticipantId], id: &str, number: u64, mut element: Value) -> DrawnElement {
    let mut content = Vec::new();
    if !element.is_null() {
        (element["id"], element["version"]) = (id.into(), number.into());
        let json = element.to_string();
        let length = u16::try_from(json.len()).expect("small");
        // RFC 1951 §3.2.4: a final block without compression.
        content = [&[1][..], &length.to_le_bytes(), &(!length).to_le_bytes(), json.as_bytes()].concat();
    }
    DrawnElement {
        id: id.parse().expect("an id"),
        version: ElementVersion { number, nonce: 1 },
        author: Some(people[0]),
        content: content.into(),
        editors: people[1..].to_vec(),
    }
}
