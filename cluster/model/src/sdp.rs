//! The size limits of a session description (RFC 8866), which hold in every transport.
//!
//! Parsers compare the attributes of a section with each other, so a limit on bytes does not bound their work.

/// The maximum number of m-lines. Each kind of session has a lower limit of its own.
const MAX_SECTIONS: usize = 256;

/// The maximum number of lines of a section. It is enough for 64 payload types with eight attributes each, twice over.
const MAX_SECTION_LINES: usize = 1024;

/// The maximum length of a line, in bytes. The longest ones list all mids, or a codec's configuration.
const MAX_LINE_BYTES: usize = 16 * 1024;

/// Checks a description before it is parsed.
///
/// # Errors
/// The limit that it exceeds.
pub fn check_sdp_size(sdp: &str) -> Result<(), String> {
    let (mut sections, mut lines) = (0, 0);
    // Parsers also accept a carriage return alone as the end of a line.
    for line in sdp.lines().flat_map(|line| line.split('\r')) {
        (sections, lines) = if line.starts_with("m=") { (sections + 1, 1) } else { (sections, lines + 1) };
        if sections > MAX_SECTIONS {
            return Err("it has too many m-lines".to_owned());
        }
        if lines > MAX_SECTION_LINES {
            return Err(format!("a section has more than {MAX_SECTION_LINES} lines"));
        }
        if line.len() > MAX_LINE_BYTES {
            return Err(format!("a line is longer than {MAX_LINE_BYTES} bytes"));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_limit_is_exact() {
        for (unit, most) in [("m=\r\n", MAX_SECTIONS), ("a=x\r\n", MAX_SECTION_LINES), ("a", MAX_LINE_BYTES)] {
            assert!(check_sdp_size(&unit.repeat(most)).is_ok() && check_sdp_size(&unit.repeat(most + 1)).is_err());
        }
    }
}
