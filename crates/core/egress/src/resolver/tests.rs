//! Lookups with a name server that answers, fails or hangs.

use std::sync::mpsc;

use super::*;

const OLD: [IpAddr; 1] = [IpAddr::V4(std::net::Ipv4Addr::new(10, 0, 0, 1))];
const NEW: [IpAddr; 1] = [IpAddr::V4(std::net::Ipv4Addr::new(10, 0, 0, 2))];

/// Each lookup hangs until the test sends its answer.
fn name_server() -> (Arc<Names>, mpsc::Sender<io::Result<Vec<IpAddr>>>) {
    let (answer, answers) = mpsc::channel();
    let answers = Mutex::new(answers);
    (Names::new(Box::new(move |_| answers.lock().recv().map_err(io::Error::other)?)), answer)
}

#[tokio::test]
async fn all_who_wait_share_one_lookup() {
    let ((names, answer), Resolver(threads)) = (name_server(), Resolver::default());
    let (first, second, ()) = tokio::join!(biased; names.look_up("modem", &threads), names.look_up("MODEM", &threads), async {
        assert_eq!(threads.available_permits(), THREADS_MAX - 1);
        answer.send(Ok(OLD.into())).unwrap();
    });
    assert_eq!([first.unwrap(), second.unwrap()], [OLD, OLD]);
}

#[tokio::test]
async fn the_last_good_answer_outlasts_silence_failures_and_a_restart_but_no_other_answer() {
    let (folder, Resolver(threads)) = (tempfile::tempdir().unwrap(), Resolver::default());
    let ((before, _), (names, answer)) = (name_server(), name_server());
    before.load(folder.path().join("hosts"));
    before.finish(&before.entry("modem"), Ok(OLD.into()));
    names.load(folder.path().join("hosts"));
    assert_eq!(names.look_up("modem", &threads).await.unwrap(), OLD);

    let entry = names.entry("modem");
    for (given, expected) in
        [(Err(io::Error::other("SERVFAIL")), Some(OLD)), (Ok(NEW.into()), Some(NEW)), (Ok(Vec::new()), None)]
    {
        names.start("modem", &entry, Duration::ZERO, None);
        answer.send(given).unwrap();
        drop(entry.subscribe().wait_for(|entry| entry.running_since.is_none()).await);
        assert_eq!(names.look_up("modem", &threads).await.ok(), expected.map(Vec::from));
    }
}
