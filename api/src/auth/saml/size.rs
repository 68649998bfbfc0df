//! Refuses a response that would grow too much while its signature is verified.
//!
//! Canonical XML can repeat a namespace on every element in its scope, and the library copies it for every attribute
//! too. This estimate is an upper bound for both, and takes one pass without building a tree.

use quick_xml::Reader;
use quick_xml::events::{BytesStart, Event};

use super::error::SamlFailure;

/// The most that namespaces may add, in bytes. A group counts about 500.
const EXPANSION_MAX: usize = 2 << 20;

/// The maximum number of elements, attributes, comments and the like. A group has up to four.
const NODES_MAX: usize = 8_000;

/// What a namespace or a prefix counts beyond its text, since a short one takes time too.
const ENTRY_BYTES: usize = 32;

/// The bytes of the namespace declarations that apply to an element.
#[derive(Clone, Copy, Default)]
struct Scope {
    all: usize,
    longest: usize,
}

#[derive(Default)]
struct Size {
    nodes: usize,
    elements: usize,
    namespaces: usize,
    /// The longest list of inclusive prefixes, which the library copies for each element.
    prefix_list: usize,
}

pub(super) fn check(xml: &str) -> Result<(), SamlFailure> {
    let (mut reader, mut size, mut scopes) = (Reader::from_str(xml), Size::default(), Vec::new());
    while size.nodes <= NODES_MAX && size.namespaces + size.elements * size.prefix_list <= EXPANSION_MAX {
        match reader.read_event().map_err(SamlFailure::malformed)? {
            Event::Start(element) => scopes.push(size.add(&element, scopes.last())?),
            Event::Empty(element) => _ = size.add(&element, scopes.last())?,
            Event::End(_) => _ = scopes.pop(),
            Event::CData(_) | Event::Comment(_) | Event::Decl(_) | Event::PI(_) | Event::DocType(_) => size.nodes += 1,
            Event::Text(_) | Event::GeneralRef(_) => {}
            Event::Eof => return Ok(()),
        }
    }
    let problem = "the response has too many elements, attributes or namespaces";
    Err(SamlFailure::new("too_large", problem, "let the provider send fewer groups"))
}

impl Size {
    /// Counts an element, and returns the scope of its children.
    fn add(&mut self, element: &BytesStart<'_>, parent: Option<&Scope>) -> Result<Scope, SamlFailure> {
        let (mut scope, mut others) = (parent.copied().unwrap_or_default(), 0);
        // The library refuses duplicate attributes.
        for attribute in element.attributes().with_checks(false).take(NODES_MAX) {
            let attribute = attribute.map_err(SamlFailure::malformed)?;
            let (name, value) = (attribute.key.into_inner(), &*attribute.value);
            self.nodes += 1;
            if name.starts_with("xmlns") {
                let quotes = if value.contains('"') { "&quot;".len() } else { 1 };
                let bytes = ENTRY_BYTES + name.len() + value.len() * quotes;
                scope = Scope { all: scope.all + bytes, longest: scope.longest.max(bytes) };
            } else {
                others += 1;
            }
            if name.ends_with("PrefixList") {
                // Any other byte may belong to a separator, such as `&#9;`.
                let prefixes = value.as_bytes().split(|byte| !byte.is_ascii_alphanumeric()).count();
                self.prefix_list = self.prefix_list.max(prefixes * ENTRY_BYTES + value.len());
            }
        }
        self.nodes += 1;
        self.elements += 1;
        self.namespaces += scope.all + others * scope.longest;
        Ok(scope)
    }
}
