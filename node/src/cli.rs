//! The command line, with one module for each subcommand.

mod api;
mod audit;
mod backup;
mod cluster;
mod config;
mod dev;
mod doctor;
mod drain;
mod explain;
mod folder;
mod init;
mod load;
mod node;
mod recover;
mod replace_keys;
mod repository;
mod reset_link;
mod restore;
mod storage;
mod token;
mod welcome;

use std::io::{self, ErrorKind, Write};
use std::process::ExitCode;
use std::time::Duration;

use clap::{Parser, Subcommand};

/// Video meetings on a cluster of identical nodes.
#[derive(Debug, Parser)]
#[command(name = "plenary", version)]
pub struct Cli {
    #[command(subcommand)]
    command: Subcommands,
}

#[derive(Debug, Subcommand)]
enum Subcommands {
    /// Start a single node for development and print the URL of a meeting.
    Dev(dev::Dev),
    /// Start a node of a cluster.
    Node(node::Node),
    /// Check a configuration without starting a node.
    Config(config::Configuration),
    /// Create an invitation link for the first administrator.
    Init(init::Init),
    /// Print a link that sets a new password for an account.
    ResetLink(reset_link::CreateResetLink),
    /// Create a join token for a new node, or a user token.
    Token(token::Token),
    /// Send a request to the REST API of a node and print the response.
    Api(api::Api),
    /// Show the state of the cluster and manage its nodes, through the node on this machine.
    Cluster(cluster::Cluster),
    /// Check all nodes and the services that they use, and say what is wrong, who is affected and how to fix it.
    Doctor(doctor::Doctor),
    /// Show which nodes serve a meeting and who has poor quality, or list the live meetings, worst first.
    Explain(explain::Explain),
    /// List lost files, fetch them from a backup or give them up; move files to a bucket, or delete its orphans.
    Storage(storage::Storage),
    /// Export the audit trail, or verify that no entry was changed or removed.
    Audit(audit::Audit),
    /// Back up the cluster while meetings run, or list, verify and prune backups.
    Backup(backup::Backup),
    /// Restore a backup into an empty data folder, as the first node of the cluster.
    Restore(restore::Restore),
    /// Run a load test: simulated participants join meetings, and the result is PASS or FAIL.
    Load(load::Load),
}

/// Runs a command and returns its exit code.
pub fn run(cli: Cli) -> ExitCode {
    let outcome = match cli.command {
        Subcommands::Dev(dev) => dev.run(),
        Subcommands::Node(node) => node.run(),
        Subcommands::Config(config) => config.run(),
        Subcommands::Init(init) => init.run(),
        Subcommands::ResetLink(link) => link.run(),
        Subcommands::Token(token) => token.run(),
        Subcommands::Api(api) => api.run(),
        Subcommands::Cluster(cluster) => cluster.run(),
        Subcommands::Doctor(doctor) => return doctor.run(),
        Subcommands::Explain(explain) => explain.run(),
        Subcommands::Storage(storage) => storage.run(),
        Subcommands::Audit(audit) => audit.run(),
        Subcommands::Backup(backup) => match backup.run() {
            Ok(code) => return code,
            Err(error) => Err(error),
        },
        Subcommands::Restore(restore) => restore.run(),
        Subcommands::Load(load) => match load.run() {
            Ok(true) => Ok(()),
            Ok(false) => return ExitCode::FAILURE,
            Err(error) => {
                print_error(&error);
                return ExitCode::from(2);
            }
        },
    };
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            print_error(&error);
            ExitCode::FAILURE
        }
    }
}

/// Prints an error to standard error, even if logging has not started.
fn print_error(error: &anyhow::Error) {
    let _ = writeln!(io::stderr(), "plenary: {error:#}");
}

/// Prints a warning about the configuration, regardless of the log level.
fn print_warning(warning: &str) {
    let _ = writeln!(io::stderr(), "plenary: warning: {warning}");
}

/// Prints a line to standard output. Unlike the log, this output is an interface: scripts read it.
fn say(line: &str) -> anyhow::Result<()> {
    Ok(print_to(&mut io::stdout().lock(), line)?)
}

/// Asks a question on the terminal.
fn is_confirmed(question: &str) -> anyhow::Result<bool> {
    let mut out = io::stdout().lock();
    write!(out, "\n{question} Type yes: ")?;
    out.flush()?;
    let mut answer = String::new();
    io::stdin().read_line(&mut answer)?;
    Ok(answer.trim().eq_ignore_ascii_case("yes"))
}

/// Writes a line to `out`. A closed pipe, as in `plenary api | head -1`, is not an error.
fn print_to(out: &mut impl Write, line: &str) -> io::Result<()> {
    match writeln!(out, "{line}").and_then(|()| out.flush()) {
        Err(error) if error.kind() == ErrorKind::BrokenPipe => Ok(()),
        other => other,
    }
}

/// A duration in its largest unit, such as `12 minutes`.
fn span(duration: Duration) -> String {
    let seconds = duration.as_secs();
    let units = [(86_400, "day"), (3600, "hour"), (60, "minute"), (1, "second")];
    let (size, unit) = units.into_iter().find(|(size, _)| seconds >= *size).unwrap_or((1, "second"));
    let count = seconds / size;
    format!("{count} {unit}{}", if count == 1 { "" } else { "s" })
}

fn runtime() -> anyhow::Result<tokio::runtime::Runtime> {
    // A thread reports its progress to the watchdog only after this many tasks. The default of 61 can take too long.
    Ok(tokio::runtime::Builder::new_multi_thread().event_interval(13).enable_all().build()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A writer that always fails.
    struct Fails(ErrorKind);

    impl Write for Fails {
        fn write(&mut self, _: &[u8]) -> io::Result<usize> {
            Err(self.0.into())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    #[test]
    fn an_output_that_nobody_reads_is_no_error() {
        assert!(print_to(&mut Fails(ErrorKind::BrokenPipe), "one line").is_ok());
        assert!(print_to(&mut Fails(ErrorKind::StorageFull), "one line").is_err());
    }

    #[test]
    fn durations_have_one_unit() {
        let span = |seconds| span(Duration::from_secs(seconds));
        assert_eq!(
            [0, 1, 59, 60, 7199, 200_000].map(span),
            ["0 seconds", "1 second", "59 seconds", "1 minute", "1 hour", "2 days"]
        );
    }
}
