//! The commands that the manual names exist, and those in blocks that are marked `sh` work.

mod command_reference;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use alphorn_tests::Server;
use alphorn_tests::process::Process;
use futures_util::{StreamExt as _, stream};

use crate::upgrade_server::released_interfaces::{commands_below, has_command};

/// Texts that are signed, and only look like commands.
const NO_COMMANDS: [&str; 1] = ["review excerpt"];

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");

/// The folders of `docs/` that are not part of the manual.
const FOR_CONTRIBUTORS: [&str; 2] = ["contributors", "decisions"];

/// Their blocks stop and restore the server, and `back_up_continuously` runs them.
const FOLLOWED_ELSEWHERE: [&str; 2] = ["operate/backup-keys.md", "operate/restore.md"];

/// Each page has a server of its own.
const CONCURRENT_PAGES: usize = 3;

/// Returns the pages of the manual in a folder and its subfolders.
fn pages_below(folder: &Path) -> Vec<PathBuf> {
    let mut pages = Vec::new();
    for path in std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
        if path.extension().is_some_and(|extension| extension == "md") {
            pages.push(path);
        } else if path.is_dir() && !FOR_CONTRIBUTORS.iter().any(|name| path.ends_with(name)) {
            pages.extend(pages_below(&path));
        }
    }
    pages.sort();
    pages
}

/// Returns what follows the program's name in code spans and in the lines of code blocks.
fn invocations(page: &str) -> Vec<String> {
    let mut found = Vec::new();
    for (index, part) in page.replace("\\\n", " ").split("```").enumerate() {
        let pieces: Vec<_> = match index % 2 {
            0 => part.split('`').skip(1).step_by(2).collect(),
            // These blocks show output.
            _ if part.starts_with("text\n") => Vec::new(),
            _ => part.lines().collect(),
        };
        for piece in pieces {
            let command = piece.split_once("$ ").map_or(piece, |(_, command)| command).trim();
            found.extend(command.trim_start_matches("sudo ").strip_prefix("alphorn ").map(str::to_owned));
        }
    }
    found
}

/// Returns the subcommands and flags of an invocation that the program's help does not list.
fn unlisted(invocation: &str, listed: &BTreeSet<String>) -> Vec<String> {
    let words = invocation.split_whitespace().take_while(|word| !["|", ">", "&&", "#", "--"].contains(word));
    let (mut command, mut unlisted, mut has_arguments) = (String::new(), Vec::new(), false);
    for word in words {
        let name = word.split('=').next().unwrap();
        let next = format!("{command} {name}").trim().to_owned();
        let prefix = format!("{command} ").trim_start().to_owned();
        let has_subcommands =
            listed.iter().any(|one| one.strip_prefix(&prefix).is_some_and(|rest| !rest.starts_with('-')));
        if name.starts_with("--") {
            unlisted.extend((!listed.contains(&next) && !listed.contains(name)).then_some(next));
            has_arguments = true;
        } else if listed.contains(&next) {
            command = next;
        } else {
            let is_word = name.chars().all(|letter| letter.is_ascii_lowercase() || letter == '-');
            unlisted.extend((has_subcommands && is_word && !has_arguments).then_some(next));
            has_arguments = true;
        }
    }
    unlisted
}

#[test]
fn the_manual_names_only_commands_and_flags_that_exist() {
    let root = Path::new(ROOT);
    let pages = pages_below(&root.join("docs")).into_iter().chain([root.join("README.md")]);
    let all: Vec<_> = pages.flat_map(|page| invocations(&std::fs::read_to_string(page).unwrap())).collect();
    assert!(all.len() > 200, "{}", all.len());

    let listed = commands_below("");
    let unknown: BTreeSet<_> = all
        .iter()
        .filter(|words| !NO_COMMANDS.contains(&words.as_str()))
        .flat_map(|invocation| unlisted(invocation, &listed))
        .collect();
    assert_eq!(Vec::from_iter(unknown.iter().filter(|words| !has_command(words))), [""; 0]);
}

/// The home folder of a reader, with the settings and data of a server.
struct Home {
    folder: tempfile::TempDir,
    /// Only supplies the program, an address and a client.
    unstarted: Server,
}

impl Home {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let unstarted = Server::builder().standalone().prepare().unwrap();

        let settings = format!(
            "listeners = [{{ address = '{}', tls = false }}]\n\
             calls.listen = '127.0.0.1:0'\n\
             passwords = {{ memory_kib = 64, iterations = 1 }}",
            unstarted.address()
        );
        std::fs::write(folder.path().join("test.toml"), settings).unwrap();
        Self { folder, unstarted }
    }

    fn shell(&self, script: &str) -> Command {
        let home = self.folder.path();
        let programs = self.unstarted.binary().parent().unwrap();

        let mut command = Command::new("sh");
        command.args(["-ec", script]).current_dir(home).stdin(Stdio::null()).env_clear();
        command.env("PATH", format!("{}:/usr/bin:/bin", programs.display())).env("HOME", home);
        command.env("ALPHORN_CONFIG", home.join("test.toml")).env("ALPHORN_DATA_DIR", home.join("data"));
        command
    }

    /// If the script fails, the error contains it and its messages.
    async fn run(&self, script: &str) -> Result<(), String> {
        let output =
            tokio::process::Command::from(self.shell(script)).kill_on_drop(true).output().await.unwrap();
        if output.status.success() {
            return Ok(());
        }
        Err(format!("{script}\n{}", String::from_utf8_lossy(&output.stderr)))
    }

    async fn serve(&self) -> Process {
        let mut command = self.shell("exec alphorn serve");
        let server = Process::spawn(command.stdout(Stdio::null()).stderr(Stdio::null())).unwrap();

        let end = Instant::now() + Duration::from_secs(60);
        while !self.unstarted.client().get(None, "/ready").await.is_ok_and(|response| response.status == 200)
        {
            assert!(Instant::now() < end, "the server does not start");
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        server
    }
}

/// Runs the blocks of a page in their order, on a copy of the `prepared` server. Returns their number.
async fn follow(page: &Path, prepared: &Home) -> Result<usize, String> {
    let text = std::fs::read_to_string(page).unwrap();
    let blocks: Vec<_> = text.split("```sh\n").skip(1).filter_map(|rest| rest.split("```").next()).collect();
    if blocks.is_empty() {
        return Ok(0);
    }

    let home = Home::new();
    home.run(&format!("cp -Rp '{}/data' data", prepared.folder.path().display())).await?;
    let _server = home.serve().await;

    for block in &blocks {
        home.run(block).await.map_err(|error| format!("{}:\n{error}", page.display()))?;
    }
    Ok(blocks.len())
}

#[tokio::test]
async fn the_commands_of_the_manual_work_in_their_order() {
    // This takes longer than the commands of most pages, so it is done once.
    let prepared = Home::new();
    prepared.run("alphorn setup --server-name example.org --admin anna --generate").await.unwrap();
    prepared.run("for name in ben carla dario; do alphorn user add $name --generate; done").await.unwrap();

    let mut pages = pages_below(&Path::new(ROOT).join("docs"));
    pages.retain(|page| !FOLLOWED_ELSEWHERE.iter().any(|name| page.ends_with(name)));
    let followed = stream::iter(&pages).map(|page| follow(page, &prepared));
    let results: Vec<_> = followed.buffer_unordered(CONCURRENT_PAGES).collect().await;

    let blocks: usize = results.iter().flatten().sum();
    let failures: Vec<_> = results.into_iter().filter_map(Result::err).collect();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
    assert!(blocks > 50, "{blocks}");
}
