//! Clients with different tokens and snapshots share a feed.

use super::*;

/// A position and a key.
type Row = (u64, char);

impl Change for Row {
    fn position(&self) -> u64 {
        self.0
    }

    fn key(&self) -> impl Hash + Eq {
        self.1
    }
}

/// Returns the keys that change in a range, and from where the feed had to read.
fn ask(feed: &Feed<Row>, after: u64, up_to: u64) -> (String, Option<u64>) {
    let log = [(5, 'd'), (4, 'b'), (3, 'c'), (2, 'b'), (1, 'a')];
    let mut read_from = None;
    let changes = feed.changes(after, up_to, |after| {
        read_from = Some(after);
        let mut seen = HashSet::new();
        Ok(log.into_iter().filter(|(at, key)| *at > after && *at <= up_to && seen.insert(*key)).collect())
    });
    (changes.unwrap().newest_first().map(|row| row.1).collect(), read_from)
}

#[test]
fn each_change_is_read_once_and_replaces_the_earlier_one_of_its_key() {
    let feed = Feed::default();
    assert_eq!(ask(&feed, 1, 3), ("cb".to_owned(), Some(1)));
    assert_eq!(ask(&feed, 2, 3), ("c".to_owned(), None));
    assert_eq!(ask(&feed, 1, 5), ("dbc".to_owned(), Some(3)));

    // A client with an older snapshot gets the replaced change with its next response.
    assert_eq!(ask(&feed, 1, 3), ("c".to_owned(), None));
    assert_eq!(ask(&feed, 3, 5), ("db".to_owned(), None));

    assert_eq!(ask(&feed, 0, 5), ("dbca".to_owned(), Some(0)));
}
