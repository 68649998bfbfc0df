//! Chooses the area of a whiteboard that a recording displays. A whiteboard has no edges, and each participant scrolls
//! independently, so the view shows everything while that is readable, and otherwise follows the drawing.

use serde::{Deserialize, Serialize};

use crate::features::whiteboards::picture::{Bounds, Point};

/// The smallest view, so that the first stroke does not fill the picture. All sizes are in whiteboard pixels.
const SMALLEST: Point = Point::new(1_000.0, 600.0);

/// The largest view in which text of the default size is readable in a 720p video.
const READABLE: Point = Point::new(2_000.0, 1_300.0);

/// The smallest view of a whiteboard that is too large to be displayed as a whole.
const SECTION: Point = Point::new(1_500.0, 1_000.0);

/// The space around the drawing, so that the view does not move with each stroke.
const MARGIN: f64 = 100.0;

/// A rectangle on a whiteboard. A player with another aspect ratio displays more around it.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(super) struct View {
    x: f64,
    y: f64,
    width: f64,
    height: f64,
}

impl View {
    /// The view after a change. `changed` and `all` are the bounds of the changed elements and of all elements.
    pub(super) fn after(before: Option<Self>, changed: Bounds, all: Bounds) -> Self {
        let is_readable = |area: Bounds| area.size().x <= READABLE.x && area.size().y <= READABLE.y;
        let stays = |view: &Self| is_readable(view.bounds()) && view.bounds().with(changed) == view.bounds();
        let all = all.grown(MARGIN);
        let (area, smallest) = if is_readable(all) { (all, SMALLEST) } else { (changed.grown(MARGIN), SECTION) };
        let size = Point::new(area.size().x.max(smallest.x), area.size().y.max(smallest.y));
        before.filter(stays).unwrap_or_else(|| Self::around(area.centre(), size))
    }

    /// The view of exactly this area.
    pub(super) fn of(area: Bounds) -> Self {
        Self::around(area.centre(), area.size())
    }

    fn around(centre: Point, size: Point) -> Self {
        let corner = centre - size * 0.5;
        Self { x: corner.x.round(), y: corner.y.round(), width: size.x.round(), height: size.y.round() }
    }

    /// Widens or heightens the view to the aspect ratio of a picture.
    pub(super) fn filling(self, picture: Point) -> Bounds {
        let scale = (self.width / picture.x).max(self.height / picture.y);
        Self::around(self.bounds().centre(), picture * scale).bounds()
    }

    pub(super) fn bounds(self) -> Bounds {
        Bounds { min: Point::new(self.x, self.y), max: Point::new(self.x + self.width, self.y + self.height) }
    }
}

impl Default for View {
    fn default() -> Self {
        Self::around(SMALLEST * 0.5, SMALLEST)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stroke(x: f64, y: f64) -> Bounds {
        Bounds { min: Point::new(x, y), max: Point::new(x + 100.0, y + 100.0) }
    }

    #[test]
    fn the_view_stays_then_widens_and_then_follows_the_drawing() {
        let (first, near, beside, far) = (stroke(0.0, 0.0), stroke(200.0, 0.0), stroke(1_200.0, 0.0), stroke(0.0, 9e3));
        let view = View::after(None, first, first);
        assert_eq!(view, View { x: -450.0, y: -250.0, width: 1_000.0, height: 600.0 });
        assert_eq!(View::after(Some(view), near, first.with(near)), view);
        let wider = View::after(Some(view), beside, first.with(beside));
        assert_eq!(wider, View { x: -100.0, y: -250.0, width: 1_500.0, height: 600.0 });
        let moved = View::after(Some(wider), far, first.with(far));
        assert_eq!(moved, View { x: -700.0, y: 8_550.0, width: 1_500.0, height: 1_000.0 });
        let overview = View::after(None, first.with(far), first.with(far));
        assert_eq!(View::after(Some(overview), far, first.with(far)), moved, "an overview is too small to read");
    }
}
