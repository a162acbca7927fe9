//! Finds the accounts that a name can mean.

use std::cell::RefCell;
use std::collections::{BTreeSet, HashMap};

use alphorn_model::text::{is_in_word, spellings};
use schemars::JsonSchema;
use serde::Serialize;

use crate::hours::Timing;

const TITLES: [&str; 17] = [
    "dr", "dre", "med", "prof", "pd", "dipl", "dott", "ssa", "frau", "herr", "mr", "mrs", "ms", "mme", "sig",
    "rn", "md",
];
const CANDIDATES_MAX: usize = 10;
const WORDS_MAX: usize = 30;

/// Follows the name of one of several rows or columns with that name.
pub(crate) const ROW_MARK: &str = " (#";

/// Somebody with an account.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
pub struct Colleague {
    /// The user id.
    pub user_id: String,
    /// The display name.
    pub name: String,
    /// The department, which tells namesakes apart.
    pub department: String,
    /// The e-mail address.
    #[serde(skip)]
    pub email: String,
}

/// The accounts for a name.
#[derive(Clone, Default)]
pub(crate) struct Match {
    candidates: Vec<usize>,
    /// Whether it is the whole name, the username or the address of one of them.
    is_whole: bool,
}

/// Everybody with an account.
pub struct People {
    all: Vec<Colleague>,
    /// By user id, username and address.
    ids: HashMap<String, BTreeSet<usize>>,
    /// By each word of a name, with all its words.
    words: HashMap<String, Vec<(usize, Vec<String>)>>,
    matches: RefCell<HashMap<String, Match>>,
}

/// Returns the words of each spelling, the longest first.
fn words_of(name: &str) -> impl Iterator<Item = Vec<String>> + use<> {
    spellings(name.split('(').next().unwrap_or(name)).into_iter().map(|name| {
        let words = name
            .split(|letter| !is_in_word(letter))
            .filter(|word| !word.is_empty() && !TITLES.contains(word));
        let mut words: Vec<_> = words.map(str::to_owned).collect();
        words.sort_by(|one, other| other.len().cmp(&one.len()).then(one.cmp(other)));
        words
    })
}

/// Returns true if each word begins another word of a whole name.
fn abbreviates(words: &[String], whole: &[String]) -> bool {
    let mut left: Vec<_> = whole.iter().collect();
    words.iter().all(|word| {
        left.iter().rposition(|other| other.starts_with(word)).map(|at| left.remove(at)).is_some()
    })
}

impl People {
    /// Indexes people.
    #[must_use]
    pub fn new(all: Vec<Colleague>) -> Self {
        let (mut ids, mut words) = (HashMap::<_, BTreeSet<_>>::new(), HashMap::<_, Vec<_>>::new());
        for (at, Colleague { user_id, name, email, .. }) in all.iter().enumerate() {
            for id in [user_id.split(['@', ':']).nth(1).unwrap_or_default(), user_id, email]
                .into_iter()
                .filter(|id| !id.is_empty())
            {
                ids.entry(id.to_lowercase()).or_default().insert(at);
            }
            for whole in words_of(name) {
                for word in whole.iter().take(8) {
                    words.entry(word.clone()).or_default().push((at, whole.clone()));
                }
            }
        }
        Self { all, ids, words, matches: RefCell::default() }
    }

    fn look_up(&self, name: &str) -> Match {
        let (mut whole, mut partial) =
            (self.ids.get(&name.to_lowercase()).cloned().unwrap_or_default(), BTreeSet::new());
        for words in words_of(name) {
            for (at, other) in words
                .first()
                .filter(|word| word.len() > 1)
                .and_then(|word| self.words.get(word))
                .into_iter()
                .flatten()
            {
                if *other == words {
                    whole.insert(*at);
                } else if abbreviates(&words, other) {
                    partial.insert(*at);
                }
            }
        }
        Match {
            is_whole: !whole.is_empty(),
            candidates: whole
                .iter()
                .chain(partial.difference(&whole))
                .copied()
                .take(CANDIDATES_MAX)
                .collect(),
        }
    }

    fn find(&self, name: &str) -> Match {
        self.matches.borrow_mut().entry(name.to_owned()).or_insert_with(|| self.look_up(name)).clone()
    }

    pub(crate) fn is_whole_name(&self, text: &str) -> bool {
        self.find(text).is_whole
    }

    pub(crate) fn candidates(&self, name: &str) -> Vec<Colleague> {
        self.find(name).candidates.iter().map(|at| self.all[*at].clone()).collect()
    }

    /// Returns the people whose whole names stand among other words.
    pub(crate) fn mentioned(&self, text: &str) -> Vec<Colleague> {
        let words = text.split(|letter| !is_in_word(letter)).filter(|word| !word.is_empty());
        let words: Vec<_> = words.take(WORDS_MAX).collect();
        let matches =
            (1..=4).flat_map(|length| words.windows(length)).map(|name| self.look_up(&name.join(" ")));
        let found: BTreeSet<_> =
            matches.filter(|found| found.is_whole).flat_map(|found| found.candidates).collect();
        found.iter().take(CANDIDATES_MAX).map(|at| self.all[*at].clone()).collect()
    }

    /// Returns true if a cell can name somebody.
    pub(crate) fn is_in(&self, cell: &str) -> bool {
        cell.contains(char::is_alphabetic)
            && self.split(cell).iter().any(|name| self.score(&Timing::parse(name).words) > 0)
    }

    pub(crate) fn by_id(&self, user: &str) -> Option<&Colleague> {
        self.ids
            .get(&user.to_lowercase())?
            .iter()
            .map(|at| &self.all[*at])
            .find(|person| person.user_id == user)
    }

    /// How much a text looks like a name, from 0 to 2.
    pub(crate) fn score(&self, text: &str) -> usize {
        let found = self.find(text);
        usize::from(found.is_whole) + usize::from(!found.candidates.is_empty())
    }

    /// Separates the people in a cell. A comma can also stand between a surname and a first name.
    pub(crate) fn split<'a>(&self, cell: &'a str) -> Vec<&'a str> {
        let mut names = Vec::new();
        for part in cell
            .split(['/', '+', '&', ';', '\n'])
            .flat_map(|part| part.split(" und "))
            .flat_map(|part| part.split(" and "))
            .flat_map(|part| part.split(" et "))
        {
            let listed = || part.split(',').map(str::trim);
            let is_list = part.contains(',')
                && self.score(part) == 0
                && (listed().any(|name| self.is_whole_name(name))
                    || listed().all(|name| self.score(name) > 0));
            names.extend(
                part.split(|letter| is_list && letter == ',')
                    .map(|name| name.trim().trim_matches(['[', ']', '\'']))
                    .filter(|name| name.contains(char::is_alphanumeric)),
            );
        }
        names
    }
}
