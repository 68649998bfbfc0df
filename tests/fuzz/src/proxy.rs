//! The PROXY protocol's header, which a load balancer puts before a client's bytes.

use plenary_api::fuzzing::read_proxy_header;

/// Checks that a header ends within the input, and that the client's bytes after it don't change its meaning.
pub fn proxy(data: &[u8]) {
    if let Ok(Some((client, length))) = read_proxy_header(data) {
        assert_eq!(read_proxy_header(&data[..length]).ok(), Some(Some((client, length))));
    }
}
