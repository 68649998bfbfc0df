//! The SSRCs that a client has used in authentic packets, each with its replay window.

use std::time::{Duration, Instant};

use crate::limits::bucket::{Bucket, Rate};
use crate::rtp::window::Window;

/// The maximum number of SSRCs. A client uses two for each layer of a source, with RTX, and new ones when it offers
/// other m-lines.
const MAX_SSRCS: usize = 256;
/// The rate limit for new SSRCs, which evict the replay windows of others.
const NEW_SSRC_RATE: Rate = Rate::every(Duration::from_secs(5), MAX_SSRCS as u64);

/// The SSRCs of authentic packets, the most frequently used first.
#[derive(Debug, Default)]
pub(super) struct Sources {
    known: Vec<(u32, Box<Window>)>,
    new: Bucket,
}

impl Sources {
    /// The position and the window of a known SSRC.
    pub(super) fn find(&self, ssrc: u32) -> Option<(usize, &Window)> {
        let at = self.known.iter().position(|(known, _)| *known == ssrc)?;
        Some((at, &self.known[at].1))
    }

    /// Moves the SSRC of an authentic packet one position towards the front of the list, and returns its window.
    pub(super) fn promote(&mut self, at: usize) -> &mut Window {
        let ahead = at.saturating_sub(1);
        self.known.swap(at, ahead);
        &mut self.known[ahead].1
    }

    /// Adds the SSRC of an authentic packet, evicting the least used one if necessary. Returns `None` above the limit.
    pub(super) fn insert(&mut self, now: Instant, ssrc: u32) -> Option<&mut Window> {
        if !self.new.take(now, &NEW_SSRC_RATE, 1) {
            return None;
        }
        self.known.truncate(MAX_SSRCS - 1);
        self.known.push((ssrc, Box::default()));
        self.known.last_mut().map(|(_, window)| &mut **window)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::start;

    #[test]
    fn an_active_ssrc_is_kept_when_many_others_follow() {
        let mut now = start();
        let mut sources = Sources::default();
        assert!(sources.insert(now, 1).is_some() && sources.insert(now, 2).is_some());
        for ssrc in 3..1_000 {
            now += Duration::from_secs(5);
            assert!(sources.insert(now, ssrc).is_some());
            for active in [2, 1] {
                let (at, _) = sources.find(active).unwrap();
                sources.promote(at);
            }
        }
        assert_eq!(sources.known.len(), MAX_SSRCS);
    }

    #[test]
    fn new_ssrcs_are_rate_limited() {
        let now = start();
        let mut sources = Sources::default();
        assert_eq!((0..1_000).filter(|ssrc| sources.insert(now, *ssrc).is_some()).count(), MAX_SSRCS);
    }
}
