//! The refusals that follow from the class of a room.

use alphorn_model::{Refusal, compliance::Class};

/// A refusal that names the class for clients.
pub(crate) fn refusal(class: &Class, rule: &str) -> Refusal {
    Refusal::forbidden(format!("the class '{}' {rule}", class.name))
        .with("io.alphorn.class", class.name.as_str())
}

/// The refusal for somebody whom a class does not admit.
pub(crate) fn outsider_refusal(class: &Class) -> Refusal {
    refusal(class, "admits only people with an account on this server")
}
