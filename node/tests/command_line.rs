//! Commands that need no running node. This test also makes `cargo test` build the binary for the package `tests`.

use anyhow::Result;
use tokio::process::Command;

#[tokio::test]
async fn config_check_names_the_line_of_a_mistake_and_creates_nothing() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let check = async |text: &str| {
        std::fs::write(folder.path().join("plenary.toml"), text)?;
        let mut command = Command::new(env!("CARGO_BIN_EXE_plenary"));
        let output = command.args(["config", "check", "plenary.toml"]).current_dir(&folder).output().await?;
        anyhow::Ok((output.status.code(), String::from_utf8([output.stdout, output.stderr].concat())?))
    };
    assert_eq!(check("[media]\nworkers = 2\n").await?, (Some(0), "plenary.toml is valid\n".to_owned()));
    let (code, text) = check("[media]\nworkers = 200\n").await?;
    assert!(code == Some(1) && text.contains("plenary.toml, line 2: `media.workers`"), "{text}");
    let (code, text) = check("log.filter = 'plenary=loud'").await?;
    assert!(code == Some(1) && text.contains("`log.filter`"), "{text}");
    assert_eq!(std::fs::read_dir(&folder)?.count(), 1);
    Ok(())
}
