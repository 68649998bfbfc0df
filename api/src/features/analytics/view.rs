//! The responses with statistics of a meeting.

use plenary_directory::model::Timestamp;
use plenary_protocol::MeetingState;
use schemars::JsonSchema;
use serde::Serialize;

use crate::features::quality::rating::ConnectionQuality;

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct AnalyticsReport {
    pub(crate) meeting_analytics: MeetingAnalytics,
    /// The course of the occurrence, in at most 30 intervals of equal length. Present if the request has `at`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) timeline: Option<Vec<TimelineInterval>>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct TimelineInterval {
    pub(crate) from: Timestamp,
    /// The highest number of people who were in the meeting simultaneously.
    pub(crate) participants: u32,
    /// The number of public chat messages.
    pub(crate) messages: u32,
    pub(crate) questions: u32,
}

/// Statistics of a whole meeting.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct MeetingAnalytics {
    pub(crate) duration_minutes: u64,
    /// The highest number of simultaneously connected participants.
    pub(crate) peak_participants: u32,
    pub(crate) average_participants: f64,
    /// The number of people who attended.
    pub(crate) total_participants: usize,
    pub(crate) total_chat_messages: u64,
    /// The number of polls, excluding drafts.
    pub(crate) total_polls: usize,
    pub(crate) total_poll_votes: u64,
    pub(crate) total_questions: usize,
    /// The duration of screen sharing, in minutes.
    pub(crate) screen_share_duration: u64,
    /// The duration of recording, in minutes.
    pub(crate) recording_duration: u64,
    pub(crate) participant_engagement: Engagement,
}

/// The number of participants at each level of engagement.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Engagement {
    pub(crate) high_engagement: usize,
    pub(crate) medium_engagement: usize,
    pub(crate) low_engagement: usize,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct LiveStatisticsReport {
    pub(crate) live_stats: LiveStatistics,
}

/// The current statistics of a meeting. Before it starts, all values are 0 or `none`.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct LiveStatistics {
    pub(crate) status: MeetingState,
    pub(crate) current_participants: u32,
    /// The number of viewers.
    pub(crate) audience_count: u32,
    pub(crate) duration_minutes: u64,
    pub(crate) chat_messages: u64,
    pub(crate) active_speakers: usize,
    pub(crate) screen_sharing: bool,
    pub(crate) recording_active: bool,
    pub(crate) bandwidth_usage: BandwidthUsage,
    pub(crate) quality_metrics: QualityMetrics,
}

/// The sum of sent and received bitrates, in Mbit/s.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct BandwidthUsage {
    pub(crate) total_mbps: f64,
    pub(crate) per_participant_avg: f64,
}

/// Median values over all sessions.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct QualityMetrics {
    /// The video height, such as `720p`, or `none` if there is no video.
    pub(crate) average_video_quality: String,
    pub(crate) connection_quality: ConnectionQuality,
    /// The round-trip time.
    pub(crate) latency_ms: u32,
}
