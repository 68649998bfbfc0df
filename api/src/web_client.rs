//! The files of the built web client.
//!
//! Only the binary embeds them, so a change to the web client recompiles no library. Tests and benchmarks embed nothing,
//! and read the files from `api/web/dist`.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::OnceLock;

use rust_embed::utils::{PathMatcher, get_files, read_file_from_fs};
use rust_embed::{DynRustEmbed, EmbeddedFile};

static FILES: OnceLock<Box<dyn DynRustEmbed + Send + Sync>> = OnceLock::new();

/// Sets the files that this process serves.
///
/// # Panics
/// When the process has already installed or used the web client.
pub fn install(embedded: impl DynRustEmbed + Send + Sync + 'static) {
    assert!(FILES.set(Box::new(embedded)).is_ok(), "the web client is installed before its first use");
}

pub(crate) fn files() -> &'static dyn DynRustEmbed {
    FILES.get_or_init(|| Box::new(BuildOutput::list())).as_ref()
}

/// The paths of the files in the source tree, by name.
struct BuildOutput(BTreeMap<String, PathBuf>);

impl BuildOutput {
    fn list() -> Self {
        let files = get_files(concat!(env!("CARGO_MANIFEST_DIR"), "/web/dist").to_owned(), PathMatcher::new(&[], &[]));
        Self(files.map(|file| (file.rel_path, file.full_canonical_path.into())).collect())
    }
}

impl DynRustEmbed for BuildOutput {
    fn get(&self, name: &str) -> Option<EmbeddedFile> {
        read_file_from_fs(self.0.get(name)?).ok()
    }

    fn names(&self) -> Vec<Cow<'static, str>> {
        self.0.keys().cloned().map(Cow::Owned).collect()
    }
}
