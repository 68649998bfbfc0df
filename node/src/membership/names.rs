//! Remembers `--domain` and `--node-domain`, so that a service can later start the node without these options. Each
//! name is a text file in the identity folder.

use std::io::ErrorKind;
use std::path::Path;

use anyhow::Context;

use crate::config::{Tls, dns_name};
use crate::link::write_identity_file;

const FILES: [&str; 2] = ["domain", "node-domain"];

/// Marker file: the stored domain was used with a certificate from files.
const OWN_CERTIFICATE: &str = "own-certificate";

/// Records where the certificate for a given domain comes from.
pub(crate) fn remember_source(folder: &Path, has_files: bool) -> anyhow::Result<()> {
    let marker = folder.join(OWN_CERTIFICATE);
    if has_files {
        write_identity_file(folder, OWN_CERTIFICATE, "")?;
    } else if marker.exists() {
        std::fs::remove_file(marker)?;
    }
    Ok(())
}

/// Stores the names that were given.
pub(crate) fn remember(folder: &Path, domain: Option<&str>, node_domain: Option<&str>) -> anyhow::Result<()> {
    for (file, name) in FILES.into_iter().zip([domain, node_domain]) {
        if let Some(name) = name {
            write_identity_file(folder, file, name)?;
        }
    }
    Ok(())
}

/// Keeps the machine's own name when its node is replaced. The shared name comes from the cluster.
pub(super) fn carry_over(old_folder: &Path, folder: &Path) -> anyhow::Result<()> {
    let mut old = Tls::default();
    read(old_folder, &mut old)?;
    remember(folder, None, Some(old.node_domain.as_str()).filter(|name| !name.is_empty()))
}

/// Fills in the stored names where the configuration has none.
pub(super) fn recall(folder: &Path, tls: &mut Tls) -> anyhow::Result<()> {
    // An order publishes the name and accepts the authority's terms, so a forgotten `--config` must not cause one.
    let has_lost_files = tls.certificate.as_os_str().is_empty() && folder.join(OWN_CERTIFICATE).exists();
    anyhow::ensure!(
        !has_lost_files || tls.is_on() || !folder.join(FILES[0]).exists(),
        "this node has used a certificate from files, but `tls.certificate` is not set now: pass its configuration with \
         --config, or pass --domain again to get certificates by ACME"
    );
    read(folder, tls)
}

/// Like [`recall`], without its check.
pub(crate) fn read(folder: &Path, tls: &mut Tls) -> anyhow::Result<()> {
    let names = FILES.into_iter().zip([&mut tls.domain, &mut tls.node_domain]);
    for (path, name) in names.filter(|(_, name)| name.is_empty()).map(|(file, name)| (folder.join(file), name)) {
        match std::fs::read_to_string(&path) {
            Ok(text) => {
                *name = dns_name(text.trim()).map_err(|problem| anyhow::anyhow!("{}: {problem}", path.display()))?
            }
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            Err(error) => return Err(error).with_context(|| path.display().to_string()),
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_remembered_until_they_are_replaced_and_the_configuration_comes_first() {
        let folder = tempfile::tempdir().expect("a folder");
        let recalled = |domain: &str| {
            let mut tls = Tls { domain: domain.to_owned(), ..Tls::default() };
            recall(folder.path(), &mut tls).expect("readable");
            [tls.domain, tls.node_domain]
        };
        assert_eq!(recalled(""), ["", ""]);
        remember(folder.path(), Some("meet.example.org"), Some("a.example.org")).expect("written");
        remember(folder.path(), None, Some("b.example.org")).expect("written");
        assert_eq!(recalled(""), ["meet.example.org", "b.example.org"]);
        assert_eq!(recalled("new.example.org"), ["new.example.org", "b.example.org"]);
    }

    #[test]
    fn a_name_with_certificate_files_does_not_switch_to_acme_by_itself() {
        let folder = tempfile::tempdir().expect("a folder");
        remember(folder.path(), Some("meet.example.org"), None).expect("written");
        remember_source(folder.path(), true).expect("written");
        let problem = recall(folder.path(), &mut Tls::default()).expect_err("the files are missing");
        assert!(problem.to_string().contains("--config"), "{problem}");
        assert!(recall(folder.path(), &mut Tls { certificate: "chain.pem".into(), ..Tls::default() }).is_ok());
        remember_source(folder.path(), false).expect("removed");
        assert!(recall(folder.path(), &mut Tls::default()).is_ok());
    }
}
