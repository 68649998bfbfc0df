//! Reads a request for a room composite, and refuses the options that Plenary can't honour.

use livekit_protocol::room_composite_egress_request::{Options, Output};
use livekit_protocol::{EncodedFileType, EncodingOptionsPreset, RoomCompositeEgressRequest, StreamProtocol};

use crate::features::streams::RtmpAddress;
use crate::features::streams::commands::Outputs;
use crate::http::problem::{Code, Problem};
use crate::settings::ReceiverRules;

/// What an egress consists of.
pub(super) struct Plan {
    pub(super) stream: Option<Outputs>,
    pub(super) records: bool,
}

pub(super) fn read(mut request: RoomCompositeEgressRequest, rules: &ReceiverRules) -> Result<Plan, Problem> {
    adopt_single_output(&mut request);
    let invalid = |message: String| Problem::new(Code::ValidationFailed, message);
    if let Some((name, advice)) = unsupported(&request) {
        return Err(invalid(format!("Plenary does not support this `{name}`: {advice}")));
    }
    let urls = request.stream_outputs.iter().flat_map(|output| &output.urls);
    let targets: Result<Vec<_>, _> = urls.map(|url| RtmpAddress::parse(url, "", rules)).collect();
    let targets = targets.map_err(|cause| invalid(format!("`stream_outputs.urls`: {cause}")))?;
    if targets.len() > plenary_directory::state::STREAM_TARGETS_MAX {
        return Err(invalid("`stream_outputs.urls`: a stream can have at most three targets".to_owned()));
    }
    let (creates_link, records) = (!request.segment_outputs.is_empty(), !request.file_outputs.is_empty());
    let stream = (creates_link || !targets.is_empty()).then_some(Outputs { targets, creates_link });
    if stream.is_none() && !records {
        return Err(invalid("send `stream_outputs` with a URL, `segment_outputs` or `file_outputs`".to_owned()));
    }
    Ok(Plan { stream, records })
}

#[expect(deprecated, reason = "older SDKs send only this field, and newer ones repeat it in a list")]
fn adopt_single_output(request: &mut RoomCompositeEgressRequest) {
    match request.output.take() {
        Some(Output::File(one)) if request.file_outputs.is_empty() => request.file_outputs.push(one),
        Some(Output::Stream(one)) if request.stream_outputs.is_empty() => request.stream_outputs.push(one),
        Some(Output::Segments(one)) if request.segment_outputs.is_empty() => request.segment_outputs.push(one),
        Some(_) | None => {}
    }
}

/// The name of the first unsupported option, and what to do instead.
fn unsupported(request: &RoomCompositeEgressRequest) -> Option<(&'static str, &'static str)> {
    const OMIT: &str = "leave it out";
    const UPLOAD: &str = "leave out `s3`, `gcp`, `azure` and `aliOSS`, and use the location in the result";
    const NAME: &str = "Plenary names the files itself, so leave it out and use the location in the result";
    let (files, segments) = (&request.file_outputs, &request.segment_outputs);
    let has_layout = matches!(request.layout.trim_end_matches("-dark"), "" | "speaker" | "single-speaker");
    let preset = i32::from(EncodingOptionsPreset::H264720p30);
    let protocols = [StreamProtocol::DefaultProtocol, StreamProtocol::Rtmp].map(i32::from);
    let file_types = [EncodedFileType::DefaultFiletype, EncodedFileType::Mp4].map(i32::from);
    let options = [
        (!has_layout, "layout", "use `speaker`"),
        (request.audio_only, "audio_only", OMIT),
        (request.video_only, "video_only", OMIT),
        (request.audio_mixing != 0, "audio_mixing", OMIT),
        (!request.custom_base_url.is_empty(), "custom_base_url", OMIT),
        (!request.image_outputs.is_empty(), "image_outputs", OMIT),
        (!request.webhooks.is_empty(), "webhooks", "create one with POST /api/webhooks"),
        (matches!(request.options, Some(Options::Preset(one)) if one != preset), "preset", "use H264_720P_30"),
        (matches!(request.options, Some(Options::Advanced(_))), "advanced", OMIT),
        (request.stream_outputs.iter().any(|one| !protocols.contains(&one.protocol)), "protocol", "use RTMP"),
        (files.len() > 1, "file_outputs", "send only one"),
        (files.iter().any(|one| one.output.is_some()), "file_outputs", UPLOAD),
        (files.iter().any(|one| !file_types.contains(&one.file_type)), "file_type", OMIT),
        (files.iter().any(|one| !one.filepath.is_empty()), "filepath", NAME),
        (segments.len() > 1, "segment_outputs", "send only one"),
        (segments.iter().any(|one| one.output.is_some()), "segment_outputs", UPLOAD),
        (segments.iter().any(|one| one.segment_duration > 1), "segment_duration", "segments last one second"),
        (segments.iter().any(|one| !one.filename_prefix.is_empty()), "filename_prefix", NAME),
        (segments.iter().any(|one| !one.playlist_name.is_empty()), "playlist_name", NAME),
        (segments.iter().any(|one| !one.live_playlist_name.is_empty()), "live_playlist_name", NAME),
        (segments.iter().any(|one| one.filename_suffix != 0), "filename_suffix", OMIT),
    ];
    options.into_iter().find_map(|(is_refused, name, advice)| is_refused.then_some((name, advice)))
}
