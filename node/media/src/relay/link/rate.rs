//! The rate of a link. Times are in seconds since the link came up, and rates in bit/s.
//!
//! A link has no limit until its path shows a queue or loss. Neither proves congestion: the route may have become
//! longer, TCP may keep the queue full, or the path may lose packets at any rate. So the link tests each by sending less for a
//! moment, while video is queued, and lowers the estimate only if that helps.
//!
//! ```text
//!           ┌─ a queue ─────▶ Drain: half the rate   it shrinks? the estimate falls; otherwise the delay is normal
//!  Steady ──┼─ loss ────────▶ Ease: a tenth less     it ends?    the estimate falls; otherwise the loss is inherent
//!           └─ lacks room ──▶ Probe: a quarter more  the estimate rises to what has arrived
//! ```
//!
//! TCP fills whatever room the link leaves. So when a queue comes back although the link has slowed down, the path counts as
//! **shared**, and a queue is tolerated while the link sends less than a TCP flow would (RFC 5348 §3.1).

use super::samples::{Sample, Samples, Span, deviation};

/// The lowest estimate. Speech is sent in any case.
const MIN_RATE: f64 = 50_000.0;
/// The lowest rate at which a link without a limit catches up.
const MIN_CATCH_UP: f64 = 10_000_000.0;
/// The share of the delivered rate that is used: on a path of our own, and for `SHARED_FOR` after others have filled it.
const USED: (f64, f64) = (0.95, 0.88);
const SHARED_FOR: f64 = 10.0;
/// A queue is tested when three samples in a row, over this much time, have waited this long. After a stall of either node,
/// late samples arrive all at once.
const QUEUE_FOR: f64 = 0.08;
const QUEUE: f64 = 0.025;
/// How long a drain takes, and how long its effect is watched afterwards.
const DRAIN: (f64, f64) = (0.1, 0.06);
/// For how long a narrow link that carries mostly speech takes a queue for its own. A lower estimate stops the copies.
const VOID_FOR: f64 = 3.0;
/// A path that delivers less than this share of what is sent is overloaded, and needs no test.
const OVERLOADED: f64 = 0.75;
/// One that delivers less than this is flooded, and two samples are enough.
const FLOODED: f64 = 0.6;
/// Loss is judged in windows of at least this long, with that many packets or that many losses.
const WINDOW: (f64, f64, f64) = (0.25, 100.0, 10.0);
/// By how much the loss must exceed the inherent loss, beyond two standard deviations.
const EXCESS_LOSS: f64 = 0.02;
/// The share of the delivered rate at which loss is tested.
const EASED: f64 = 0.9;
/// The average loss covers this many packets, or that many seconds if that is less.
const LOSS_MEMORY: (f64, f64) = (20_000.0, 4.0);
/// Ordinary probes, and those behind a policer, which lets a short burst pass without delay.
const PROBES: (Probing, Probing) =
    (Probing { interval: 1.0, length: 0.12, measured: 0.12 }, Probing { interval: 4.0, length: 0.6, measured: 0.25 });
/// Loss this soon after a probe has raised the estimate shows a policer.
const POLICED_WITHIN: f64 = 3.0;
/// A probe's rate over the estimate: at first, and after one that has met no limit.
const GAINS: (f64, f64) = (1.25, 1.6);
/// How the estimate grows in place of a probe, on a shared path.
const SHARED_GAIN: f64 = 1.05;
/// The link probes until the estimate is this much above the demand, and drops its limit after that long.
const AMPLE: (f64, f64) = (1.3, 30.0);
/// A test ends without a result if its reports are this late.
const TEST_TIMEOUT: f64 = 3.0;

#[derive(Debug, Clone, Copy)]
struct Probing {
    interval: f64,
    length: f64,
    /// How much of its end counts.
    measured: f64,
}

#[derive(Debug, Clone, Copy, Default)]
enum Phase {
    #[default]
    Steady,
    /// Most of this traffic is missing. The next sample shows whether it is lost.
    Flood(Span),
    /// Sends what has waited for overdue reports.
    CatchUp {
        rate: f64,
        until: f64,
    },
    Drain {
        delivered: f64,
        until: f64,
        is_certain: bool,
    },
    Ease {
        delivered: f64,
        loss: f64,
    },
    Probe {
        rate: f64,
        until: f64,
    },
}

#[derive(Debug, Default)]
pub(super) struct Rate {
    samples: Samples,
    estimate: Option<f64>,
    phase: Phase,
    /// When the phase began. Earlier samples say nothing about it.
    since: f64,
    shared_until: f64,
    /// The longest delay since the path has been shared.
    shared_delay: f64,
    /// When a drain first failed to slow the link down, until the queue is gone.
    void_since: Option<f64>,
    /// The queue that the last drain has left, until the next probe.
    drained_to: Option<f64>,
    /// The first sample of the current window of loss, and whether the window before had too much.
    window: Option<Sample>,
    was_lossy: bool,
    loss: f64,
    inherent_loss: f64,
    /// The average rate of what never waits.
    speech: f64,
    probe_at: f64,
    raised_at: Option<f64>,
    is_policed: bool,
    was_probe_easy: bool,
    /// When the estimate was last too close to the demand.
    needed_at: f64,
}

impl Rate {
    /// `None` while the link has met no limit.
    pub(super) const fn estimate(&self) -> Option<f64> {
        self.estimate
    }

    /// The recent loss.
    pub(super) const fn loss(&self) -> f64 {
        self.loss.max(0.0)
    }

    /// The rate at which to send now.
    pub(super) fn pace(&self, now: f64) -> Option<f64> {
        let lowered = |rate: f64| Some(self.estimate.map_or(rate, |estimate| estimate.min(rate)).max(MIN_RATE));
        match self.phase {
            Phase::Drain { delivered, until, .. } if now < until => lowered(delivered / 2.0),
            Phase::Drain { delivered, .. } | Phase::Ease { delivered, .. } => lowered(delivered * EASED),
            Phase::Flood(span) => lowered(span.delivered_rate(self.inherent_loss) * EASED),
            Phase::Probe { rate, until } | Phase::CatchUp { rate, until } if now < until => Some(rate),
            Phase::Probe { .. } | Phase::CatchUp { .. } | Phase::Steady => self.estimate,
        }
    }

    pub(super) fn has_inherent_loss(&self) -> bool {
        self.inherent_loss.max(self.loss) > EXCESS_LOSS
    }

    pub(super) fn has_queue(&self) -> bool {
        self.samples.latest().is_some_and(|latest| self.samples.queue(latest) > QUEUE)
    }

    pub(super) const fn has_pace(&self) -> bool {
        self.estimate.is_some() || !matches!(self.phase, Phase::Steady)
    }

    /// The rate and the end of the current probe.
    pub(super) const fn probe(&self) -> Option<(f64, f64)> {
        if let Phase::Probe { rate, until } = self.phase { Some((rate, until)) } else { None }
    }

    /// The start and the end of a test, which need markers.
    pub(super) const fn test(&self) -> Option<(f64, f64)> {
        match self.phase {
            Phase::Drain { until, .. } | Phase::Probe { until, .. } => Some((self.since, until)),
            Phase::Ease { .. } | Phase::Flood(_) | Phase::CatchUp { .. } | Phase::Steady => None,
        }
    }

    /// Adds bits that have not waited to their average rate, and returns that.
    pub(super) fn handle_speech(&mut self, bits: f64, elapsed: f64) -> f64 {
        self.speech += (bits / elapsed - self.speech) * elapsed.min(1.0);
        self.speech
    }

    /// Handles the rate that the link would need for everything, and the highest estimate worth probing for.
    pub(super) fn handle_demand(&mut self, now: f64, demand: f64, cap: f64) {
        if !matches!(self.phase, Phase::Steady) && now > self.since + TEST_TIMEOUT {
            self.enter(now, Phase::Steady);
        }
        let (Some(estimate), Phase::Steady) = (self.estimate, self.phase) else { return };
        if estimate >= cap.min(demand * AMPLE.0) {
            if now > self.needed_at + AMPLE.1 {
                (self.estimate, self.is_policed) = (None, false);
            }
            return;
        }
        self.needed_at = now;
        if now < self.probe_at {
            return;
        }
        // A probe would overflow a queue that others have filled.
        if let Some(latest) =
            self.samples.latest().filter(|one| now < self.shared_until && one.delay() > self.shared_delay - QUEUE)
        {
            self.estimate = Some(if self.has_less_than_tcp(now, latest) { estimate * SHARED_GAIN } else { estimate });
            self.probe_at = now + PROBES.0.interval;
        } else {
            let gain = if self.was_probe_easy { GAINS.1 } else { GAINS.0 };
            self.enter(now, Phase::Probe { rate: estimate * gain, until: now + self.probing().length });
        }
    }

    /// `silence` says for how long reports were overdue.
    pub(super) fn handle_sample(&mut self, now: f64, sample: Sample, silence: Option<f64>) {
        let since_last = self.samples.latest().map(|last| Span(last, sample));
        if !self.samples.push(now, sample) {
            return;
        }
        // An outage loses everything, whereas a flooded path goes on delivering what it can.
        let is_flooded =
            |span: &Span| span.0.outages == span.1.outages && span.lost() >= WINDOW.2 && 1.0 - span.loss() < FLOODED;
        if let Phase::Flood(first) = self.phase
            && sample.arrived_at() >= first.1.arrived_at() + QUEUE
        {
            // A marker can overtake the video on other flows, which then only seems lost.
            if Span(first.0, sample).lost() >= first.lost() * OVERLOADED {
                self.lower(now, first.delivered_rate(self.inherent_loss) * self.used(now));
            }
            self.enter(now, Phase::Steady);
        }
        if let Some(span) = since_last.filter(|span| (silence.is_some() || self.has_queue()) && is_flooded(span)) {
            return self.enter(now, Phase::Flood(span));
        }
        if let Some(length) = silence.filter(|_| !self.has_pace()) {
            let rate = 2.0 * self.samples.span(0.0, sample.sent_at()).map_or(0.0, Span::sent_rate);
            self.enter(now, Phase::CatchUp { rate: rate.max(MIN_CATCH_UP), until: now + length });
        }
        self.shared_delay =
            if now < self.shared_until { self.shared_delay.max(sample.delay()) } else { sample.delay() };
        if self.samples.queue(sample) < QUEUE / 2.0 && now >= self.shared_until {
            self.void_since = None;
        }
        let window = self.end_window(sample);
        match self.phase {
            Phase::Steady => {
                if let Some(span) = self.queued_span(sample) {
                    self.judge_queue(now, span);
                }
                if let (Phase::Steady, Some(window)) = (self.phase, window) {
                    self.judge_loss(now, window);
                }
            }
            Phase::Drain { delivered, until, is_certain } if sample.sent_at() >= until + DRAIN.1 => {
                self.end_drain(now, delivered, until, is_certain);
            }
            Phase::Ease { delivered, loss } => self.judge_ease(now, delivered, loss),
            Phase::Probe { rate, until } if sample.sent_at() >= until => self.end_probe(now, rate, sample.sent_at()),
            Phase::CatchUp { until, .. } if now >= until => self.enter(now, Phase::Steady),
            Phase::Drain { .. } | Phase::Probe { .. } | Phase::Flood(_) | Phase::CatchUp { .. } => {}
        }
    }

    fn enter(&mut self, now: f64, phase: Phase) {
        let (estimate, loss, is_shared) = (self.estimate, self.inherent_loss, now < self.shared_until);
        tracing::debug!(?phase, estimate, loss, is_shared, self.is_policed, "a link's rate control has a new phase");
        (self.phase, self.since) = (phase, now);
    }

    fn lower(&mut self, now: f64, to: f64) {
        self.estimate = Some(self.estimate.map_or(to, |estimate| estimate.min(to)).max(MIN_RATE));
        (self.was_probe_easy, self.needed_at) = (false, now);
        self.probe_at = now + self.probing().interval;
        self.restart_window();
    }

    fn lower_for_loss(&mut self, now: f64, delivered: f64) {
        self.is_policed |= now >= self.shared_until && self.raised_at.is_some_and(|at| now < at + POLICED_WITHIN);
        self.lower(now, delivered * self.used(now));
    }

    const fn probing(&self) -> Probing {
        if self.is_policed { PROBES.1 } else { PROBES.0 }
    }

    fn used(&self, now: f64) -> f64 {
        if now < self.shared_until { USED.1 } else { USED.0 }
    }

    /// Whether so little video is being sent that a test would only measure the speech.
    fn is_quiet(&self, rate: f64) -> bool {
        self.estimate.is_none() && rate < 2.0 * (self.speech + MIN_RATE)
    }

    fn has_less_than_tcp(&self, now: f64, latest: Sample) -> bool {
        now < self.shared_until && self.estimate.is_some_and(|estimate| estimate < self.samples.tcp_rate(now, latest))
    }

    /// The latest samples, if all of them have met a queue.
    fn queued_span(&self, last: Sample) -> Option<Span> {
        let queued =
            self.samples.between(self.since, f64::MAX).rev().take_while(|one| self.samples.queue(*one) > QUEUE);
        queued.skip(2).find(|first| last.arrived_at() - first.arrived_at() >= QUEUE_FOR).map(|first| Span(first, last))
    }

    fn judge_queue(&mut self, now: f64, span: Span) {
        let delivered = span.delivered_rate(self.inherent_loss);
        let average = self.samples.span(span.1.sent_at() - 1.0, f64::MAX).map_or(0.0, Span::sent_rate);
        let is_certain = delivered < OVERLOADED * span.sent_rate().min(average);
        if is_certain {
            self.lower(now, delivered * self.used(now));
        } else if self.drained_to.take().is_some_and(|left| self.samples.queue(span.1) > left + QUEUE / 2.0) {
            self.shared_until = now + SHARED_FOR;
        }
        if !is_certain && self.has_less_than_tcp(now, span.1) {
            self.shared_until = now + SHARED_FOR;
            return;
        }
        let length = if is_certain { (2.0 * self.samples.queue(span.1)).clamp(DRAIN.0, 0.5) } else { DRAIN.0 };
        self.enter(now, Phase::Drain { delivered, until: now + length, is_certain });
    }

    fn end_drain(&mut self, now: f64, delivered: f64, until: f64, is_certain: bool) {
        let queues: Vec<f64> = self.samples.between(self.since, f64::MAX).map(|one| self.samples.queue(one)).collect();
        let (before, lowest) =
            (queues.first().copied().unwrap_or(0.0), queues.iter().copied().fold(f64::MAX, f64::min));
        // Speech is never held back, so the rate may not have fallen.
        let is_void = delivered < 2.0 * self.speech
            || self.samples.span(self.since, until + 0.01).is_none_or(|span| span.sent_rate() > OVERLOADED * delivered);
        let has_grown = queues.last().is_some_and(|last| *last > before + QUEUE / 2.0);
        if before < QUEUE / 2.0 {
            // The queue was transient, so the path carries the average, and only bursts need pacing.
            let average = self.samples.span(0.0, self.since).map_or(0.0, Span::sent_rate);
            if delivered > average * AMPLE.0 && !self.is_quiet(delivered) {
                self.lower(now, delivered * self.used(now));
            }
        } else if is_void
            && (has_grown || self.estimate.is_some() && now < *self.void_since.get_or_insert(now) + VOID_FOR)
        {
            self.lower(now, delivered * self.used(now));
        } else if is_certain || !is_void && (lowest < QUEUE / 2.0 || before - lowest >= QUEUE) {
            self.lower(now, delivered * self.used(now));
            self.drained_to = Some(lowest);
        } else {
            self.samples.raise_base(lowest);
            self.shared_until = now + SHARED_FOR;
        }
        self.enter(now, Phase::Steady);
    }

    /// The loss was congestion if two thirds of it are gone, over so many packets that this is no chance.
    fn judge_ease(&mut self, now: f64, delivered: f64, loss: f64) {
        let Some(span) = self.samples.span(self.since, f64::MAX) else { return };
        let excess = (loss - self.inherent_loss).max(EXCESS_LOSS);
        let packets = span.packets().max(WINDOW.2 / excess);
        if span.lost() > (self.inherent_loss + excess / 3.0) * packets && span.duration() >= WINDOW.0 {
            self.inherent_loss = loss.max(span.loss());
            self.loss = self.inherent_loss;
        } else if span.packets() >= packets && span.duration() >= WINDOW.0 {
            self.lower_for_loss(now, delivered);
        } else {
            return;
        }
        self.restart_window();
        self.enter(now, Phase::Steady);
    }

    fn end_probe(&mut self, now: f64, rate: f64, until: f64) {
        let Probing { interval, length, measured } = self.probing();
        // Markers can be lost, and those after the probe still show the queue that it has left.
        let span =
            self.samples.span(self.since + length - measured, until).filter(|span| span.duration() > measured / 2.0);
        let delivered = span.map_or(0.0, |span| span.delivered_rate(self.inherent_loss).min(rate));
        self.was_probe_easy = span.is_some_and(|span| delivered >= USED.0 * span.sent_rate().min(rate));
        if self.estimate.is_some_and(|estimate| estimate < delivered * USED.0) {
            (self.estimate, self.raised_at) = (Some(delivered * USED.0), Some(now));
        }
        self.drained_to = None;
        self.probe_at = if self.was_probe_easy { now } else { now + interval };
        self.restart_window();
        self.enter(now, Phase::Steady);
    }

    fn restart_window(&mut self) {
        (self.window, self.was_lossy) = (None, false);
    }

    /// Returns the current window of loss if this sample completes it.
    fn end_window(&mut self, sample: Sample) -> Option<Span> {
        if self.window.is_none() && sample.sent_at() >= self.since {
            self.window = Some(sample);
        }
        let span = Span(self.window?, sample);
        let is_complete = span.duration() >= WINDOW.0 && (span.packets() >= WINDOW.1 || span.lost() >= WINDOW.2);
        self.window.replace(if is_complete { sample } else { span.0 });
        is_complete.then_some(span)
    }

    /// An outage spoils one window, but rarely two.
    fn judge_loss(&mut self, now: f64, window: Span) {
        let (loss, inherent) = (window.loss(), self.inherent_loss);
        let tolerated = inherent + EXCESS_LOSS;
        let is_lossy = loss > tolerated + 2.0 * deviation(tolerated, window.packets());
        if !is_lossy {
            let weight = (window.packets() / LOSS_MEMORY.0).max(window.duration() / LOSS_MEMORY.1).min(1.0);
            self.loss += (loss - self.loss) * weight;
            self.inherent_loss = inherent.min(1.5 * self.loss());
        }
        if std::mem::replace(&mut self.was_lossy, is_lossy) && is_lossy {
            let delivered = window.delivered_rate(inherent);
            if 1.0 - loss < OVERLOADED {
                self.lower_for_loss(now, delivered);
                self.enter(now, Phase::Steady);
            } else if self.is_quiet(delivered) {
                (self.loss, self.inherent_loss) = (loss, loss);
            } else if !self.has_less_than_tcp(now, window.1) {
                // These windows were picked for their loss, so a test against them would often succeed by chance.
                let loss = self.samples.span(0.0, f64::MAX).map_or(loss, Span::loss);
                self.enter(now, Phase::Ease { delivered, loss });
            }
        }
    }
}
