//! Tells the governor what it needs to know, and carries out its decisions.

use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use plenary_media::io::Input;

use super::Worker;
use crate::socket_drops;
use crate::workers::driver::governor::{DROP_INTERVAL, Drops, Turn, Utilisation};
use crate::workers::driver::steering::Traffic;

/// The stop and start thresholds for holding a grid's video, in percent of utilisation. The gap exceeds what holding saves.
const HOLD_THRESHOLDS: (u32, u32) = (18, 25);

/// The totals of the datagrams that a worker has received, and that were dropped before.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Intake {
    from_clients: u64,
    relayed: u64,
    all_relayed: u64,
    speech_drops: u64,
    main_drops: u64,
    link_drops: u64,
}

impl Worker {
    pub(super) fn release_video(&mut self) {
        self.video_delay =
            self.parts.governor.as_ref().and_then(|governor| self.parts.sfu.release_video(governor.ration()));
    }

    pub(super) fn govern(&mut self, turn: Turn) {
        let Some(governor) = &mut self.parts.governor else { return };
        let (gauges, sheds) = (&self.parts.gauges, self.parts.sfu.sheds_video());
        let used = || {
            let latest = sheds.then(runnable_time).flatten().map(|time| (turn.end, time));
            let own = std::mem::replace(&mut self.runnable, latest).zip(latest).and_then(|(before, latest)| {
                u32::try_from(((latest.1 - before.1) * 100).as_millis() / (latest.0 - before.0).as_millis()).ok()
            });
            let [cpu, bandwidth] = gauges.shared_use.each_ref().map(|used| used.load(Ordering::Relaxed));
            Utilisation {
                own: own.unwrap_or_else(|| gauges.load_percent.load(Ordering::Relaxed).into()),
                cpu,
                bandwidth,
            }
        };
        if let Some(input) = governor.handle_turn(turn, sheds, used) {
            self.scale_video(input);
        }
    }

    /// Trades delay for CPU time only where that is scarce. `own` is the worker's utilisation by media in percent.
    pub(super) fn choose_holding(&mut self, own: u8) {
        let used = self.parts.gauges.shared_use[0].load(Ordering::Relaxed).max(own.into());
        self.holds_grids = used >= if self.holds_grids { HOLD_THRESHOLDS.0 } else { HOLD_THRESHOLDS.1 };
        self.handle_input(Input::HoldGrids(self.holds_grids));
    }

    /// Reads the kernel's counts of dropped datagrams, if that is due.
    pub(super) fn check_drops(&mut self, now: Instant) {
        if now.duration_since(self.intake.0) < DROP_INTERVAL {
            return;
        }
        let [speech_drops, main_drops] = [true, false].map(|is_for_speech| {
            let sockets =
                self.parts.sockets.iter().filter(|socket| (socket.traffic == Traffic::Speech) == is_for_speech);
            sockets.map(|socket| socket.drops()).sum::<u64>()
        });
        self.counters.speech_drops.absolute(speech_drops);
        self.counters.main_drops.absolute(main_drops);
        let (stats, link_drops) = (self.parts.sfu.stats(), self.parts.relay.socket_drops());
        let (from_clients, relayed) = (stats.datagrams_received, stats.frames_received.media);
        let own = relayed - self.intake.1.relayed;
        let all_relayed = self.parts.all_relayed.fetch_add(own, Ordering::Relaxed) + own;
        let latest = Intake { from_clients, relayed, all_relayed, speech_drops, main_drops, link_drops };
        let (_, before) = std::mem::replace(&mut self.intake, (now, latest));
        // All workers share the link, so each counts its part of the drops.
        let of_link = link_drops.saturating_sub(before.link_drops) * own / (all_relayed - before.all_relayed).max(1);
        let drops = Drops {
            speech: speech_drops.saturating_sub(before.speech_drops),
            other: main_drops.saturating_sub(before.main_drops) + of_link,
            received: from_clients + relayed - before.from_clients - before.relayed,
            unread_bytes: self.parts.sockets.iter().map(|socket| socket_drops::unread_bytes(&socket.fd())).sum(),
        };
        if let Some(input) = self.parts.governor.as_mut().and_then(|governor| governor.handle_drops(drops)) {
            self.scale_video(input);
        }
    }

    fn scale_video(&mut self, input: Input<'_>) {
        tracing::debug!(?input, "the amount of video changes");
        self.handle_input(input);
        self.drain();
        self.flush();
    }
}

/// How long this thread has run or waited for a CPU (Linux `sched-stats.rst`). The duration of its turns omits the wait,
/// so a worker that has used up its CPU quota would look idle.
fn runnable_time() -> Option<Duration> {
    let text = std::fs::read_to_string("/proc/thread-self/schedstat").ok()?;
    text.split(' ').take(2).map(|nanos| nanos.parse().ok().map(Duration::from_nanos)).sum()
}
