//! The register of processing activities (GDPR Art. 30), as far as the program knows it.

use alphorn_model::data_map::{Category, DECLARATIONS, Declaration, Description};
use schemars::JsonSchema;
use serde::Serialize;

const INTRODUCTION: &str = "# Register of processing activities

`alphorn person register` generates this page from the data map in the program. It is the part of the register of GDPR Art. 30 that
the program can know. Your organisation adds the controller and its data protection officer, the legal basis of each purpose, the
processors and countries behind the services that it has connected, and its security measures.

**Data subjects** are the people with an account, people at other sites who share rooms with them, and anybody mentioned in a
message or file. Backups contain all categories until they expire. Last IP addresses, typing and presence are only in memory.

**Recipients** of every category also include privacy officers, through person files, and the operators of the server. Records managers
can export the messages and files that a legal hold covers.

Each table lists the kinds of facts in the log, the fields that a person file shows of them, and the fields that an erasure removes.
";

/// The categories of personal data that the server processes.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Register {
    categories: Vec<RegisteredCategory>,
    /// The kinds of facts without personal data.
    impersonal: Vec<&'static str>,
}

/// A category of personal data.
#[derive(Debug, Serialize, JsonSchema)]
struct RegisteredCategory {
    /// The category.
    id: Category,
    #[serde(flatten)]
    description: Description,
    /// The kinds of facts that hold it.
    facts: Vec<RegisteredFact>,
}

/// A kind of fact with personal data.
#[derive(Debug, Serialize, JsonSchema)]
struct RegisteredFact {
    /// Its name.
    kind: &'static str,
    /// Whether person files contain it.
    is_in_person_files: bool,
    /// The fields that a person file shows.
    shown: Vec<&'static str>,
    /// The fields that an erasure removes.
    erased: Vec<&'static str>,
}

impl RegisteredFact {
    fn of(declaration: &Declaration) -> Self {
        Self {
            kind: declaration.kind,
            is_in_person_files: !declaration.people.is_empty(),
            shown: declaration.shown.split_whitespace().collect(),
            erased: declaration.erased.split_whitespace().collect(),
        }
    }

    fn table_row(&self) -> String {
        let shown = match (self.is_in_person_files, self.shown.is_empty()) {
            (false, _) => "not in person files".to_owned(),
            (true, true) => "only the time".to_owned(),
            (true, false) => code_list(&self.shown),
        };
        format!("| `{}` | {shown} | {} |\n", self.kind, code_list(&self.erased))
    }
}

fn code_list(names: &[&str]) -> String {
    names.iter().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ")
}

impl Register {
    /// Returns the register of this program.
    #[must_use]
    pub fn of_program() -> Self {
        let declared = |category| DECLARATIONS.iter().filter(move |one| one.category == category);
        let category = |id: Category| RegisteredCategory {
            id,
            description: id.description(),
            facts: declared(Some(id)).map(RegisteredFact::of).collect(),
        };
        Self {
            categories: Category::ALL.map(category).into(),
            impersonal: declared(None).map(|one| one.kind).collect(),
        }
    }

    /// Returns the register as a page in Markdown.
    #[must_use]
    pub fn to_markdown(&self) -> String {
        let mut page = INTRODUCTION.to_owned();
        for RegisteredCategory { description, facts, .. } in &self.categories {
            let Description { name, data, purpose, retention, recipients, erasure, .. } = description;
            page += &format!(
                "\n## {name}\n\n- **Data:** {data}\n- **Purpose:** {purpose}\n- **Retention:** {retention}\n\
                 - **Recipients:** {recipients}\n- **Erasure:** {erasure}\n"
            );
            if !facts.is_empty() {
                page += "\n| fact | shown | erased |\n|---|---|---|\n";
                page.extend(facts.iter().map(RegisteredFact::table_row));
            }
        }
        page + &format!("\n## Facts without personal data\n\n{}.\n", code_list(&self.impersonal))
    }
}
