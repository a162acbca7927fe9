//! Finds the accounts that a name can mean.

use std::cell::RefCell;
use std::collections::{BTreeSet, HashMap};

use alphorn_model::text::{is_in_word, spellings};
use schemars::JsonSchema;
use serde::Serialize;

const TITLES: [&str; 17] = [
    "dr", "dre", "med", "prof", "pd", "dipl", "dott", "ssa", "frau", "herr", "mr", "mrs", "ms", "mme", "sig",
    "rn", "md",
];
const CANDIDATES_MAX: usize = 10;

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
        {
            let is_list = part.contains(',')
                && self.score(part) == 0
                && part.split(',').any(|name| self.is_whole_name(name.trim()));
            names.extend(
                part.split(|letter| is_list && letter == ',')
                    .map(str::trim)
                    .filter(|name| name.contains(char::is_alphanumeric)),
            );
        }
        names
    }
}
