//! Converts office documents to PDF with the system's LibreOffice (`api/adr/0038-office-documents.md`).

mod document;
mod sandbox;

use std::ffi::OsString;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;
use std::{env, fs, io};

use bytes::Bytes;
use futures_util::StreamExt;
use futures_util::future::BoxFuture;
use futures_util::stream::BoxStream;
use plenary_api::ports::converter::{ConversionError, Converted, Converter};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::process::Command;
use tokio::sync::Semaphore;
use tokio::task::spawn_blocking;
use tokio::time::timeout;
use tokio_util::io::ReaderStream;
use uuid::Uuid;

use self::document::Document;
use crate::ffmpeg::{ScratchFolder, with_lowest_priority};
use crate::storage::check_room;

/// The number of files that are converted or wait for that.
const FILES_MAX: usize = 32;

/// How long a file waits for its turn, and how long its conversion may take. Load balancers wait for 90 s.
const WAIT_LIMIT: Duration = Duration::from_secs(25);
const TIME_LIMIT: Duration = Duration::from_mins(1);

/// LibreOffice gets at most this much memory, and at most half of what is free. It doesn't start with less than the minimum.
const MEMORY_MAX: u64 = 1_500_000_000;
const MEMORY_MIN: u64 = 400_000_000;

/// The maximum size of each file that it writes, and so of the PDF.
const FILE_BYTES_MAX: u64 = 100_000_000;

const READ_BYTES: usize = 64 * 1024;

const INPUT: &str = "document";
const OUTPUT: &str = "document.pdf";

/// Sets the limits in KiB and in blocks, and runs the rest. The process group is killed at the end of the standard input,
/// which only the node holds.
const SCRIPT: &str =
    r#"exec 3<&0; (read -r line <&3; kill -KILL 0) & ulimit -d "$1" && ulimit -f "$2" && shift 2 && "$@" </dev/null"#;

/// A headless LibreOffice runs no macros by default, but a system's configuration can change that.
const SETTINGS: &str = r#"<oor:items xmlns:oor="http://openoffice.org/2001/registry">
<item oor:path="/org.openoffice.Office.Common/Security/Scripting">
<prop oor:name="DisableMacrosExecution" oor:op="fuse"><value>true</value></prop>
<prop oor:name="BlockUntrustedRefererLinks" oor:op="fuse"><value>true</value></prop>
</item></oor:items>"#;

pub(crate) struct LibreOffice {
    /// A scratch folder. Nothing else may use it.
    folder: PathBuf,
    places: Semaphore,
    turn: Semaphore,
}

impl LibreOffice {
    pub(crate) fn new(folder: PathBuf) -> Self {
        // A node that was killed has left somebody's document.
        drop(ScratchFolder(folder.clone()));
        Self { folder, places: Semaphore::new(FILES_MAX), turn: Semaphore::new(1) }
    }

    async fn convert_file(&self, file: BoxStream<'static, io::Result<Bytes>>) -> Result<Converted, ConversionError> {
        let scratch = ScratchFolder::new(&std::path::absolute(self.folder.join(Uuid::now_v7().simple().to_string()))?)?;
        check_room(&scratch.0, FILE_BYTES_MAX).map_err(io::Error::other)?;
        let input = scratch.0.join(INPUT);
        save(file, &input).await?;
        // Only now, so that slow uploads keep nobody out.
        let _place = self.places.try_acquire().map_err(|_| ConversionError::Busy)?;
        let _turn = timeout(WAIT_LIMIT, self.turn.acquire()).await.map_err(|_| ConversionError::Busy)?;
        let Document { filter, fonts, needs_math } =
            spawn_blocking(move || Document::read(&input)).await.map_err(io::Error::other)??;
        if needs_math && !has_math() {
            return Err(ConversionError::Equations);
        }
        timeout(TIME_LIMIT, run(&scratch.0, filter)).await.map_err(|_| ConversionError::TooSlow)??;
        // LibreOffice reports success even if it has read nothing. The open file outlasts its folder.
        let output = spawn_blocking(move || open_output(&scratch.0.join(OUTPUT))).await.map_err(io::Error::other)?;
        let (pdf, size) = output.ok_or(ConversionError::Damaged)?;
        let pdf = ReaderStream::with_capacity(tokio::fs::File::from_std(pdf).take(size), READ_BYTES).boxed();
        Ok(Converted { pdf, size, replaced_fonts: document::missing(fonts).await })
    }
}

impl Converter for LibreOffice {
    fn is_available(&self) -> bool {
        program().is_some() && sandbox::is_supported()
    }

    fn convert(
        &self,
        file: BoxStream<'static, io::Result<Bytes>>,
    ) -> BoxFuture<'_, Result<Converted, ConversionError>> {
        Box::pin(self.convert_file(file))
    }
}

/// The real path of `soffice`. It is looked up each time, so installing it needs no restart.
fn program() -> Option<PathBuf> {
    env::split_paths(&env::var_os("PATH")?).find_map(|folder| folder.join("soffice").canonicalize().ok())
}

/// Whether LibreOffice Math is installed. Without it, Writer silently leaves out equations.
fn has_math() -> bool {
    program().is_some_and(|program| program.with_file_name("libsmlo.so").is_file())
}

async fn save(mut content: BoxStream<'static, io::Result<Bytes>>, path: &Path) -> Result<(), ConversionError> {
    let mut file = tokio::fs::File::create(path).await?;
    while let Some(chunk) = content.next().await {
        file.write_all(&chunk.map_err(ConversionError::Upload)?).await?;
    }
    Ok(file.flush().await?)
}

async fn run(folder: &Path, filter: &str) -> Result<(), ConversionError> {
    let memory = crate::memory::free_bytes().map_or(MEMORY_MAX, |free| MEMORY_MAX.min(free / 2));
    if memory < MEMORY_MIN {
        return Err(ConversionError::Busy);
    }
    let program = program().ok_or_else(|| io::Error::other("LibreOffice is not installed"))?;
    let profile = folder.join("profile");
    fs::create_dir_all(profile.join("user"))?;
    fs::write(profile.join("user/registrymodifications.xcu"), SETTINGS)?;
    let profile = reqwest::Url::from_file_path(profile).map_err(|()| io::Error::other("the folder has no URL"))?;
    let mut command = Command::new("/bin/sh");
    command.args(["-c", SCRIPT, "sh"]).args([memory / 1_024, FILE_BYTES_MAX / 512].map(|limit| limit.to_string()));
    command.arg(&program).args([format!("-env:UserInstallation={profile}"), format!("--infilter={filter}")]);
    command.args(["--headless", "--norestore", "--convert-to", "pdf", INPUT]);
    // The node's environment can have secrets.
    let variables: [(_, OsString); 4] = [
        ("HOME", folder.into()),
        ("TMPDIR", folder.into()),
        ("PATH", "/usr/bin:/bin".into()),
        ("LANG", "C.UTF-8".into()),
    ];
    command.env_clear().envs(variables).current_dir(folder).process_group(0);
    command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
    let mut process = with_lowest_priority(|| sandbox::enter(&program, folder).and_then(|()| command.spawn()))?;
    // `wait` would close it.
    let _input = process.stdin.take();
    process.wait().await?;
    Ok(())
}

/// The PDF with its size, if it is complete.
fn open_output(path: &Path) -> Option<(fs::File, u64)> {
    let (file, mut end) = (fs::File::open(path).ok()?, [0; 16]);
    let size = file.metadata().ok()?.len();
    file.read_exact_at(&mut end, size.checked_sub(16)?).ok()?;
    end.trim_ascii_end().ends_with(b"%%EOF").then_some((file, size))
}
