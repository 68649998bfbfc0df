//! Keeps LibreOffice from the network and from the node's files. A document can link to both, and the PDF would show them.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use landlock::{
    ABI, Access, AccessFs, CompatLevel, Compatible, Ruleset, RulesetAttr, RulesetCreatedAttr, RulesetError, Scope,
    path_beneath_rules,
};
use seccompiler::SeccompCmpArgLen::Dword;
use seccompiler::{BpfProgram, SeccompAction, SeccompCmpOp, SeccompCondition, SeccompFilter, SeccompRule};

/// What it may read, beside its own installation. The node's configuration is in `/etc`, so most of that is left out.
const READABLE: [&str; 16] = [
    "/usr/bin",
    "/usr/lib",
    "/usr/lib64",
    "/usr/share",
    "/usr/local/share/fonts",
    "/bin",
    "/lib",
    "/lib64",
    "/etc/fonts",
    "/etc/libreoffice",
    "/etc/ld.so.cache",
    "/etc/localtime",
    "/var/cache/fontconfig",
    "/var/lib/libreoffice",
    "/var/spool/libreoffice",
    "/dev/urandom",
];

/// Newer kernels than the oldest with Landlock, Linux 5.13, also stop truncation and signals.
const NEWEST: ABI = ABI::V6;

fn ruleset() -> Result<Ruleset, RulesetError> {
    let required = Ruleset::default().set_compatibility(CompatLevel::HardRequirement);
    let wanted = required.handle_access(AccessFs::from_all(ABI::V1))?.set_compatibility(CompatLevel::BestEffort);
    wanted.handle_access(AccessFs::from_all(NEWEST))?.scope(Scope::Signal)
}

pub(super) fn is_supported() -> bool {
    ruleset().is_ok()
}

/// Restricts this thread for good, and the processes that it starts. They can write only to `folder`.
pub(super) fn enter(program: &Path, folder: &Path) -> io::Result<()> {
    restrict_files(program, folder).map_err(io::Error::other)?;
    restrict_calls().map_err(io::Error::other)
}

fn restrict_files(program: &Path, folder: &Path) -> Result<(), RulesetError> {
    // Such as `/opt/libreoffice25.8`, above `program/soffice`.
    let installation = program.parent().filter(|folder| folder.ends_with("program")).and_then(Path::parent);
    let readable = READABLE.map(Path::new).into_iter().chain(installation);
    // The node reads the result, and must not be led elsewhere.
    let own = AccessFs::from_all(NEWEST)
        & !(AccessFs::MakeSym | AccessFs::MakeChar | AccessFs::MakeBlock | AccessFs::MakeFifo);
    let rules = ruleset()?.create()?.add_rules(path_beneath_rules(readable, AccessFs::from_read(NEWEST)))?;
    rules.add_rules(path_beneath_rules([folder, Path::new("/dev/null")], own))?.restrict_self().map(drop)
}

fn restrict_calls() -> Result<(), Box<dyn std::error::Error + Send + Sync>> {
    let rule = |argument, test, value: i32| {
        SeccompRule::new(vec![SeccompCondition::new(argument, Dword, test, value.unsigned_abs().into())?])
    };
    let is = |kind| rule(1, SeccompCmpOp::MaskedEq(0xf), kind);
    let other_sockets = vec![rule(0, SeccompCmpOp::Ne, libc::AF_UNIX)?, is(libc::SOCK_DGRAM)?, is(libc::SOCK_RAW)?];
    let refused = BTreeMap::from([
        (libc::SYS_socket, other_sockets.clone()),
        (libc::SYS_socketpair, other_sockets),
        (libc::SYS_connect, vec![]),
        (libc::SYS_io_uring_setup, vec![]),
        // Landlock leaves these open, or does before Linux 6.2.
        (libc::SYS_truncate, vec![]),
        (libc::SYS_prlimit64, vec![rule(0, SeccompCmpOp::Ne, 0)?]),
    ]);
    // These succeed without effect. LibreOffice doesn't start unless it can listen in `/tmp` for a second instance.
    let skipped = [libc::SYS_bind, libc::SYS_listen, libc::SYS_fchmodat, libc::SYS_fchmodat2].into_iter();
    #[cfg(target_arch = "x86_64")]
    let skipped = skipped.chain([libc::SYS_chmod]);
    let skipped = skipped.map(|call| (call, Vec::new())).collect();
    for (calls, error) in [(refused, libc::EACCES), (skipped, 0)] {
        let action = SeccompAction::Errno(error.unsigned_abs());
        let filter = SeccompFilter::new(calls, SeccompAction::Allow, action, std::env::consts::ARCH.try_into()?)?;
        seccompiler::apply_filter(&BpfProgram::try_from(filter)?)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::net::{TcpListener, TcpStream, UdpSocket};
    use std::os::unix::net::{UnixListener, UnixStream};
    use std::{fs, thread};

    use super::*;

    #[test]
    fn only_the_scratch_folder_and_no_socket_can_be_reached() {
        let [own, other] = [(); 2].map(|()| tempfile::tempdir().expect("a folder"));
        let (secret, socket) = (other.path().join("secret"), other.path().join("socket"));
        fs::write(&secret, "secret").expect("written");
        let listeners =
            (TcpListener::bind("127.0.0.1:0").expect("a port"), UnixListener::bind(&socket).expect("a socket"));
        let inside = || {
            enter(Path::new("/usr/bin/soffice"), own.path()).expect("the kernel has Landlock");
            fs::write(own.path().join("result"), "").expect("its own folder");
            [
                fs::read(&secret).err(),
                fs::read("/proc/self/environ").err(),
                fs::write(other.path().join("new"), "").err(),
                std::os::unix::fs::symlink(&secret, own.path().join("link")).err(),
                TcpStream::connect(listeners.0.local_addr().expect("bound")).err(),
                UdpSocket::bind("127.0.0.1:0").err(),
                UnixStream::connect(&socket).err(),
            ]
        };
        let errors = thread::scope(|scope| scope.spawn(inside).join()).expect("it ends");
        assert_eq!(errors.map(|error| error.map(|one| one.kind())), [Some(io::ErrorKind::PermissionDenied); 7]);
        assert!(fs::read(&secret).is_ok(), "other threads are not restricted");
    }
}
