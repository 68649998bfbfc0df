//! A person's drawings in the export of their data.

use plenary_directory::model::{MeetingId, WhiteboardId};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Map, Value};

use crate::http::personal_data::Subject;
use crate::room_bus::Element;

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct ExportedDrawing {
    meeting_id: MeetingId,
    whiteboard_id: WhiteboardId,
    /// An Excalidraw element.
    element: Map<String, Value>,
}

pub(crate) fn drawings<'a>(
    subject @ &Subject { state, meeting, id, .. }: &'a Subject<'a>,
) -> impl Iterator<Item = ExportedDrawing> {
    let drawings_on = move |whiteboard_id| {
        let theirs = state.elements(whiteboard_id).filter(move |(_, one)| one.is_by(id));
        let elements = theirs.filter_map(|(id, one)| serde_json::from_str(&Element::from_stored(id, one)?.json?).ok());
        elements.map(move |element| ExportedDrawing { meeting_id: meeting, whiteboard_id, element })
    };
    subject.record().into_iter().flat_map(move |_| state.whiteboards(meeting)).flat_map(move |one| drawings_on(one.id))
}
