//! Ownership and permissions of the data folder, and whether a node is running on it.

use std::fs::{DirBuilder, File, OpenOptions};
use std::io::ErrorKind;
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};

use anyhow::{Context, bail};

/// Creates a folder if it is missing, readable only by its owner, and checks that this process can write to it.
///
/// # Errors
/// The problem with the folder, and how to correct it.
pub(crate) fn make_writable(folder: &Path) -> Result<(), String> {
    let shown = folder.display();
    let explain = |error: std::io::Error, path: &Path| {
        let kind = error.kind();
        if kind == ErrorKind::PermissionDenied {
            denied(path)
        } else if matches!(kind, ErrorKind::AlreadyExists | ErrorKind::NotADirectory) {
            let file = folder.ancestors().find(|one| one.symlink_metadata().is_ok()).unwrap_or(folder);
            format!("{} is not a folder: name a folder", file.display())
        } else if kind == ErrorKind::ReadOnlyFilesystem {
            format!("{shown} is read-only; a systemd unit with ProtectSystem=strict needs ReadWritePaths={shown}")
        } else {
            format!("{}: {error}", path.display())
        }
    };
    if !folder.is_dir() {
        if let Some(parent) = folder.parent() {
            std::fs::create_dir_all(parent).map_err(|error| explain(error, parent))?;
        }
        DirBuilder::new().mode(0o700).create(folder).map_err(|error| explain(error, folder))?;
    }
    let probe = folder.join(format!(".write-test-{}", std::process::id()));
    File::create(&probe).map_err(|error| explain(error, folder))?;
    std::fs::remove_file(&probe).map_err(|error| explain(error, &probe))
}

/// Creates and checks the data folder. Call this before bootstrapping or joining a cluster, or the node may be unable
/// to store its new identity.
///
/// # Errors
/// The problem with the folder, and how to correct it.
pub(crate) fn prepare(folder: &Path) -> anyhow::Result<()> {
    make_writable(folder).map_err(|problem| anyhow::anyhow!("`data_dir`: {problem}"))?;
    let shown = folder.display();
    // Check only the node's own folders: a dedicated disk also has `lost+found`, which belongs to root.
    for part in ["identity", "raft"].map(|part| folder.join(part)) {
        if part.is_dir() {
            check_files(&part).with_context(|| "`data_dir`".to_owned())?;
        }
    }
    let owner = std::fs::metadata(folder)?.uid();
    if user() == 0 && owner != 0 {
        let name = name_of(owner);
        tracing::warn!(
            "{shown} belongs to the user {name}, who will not be able to read what this process writes there as root; \
             instead, run `sudo -u {name} plenary …`"
        );
    }
    Ok(())
}

/// Checks that this process runs as the folder's owner. Otherwise it would create files that the node can't use.
pub(crate) fn check_user(folder: &Path) -> anyhow::Result<()> {
    let owner = std::fs::metadata(folder).with_context(|| folder.display().to_string())?.uid();
    if owner != user() {
        let (shown, name) = (folder.display(), name_of(owner));
        bail!("{shown} belongs to the user {name}; run the command as that user: sudo -u {name} plenary …");
    }
    Ok(())
}

/// The path of the admin socket.
pub(crate) fn admin_socket(folder: &Path) -> PathBuf {
    folder.join("admin.sock")
}

/// Whether a node is running on this data folder.
pub(crate) fn is_in_use(folder: &Path) -> bool {
    UnixStream::connect(admin_socket(folder)).is_ok()
}

/// Checks for files left by another user, such as root after a first start with sudo.
fn check_files(folder: &Path) -> anyhow::Result<()> {
    let entries = match std::fs::read_dir(folder) {
        Ok(entries) => entries,
        Err(error) if error.kind() == ErrorKind::PermissionDenied => bail!(denied(folder)),
        Err(error) => return Err(error).with_context(|| folder.display().to_string()),
    };
    for entry in entries {
        let entry = entry?;
        let (path, kind) = (entry.path(), entry.file_type()?);
        if kind.is_dir() {
            check_files(&path)?;
        } else if kind.is_file()
            && let Err(error) = OpenOptions::new().append(true).open(&path)
            && error.kind() == ErrorKind::PermissionDenied
        {
            bail!(denied(&path));
        }
    }
    Ok(())
}

/// Explains why this user can't access a file or folder, and which user can.
pub(crate) fn denied(path: &Path) -> String {
    // The owner of a path inside an inaccessible folder can't be read, so use the nearest visible ancestor.
    let owned = path.ancestors().find_map(|path| Some((path, std::fs::metadata(path).ok()?.uid())));
    let (nearest, owner) = owned.unwrap_or((path, 0));
    let is_missing = std::fs::metadata(path).is_err_and(|error| error.kind() == ErrorKind::NotFound);
    let is_visible = nearest == path;
    let (me, path, nearest) = (name_of(user()), path.display(), nearest.display());
    match owner {
        owner if owner == user() => {
            format!("permission denied: {path} belongs to this user, {me}, but its permissions deny access")
        }
        // Don't suggest changing the owner: the nearest existing folder may be `/var/lib`.
        0 if is_missing => format!(
            "permission denied: {nearest} belongs to root; create the folder for this user: sudo install -d -o {me} -m 700 \
             {path}"
        ),
        0 if !is_visible => {
            format!(
                "permission denied: {nearest} belongs to root, but you are the user {me}; run the command with sudo"
            )
        }
        0 => format!(
            "permission denied: {nearest} belongs to root, but you are the user {me}; run the command with sudo, or \
             give it to this user: sudo chown -R {me} {nearest}"
        ),
        owner => {
            let owner = name_of(owner);
            format!(
                "permission denied: {nearest} belongs to the user {owner}; run the command as that user: sudo -u {owner} \
                 plenary …"
            )
        }
    }
}

fn user() -> u32 {
    rustix::process::geteuid().as_raw()
}

/// The name of a user, or `#` plus the user id, which `sudo -u` also accepts.
fn name_of(user: u32) -> String {
    let users = std::fs::read_to_string("/etc/passwd").unwrap_or_default();
    let name = users.lines().find_map(|line| {
        let mut fields = line.split(':');
        let name = fields.next()?;
        (fields.nth(1)?.parse() == Ok(user)).then(|| name.to_owned())
    });
    name.unwrap_or_else(|| format!("#{user}"))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn a_new_data_folder_is_closed_to_others_and_a_file_is_refused() {
        let folder = tempfile::tempdir().expect("a folder");
        let data = folder.path().join("a/b");
        prepare(&data).expect("usable");
        let mode = std::fs::metadata(&data).expect("created").permissions().mode();
        assert_eq!(mode & 0o777, 0o700);
        let file = folder.path().join("file");
        std::fs::write(&file, "").expect("written");
        for path in [file.clone(), file.join("data")] {
            let refused = prepare(&path).expect_err("not a folder").to_string();
            assert!(refused.contains(&format!("{} is not a folder: name a folder", file.display())), "{refused}");
        }
    }

    #[test]
    fn the_systemd_unit_creates_folders_and_files_for_its_user_alone() {
        let unit = include_str!("../../deploy/plenary.service");
        for setting in ["StateDirectoryMode=0700", "UMask=0077"] {
            assert!(unit.lines().any(|line| line == setting), "{setting}");
        }
    }
}
