//! Mistakes of people who set the archive up do no harm.

use std::fs::{File, read_to_string, write};
use std::process::Command;

use alphorn_tests::archive::{Archive, command};
use alphorn_tests::{Server, binary};

/// Runs `alphorn archive` in the folder of the ceremony, and returns all that it has printed before it failed.
fn failure(archive: &Archive, arguments: &str, input: &str) -> String {
    write(archive.file("input"), input).unwrap();
    let mut command = Command::new(binary::alphorn().unwrap());
    command.current_dir(archive.file("")).arg("archive").args(arguments.split(' '));
    let output = command.stdin(File::open(archive.file("input")).unwrap()).output().unwrap();
    assert!(!output.status.success(), "{output:?}");
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

#[test]
fn a_secret_that_is_typed_instead_of_a_file_name_is_not_repeated() {
    let archive = Archive::ceremony();
    let share = read_to_string(archive.file("share-1.txt")).unwrap();
    write(archive.file("share.age"), "encrypted").unwrap();
    let arguments = "replace-key --manifest=archive.json --out=new --officer=A --officer=B --officer=C";
    let output = failure(&archive, arguments, &format!("yes\n{share}\nshare.age\nAGE-SECRET-KEY-1PLANTED\n"));
    for secret in share.lines().filter(|line| line.len() > 8).chain(["PLANTED"]) {
        assert!(!output.contains(secret.trim()), "{output}");
    }
    assert!(output.contains("type it into a file") && output.contains("no such identity file"), "{output}");
}

#[test]
fn the_archiver_refuses_the_reviewers_of_the_documentation() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/records/set-up-supervision.md");
    let page = read_to_string(path).unwrap();
    let example = page.split("```").find_map(|block| block.strip_prefix("toml")).unwrap();
    let archive = Archive::ceremony();
    write(archive.file("rules.toml"), example).unwrap();
    // The missing authority ends an archiver that accepts the rules.
    let arguments = "run --server=http://127.0.0.1:9 --manifest=archive.json --key=archiver.key --state-dir=state \
                     --supervision=rules.toml --ca-file=missing";
    let output = failure(&archive, arguments, "");
    assert!(output.contains("expected the key that @rita:example.org sees"), "{output}");
}

#[tokio::test]
async fn appointing_a_reviewer_removes_other_roles_only_on_request() {
    let server = Server::start().await;
    server.register("rita").await;
    let before = command(&server, &["role", "set", "rita", "--records-manager", "--auditor"]).await;
    let refusal = server.run_async(&["role", "set", "rita", "--reviewer"]).await;
    let error = String::from_utf8_lossy(&refusal.stderr);
    assert!(
        !refusal.status.success() && error.contains("add --records-manager --auditor to keep"),
        "{refusal:?}"
    );
    assert_eq!(command(&server, &["role", "list"]).await, before);
    let after = command(&server, &["role", "set", "rita", "--reviewer", "--remove-others"]).await;
    let roles = &after["holders"][0]["roles"];
    assert!(roles["reviewer"] == true && roles["auditor"] == false, "{after}");
}
