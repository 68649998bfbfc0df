//! Reports the live streams that no node is encoding.

use plenary_directory::state::{EncoderStatus, Stream};

use super::finding::Finding;

pub(super) fn check<'s>(streams: impl Iterator<Item = &'s Stream>) -> Vec<Finding> {
    streams.filter_map(|stream| Some(judge(&stream.status)?.on([stream.encoder.node]))).collect()
}

fn judge(status: &EncoderStatus) -> Option<Finding> {
    let EncoderStatus::Failed(problem) = status else { return None };
    let fix = "add a node or CPU cores, or lower what `[streaming]` requires of a node";
    Some(Finding::problem("streams", format!("a live stream is interrupted: {problem}"), "all its viewers", fix))
}

#[cfg(test)]
mod tests {
    use super::super::finding::assert_faults;
    use super::*;

    #[test]
    fn only_a_failed_stream_is_a_problem() {
        let all = [EncoderStatus::Starting, EncoderStatus::Live, EncoderStatus::Failed("its node is down".to_owned())];
        assert_faults(&Vec::from_iter(all.iter().filter_map(judge)), &["Problem streams…its node is down…add a node"]);
    }
}
