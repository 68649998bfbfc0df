//! Locates the web client to embed in the binary, and builds it if it is missing: `cargo install` gets a source tree
//! without the output of `scripts/up`.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    // Watching this folder would recompile the library after each change. The compiler tracks the embedded files for the
    // binary alone, and each build of the web client rewrites all of them.
    let built = PathBuf::from("../api/web/dist");
    let client = if built.join("index.html").is_file() { Ok(built) } else { build_client() };
    if let Err(reason) = client.and_then(|folder| embed(&folder)) {
        // Cargo shows only the first line of each message.
        for line in format!("the web client can't be built: {reason}").lines() {
            println!("cargo::error={line}");
        }
    }
}

/// Cargo's output folder.
#[expect(clippy::disallowed_methods, reason = "cargo passes it to build scripts in the environment")]
fn out_dir() -> Result<PathBuf, String> {
    std::env::var("OUT_DIR").map(PathBuf::from).map_err(|error| error.to_string())
}

/// Writes the type that `src/main.rs` includes. It is generated because its attribute needs a literal path.
fn embed(folder: &Path) -> Result<(), String> {
    // The compiler tracks only files that exist, so an unfinished build must be an error. This file is written last.
    let last = std::path::absolute(folder.join("client/package.tgz")).map_err(|error| error.to_string())?;
    let code = format!(
        "#[derive(rust_embed::RustEmbed)]\n#[folder = {folder:?}]\nstruct WebClient;\n\
        const _: &[u8] = include_bytes!({last:?}); // If this is missing, run `scripts/up --install`.\n"
    );
    fs::write(out_dir()?.join("web_client.rs"), code).map_err(|error| error.to_string())
}

/// Builds a copy of the sources in the output folder, since the source tree may not be writable. The npm commands are
/// those of `web` in `scripts/lib.sh`.
fn build_client() -> Result<PathBuf, String> {
    let folder = out_dir()?.join("web");
    for source in ["web", "client"] {
        let copied = folder.with_file_name(source);
        if copied.exists() {
            fs::remove_dir_all(&copied).map_err(|error| error.to_string())?;
        }
        copy(&Path::new("../api").join(source), &copied).map_err(|error| error.to_string())?;
    }
    // As in the repository, the library finds its packages through this link.
    let link = folder.with_file_name("client").join("node_modules");
    std::os::unix::fs::symlink("../web/node_modules", link).map_err(|error| error.to_string())?;
    run(&folder, &["ci", "--no-audit", "--no-fund", "--loglevel=error"])?;
    run(&folder, &["run", "--silent", "build"])?;
    Ok(folder.join("dist"))
}

fn copy(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let target = to.join(entry.file_name());
        if entry.file_name() == "node_modules" || entry.file_name() == "dist" {
            continue;
        }
        // Watching the missing `web/dist` instead would make Cargo rerun this script on every build.
        println!("cargo::rerun-if-changed={}", entry.path().display());
        if entry.file_type()?.is_dir() {
            copy(&entry.path(), &target)?;
        } else {
            fs::copy(entry.path(), target)?;
        }
    }
    Ok(())
}

fn run(folder: &Path, arguments: &[&str]) -> Result<(), String> {
    let output = Command::new("npm").args(arguments).current_dir(folder).output();
    let output = output.map_err(|error| format!("npm can't be run ({error}); install a current Node.js with npm"))?;
    if output.status.success() {
        return Ok(());
    }
    let printed = [output.stdout, output.stderr].concat();
    Err(format!("`npm {}` failed in {}:\n{}", arguments.join(" "), folder.display(), String::from_utf8_lossy(&printed)))
}
