//! Limits each input and output of ffmpeg to its own protocol, so that no content can make it open a URL.

/// Adds the limits to a command line. Its last argument must be its output.
pub(super) fn restricted<'a>(arguments: impl IntoIterator<Item = &'a str>) -> Vec<&'a str> {
    let (mut arguments, mut all) = (arguments.into_iter().peekable(), Vec::new());
    while let Some(argument) = arguments.next() {
        let url = arguments.peek().map_or(Some(argument), |next| (argument == "-i").then_some(*next));
        if let Some(url) = url {
            let protocols = match all[..] {
                [.., "-f", "lavfi" | "null"] => "none",
                [.., "-f", "tee"] => "file,pipe",
                _ if url.starts_with("pipe:") => "pipe",
                _ if url.starts_with("rtmp:") => "rtmp,tcp",
                _ => "file",
            };
            all.extend(["-protocol_whitelist", protocols]);
        }
        all.push(argument);
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_input_and_the_output_get_only_their_protocol() {
        let all = restricted("-i pipe:0 -f lavfi -i color -i in0 -f flv rtmp://127.0.0.1:1".split(' ')).join(" ");
        let expected = "@ pipe -i pipe:0 -f lavfi @ none -i color @ file -i in0 -f flv @ rtmp,tcp rtmp://127.0.0.1:1";
        assert_eq!(all.replace("-protocol_whitelist", "@"), expected);
    }
}
