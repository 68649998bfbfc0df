//! Validates an SDP offer before it is applied, so that a bad offer leaves the session unchanged.

use std::time::Instant;

use plenary_model::{MediaKind, Source, check_sdp_size};
use str0m::Rtc;
use str0m::change::SdpOffer;
use str0m::media::{Media, Mid, Rid};

use super::description::{self, Direction, MediaLine};
use super::normal_form::{self, Purpose};
use crate::io::OfferError;
use crate::layer::MAX_LAYERS;
use crate::session::config::RtcTemplate;

/// The limits of an offer.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Limits {
    slots: usize,
    /// The slots, the publish m-lines, and some that are not used any more.
    lines: usize,
    bytes: usize,
    /// Whether the client may publish on the m-line of a slot.
    shares_lines: bool,
}

/// The largest pool has 3 audio and 25 video slots. A browser's offer with 100 m-lines is about 150 KiB.
pub(crate) const LIMITS: Limits = Limits { slots: 32, lines: 64, bytes: 256 * 1024, shares_lines: false };
/// A client with bound slots needs one for each track that it has ever subscribed to.
pub(crate) const BOUND_LIMITS: Limits = Limits { slots: 160, lines: 160, bytes: 1024 * 1024, shares_lines: true };

/// What a session has negotiated so far, and how much it may negotiate.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Negotiated<'s> {
    pub(crate) rtc: &'s Rtc,
    pub(crate) mids: &'s [String],
    pub(crate) slots: &'s [&'s str],
    pub(crate) limits: Limits,
}

#[derive(Debug)]
pub(crate) struct CheckedOffer {
    pub(crate) offer: SdpOffer,
    pub(crate) tracks: Vec<PublishLine>,
    /// The mid, name and media kind of each slot, in the client's order.
    pub(crate) slots: Vec<(Mid, String, MediaKind)>,
    /// All mids, in order.
    pub(crate) mids: Vec<String>,
    /// Restores the values of the original offer in the answer.
    pub(crate) form: normal_form::Offer,
}

/// An m-line on which the client publishes a source. A second one for the same source is its alternative.
#[derive(Debug)]
pub(crate) struct PublishLine {
    pub(crate) mid: Mid,
    pub(crate) source: Source,
    /// RFC 8853: the RIDs of its simulcast layers, in the client's order; empty without simulcast.
    pub(crate) rids: Vec<Rid>,
}

/// Validates an offer in three ways: on its own, against the previously negotiated m-lines, and by applying it to a
/// temporary `Rtc`.
pub(crate) fn check(
    now: Instant,
    template: &RtcTemplate,
    Negotiated { rtc, mids: negotiated, slots: known_slots, limits }: Negotiated<'_>,
    sdp: &str,
    tracks: &[(String, Source)],
    slots: &[String],
) -> Result<CheckedOffer, OfferError> {
    if sdp.len() > limits.bytes {
        return Err(OfferError::Malformed(format!("it is longer than {} bytes", limits.bytes)));
    }
    check_sdp_size(sdp).map_err(OfferError::Unsupported)?;
    let purpose = |mid: &str| {
        let published = tracks.iter().any(|(track, _)| track == mid);
        let received = slots.iter().any(|slot| slot == mid);
        match (published, received) {
            (true, false) => Purpose::Publish,
            (false, true) => Purpose::Receive,
            (true, true) | (false, false) => Purpose::Other,
        }
    };
    let form = normal_form::offer(sdp, limits.lines, purpose).map_err(OfferError::Unsupported)?;
    let sdp = form.text.as_str();
    SdpOffer::from_sdp_string(sdp).map_err(|error| OfferError::Malformed(error.to_string()))?;
    let lines = description::media_lines(sdp).map_err(OfferError::Malformed)?;
    check_counts(&lines, slots, limits)?;
    check_order(&lines, rtc, negotiated)?;
    if !known_slots.iter().zip(slots).all(|(known, slot)| known == slot) || slots.len() < known_slots.len() {
        return Err(OfferError::Unsupported(format!("`slots` must begin with {}", known_slots.join(", "))));
    }
    let tracks = check_tracks(&lines, tracks)?;
    let checked_slots = check_slots(&lines, slots, &tracks, limits)?;
    let text = description::with_stream_ids(sdp, &lines, slots);
    let offer = SdpOffer::from_sdp_string(&text).map_err(|error| OfferError::Malformed(error.to_string()))?;
    let mut trial: Rtc = template.build(now);
    // Cloning is far cheaper than parsing again, which matters when many clients send offers after a node fails.
    let dry_run = offer.clone().into();
    let answer = trial.sdp_api().accept_offer(dry_run).map_err(|error| {
        // If str0m has dropped an m-line, it only reports that the BUNDLE group is too long.
        let dropped = check_answer(&lines, &offer.to_sdp_string()).err();
        dropped.unwrap_or_else(|| OfferError::Unsupported(error.to_string()))
    })?;
    check_answer(&lines, &answer.to_sdp_string())?;
    // The session keeps the mids. Collecting from `into_iter` would reuse the much larger allocation of the lines.
    let mids = lines.iter().map(|line| line.mid.clone()).collect();
    Ok(CheckedOffer { offer, tracks, slots: checked_slots, mids, form })
}

fn check_counts(lines: &[MediaLine], slots: &[String], limits: Limits) -> Result<(), OfferError> {
    if lines.len() > limits.lines || slots.len() > limits.slots {
        let Limits { lines, slots, .. } = limits;
        return Err(OfferError::Unsupported(format!("at most {lines} m-lines and {slots} slots are supported")));
    }
    Ok(())
}

/// RFC 8829 §5.2.2: an m-line keeps its position and its mid, but a rejected one can be recycled with a new mid.
fn check_order(lines: &[MediaLine], rtc: &Rtc, negotiated: &[String]) -> Result<(), OfferError> {
    let is_rejected = |mid: &str| rtc.media(mid.into()).is_some_and(Media::disabled);
    let is_new = |line: &MediaLine| line.kind.is_some() && !negotiated.contains(&line.mid);
    for (index, mid) in negotiated.iter().enumerate() {
        if !lines.get(index).is_some_and(|line| line.mid == *mid || is_rejected(mid) && is_new(line)) {
            return Err(OfferError::Unsupported(format!("m-line {index} must stay mid {mid}")));
        }
    }
    Ok(())
}

/// RFC 3264 §6: the answer has to contain each m-line of the offer. str0m omits those of unknown media kinds, and
/// everything after a line that it can't parse.
fn check_answer(lines: &[MediaLine], answer: &str) -> Result<(), OfferError> {
    let answered = description::media_lines(answer).unwrap_or_default();
    for (index, line) in lines.iter().enumerate() {
        if answered.get(index).is_none_or(|answer| answer.mid != line.mid) {
            let fault = if line.kind.is_some() { "follows an invalid line" } else { "is neither audio nor video" };
            return Err(OfferError::Unsupported(format!("mid {} {fault}", line.mid)));
        }
    }
    Ok(())
}

fn check_tracks(lines: &[MediaLine], tracks: &[(String, Source)]) -> Result<Vec<PublishLine>, OfferError> {
    let mut checked: Vec<PublishLine> = Vec::new();
    for (mid, source) in tracks {
        let wrong = |problem| OfferError::Mid { field: "tracks", mid: mid.clone(), problem };
        let line = find(lines, mid).ok_or_else(|| wrong("the description has no such m-line"))?;
        if line.kind != Some(source.kind()) {
            return Err(wrong("the m-line is of another kind than the source"));
        }
        if line.direction == Direction::Receive {
            return Err(wrong("the m-line is recvonly; offer it sendonly"));
        }
        let same_source: Vec<&PublishLine> = checked.iter().filter(|known| known.source == *source).collect();
        let is_alternative = same_source.len() == 1 && source.first() == Source::Screen;
        if checked.iter().any(|known| known.mid == Mid::from(mid.as_str()))
            || !same_source.is_empty() && !is_alternative
        {
            return Err(wrong("the mid or its source is named twice"));
        }
        if is_alternative && !(line.rids.is_empty() && same_source[0].rids.is_empty()) {
            return Err(wrong("a screen with an alternative has no simulcast; offer both m-lines without `a=rid`"));
        }
        if line.rids.len() > MAX_LAYERS {
            return Err(wrong("it has more than three layers; offer three `a=rid` at most"));
        }
        if !line.rids.chunks(1).all(description::are_rids) {
            return Err(wrong("the name in each `a=rid` must be 1 to 8 letters and digits"));
        }
        if !description::are_rids(&line.rids) {
            return Err(wrong("two `a=rid` have the same name"));
        }
        let rids = line.rids.iter().map(|rid| Rid::from(rid.as_str())).collect();
        checked.push(PublishLine { mid: Mid::from(mid.as_str()), source: *source, rids });
    }
    Ok(checked)
}

fn check_slots(
    lines: &[MediaLine],
    slots: &[String],
    tracks: &[PublishLine],
    limits: Limits,
) -> Result<Vec<(Mid, String, MediaKind)>, OfferError> {
    let mut checked: Vec<(Mid, String, MediaKind)> = Vec::new();
    for mid in slots {
        let wrong = |problem| OfferError::Mid { field: "slots", mid: mid.clone(), problem };
        let line = find(lines, mid).ok_or_else(|| wrong("the description has no such m-line"))?;
        let kind = line.kind.ok_or_else(|| wrong("the m-line is neither audio nor video"))?;
        let name = Mid::from(mid.as_str());
        let is_published = tracks.iter().any(|track| track.mid == name);
        let is_taken = if is_published { !limits.shares_lines } else { line.direction == Direction::Send };
        if is_taken {
            return Err(wrong("the m-line is for publishing; offer a recvonly one"));
        }
        if line.rejected {
            return Err(wrong("the m-line has port 0"));
        }
        if checked.iter().any(|(known, _, _)| *known == name) {
            return Err(wrong("the mid is named twice"));
        }
        checked.push((name, mid.clone(), kind));
    }
    Ok(checked)
}

fn find<'a>(lines: &'a [MediaLine], mid: &str) -> Option<&'a MediaLine> {
    lines.iter().find(|line| line.mid == mid)
}
