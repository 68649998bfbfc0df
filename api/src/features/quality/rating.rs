//! Rates the connection quality of a meeting from the measurements of its sessions.

use schemars::JsonSchema;
use serde::Serialize;

use crate::ports::media::SessionStatus;

/// A rating of round-trip time and packet loss; `none` if nobody is connected.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum ConnectionQuality {
    Excellent,
    Good,
    Fair,
    Poor,
    None,
}

/// The delay that clients add for capture and for smooth playback, in milliseconds.
const PLAYOUT_MS: f64 = 80.0;

/// The connection ratings from best to worst, with the maximum round-trip time in milliseconds and the maximum share
/// of lost packets. ITU-T G.114 rates a one-way delay of 150 ms as good, and 400 ms as the acceptable limit.
const CONNECTIONS: [(ConnectionQuality, u32, f64); 3] = [
    (ConnectionQuality::Excellent, 100, 0.01),
    (ConnectionQuality::Good, 300, 0.03),
    (ConnectionQuality::Fair, 800, 0.1),
];

/// The median measurements of all sessions.
#[derive(Debug, Clone, PartialEq, Default)]
pub(crate) struct Quality {
    round_trip_ms: Option<u32>,
    lost: Option<f64>,
    height: Option<u16>,
}

impl Quality {
    pub(crate) fn of(sessions: &[SessionStatus]) -> Self {
        let lost = sessions.iter().filter_map(|session| session.lost);
        let mut lost: Vec<f64> = lost.collect();
        lost.sort_by(f64::total_cmp);
        Self {
            round_trip_ms: median(sessions.iter().filter_map(|session| session.round_trip_ms).collect()),
            lost: lost.get(lost.len() / 2).copied(),
            height: median(sessions.iter().flat_map(|session| session.heights.iter().copied()).collect()),
        }
    }

    /// The median video height, such as `720p`, or `none` if there is no video.
    pub(crate) fn resolution(&self) -> String {
        self.height.map_or_else(|| "none".to_owned(), |height| format!("{height}p"))
    }

    pub(crate) fn connection(&self) -> ConnectionQuality {
        let Some(round_trip) = self.round_trip_ms else { return ConnectionQuality::None };
        let lost = self.lost.unwrap_or(0.0);
        let rating = CONNECTIONS.iter().find(|(_, max_ms, max_lost)| round_trip <= *max_ms && lost <= *max_lost);
        rating.map_or(ConnectionQuality::Poor, |(rating, ..)| *rating)
    }

    pub(crate) fn round_trip_ms(&self) -> u32 {
        self.round_trip_ms.unwrap_or(0)
    }

    /// The estimated audio quality as a mean opinion score from 1 to 5. It uses the E-model (ITU-T G.107) as simplified
    /// by Cole and Rosenbluth ("Voice over IP performance monitoring", 2001). 0 until a round-trip time has been
    /// measured.
    pub(crate) fn score(&self) -> f64 {
        let Some(round_trip) = self.round_trip_ms else { return 0.0 };
        let delay = f64::from(round_trip) / 2.0 + PLAYOUT_MS;
        let late = (delay - 177.3).max(0.0);
        let lost = 30.0 * (15.0 * self.lost.unwrap_or(0.0)).ln_1p();
        let r = (94.2 - 0.024 * delay - 0.11 * late - lost).clamp(0.0, 100.0);
        let score = 1.0 + 0.035 * r + 7e-6 * r * (r - 60.0) * (100.0 - r);
        (score * 10.0).round() / 10.0
    }
}

fn median<T: Ord + Copy>(mut values: Vec<T>) -> Option<T> {
    values.sort_unstable();
    values.get(values.len() / 2).copied()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn connected(round_trip_ms: u32, lost: f64) -> Quality {
        Quality { round_trip_ms: Some(round_trip_ms), lost: Some(lost), height: Some(720) }
    }

    #[test]
    fn quality_falls_with_delay_and_loss() {
        let words = [(20, 0.0), (20, 0.02), (250, 0.0), (700, 0.0), (20, 0.2)];
        let words = words.map(|(round_trip, lost)| connected(round_trip, lost).connection());
        assert_eq!(serde_json::json!(words), serde_json::json!(["excellent", "good", "good", "fair", "poor"]));
        assert_eq!([(20, 0.0), (300, 0.02), (900, 0.2)].map(|(ms, lost)| connected(ms, lost).score()), [4.4, 3.8, 1.0]);
    }

    #[test]
    fn an_empty_meeting_has_no_quality() {
        let quality = Quality::of(&[]);
        assert_eq!(
            (quality.resolution().as_str(), quality.connection(), quality.score()),
            ("none", ConnectionQuality::None, 0.0)
        );
    }
}
