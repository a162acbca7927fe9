//! Tests of the pure functions.

use alphorn_model::alert::{Roles, Severity};

use crate::{LinkKey, parse_choice, roles::immediate_part};

#[test]
fn only_a_plain_answer_counts_in_a_chat() {
    let answers = ["Déjà là".to_owned(), "Cannot come".to_owned()];
    for text in [
        "1",
        " 1. ",
        "1️⃣",
        "deja la!",
        "1 Déjà là",
        "1 = déjà là, salle 3",
        "1\nSent from my phone",
        "> <@a:b> 2 Cannot come\n> 2\n\n1",
    ] {
        assert_eq!(parse_choice(text, &answers), Some(1), "{text}");
    }
    for text in [
        "",
        "0",
        "3",
        "12",
        "2 minutes",
        "1 Cannot come",
        "come",
        "1?",
        "1\n2",
        "pas déjà là",
        "1\ncannot come",
        "👍",
        "> 1",
    ] {
        assert_eq!(parse_choice(text, &answers), None, "{text}");
    }
}

#[test]
fn changed_and_shortened_links_are_refused() {
    let key = LinkKey::new(&[1; 64]);
    let token = key.token("0123456789ab", "@anna:example.org");
    assert_eq!(key.verify(&token).unwrap().0, "0123456789ab");
    assert_eq!(LinkKey::new(&[2; 64]).verify(&token), None);
    for index in 0..token.len() {
        let mut changed = token.clone();
        changed.replace_range(index..=index, if token[index..].starts_with('a') { "b" } else { "a" });
        assert_eq!((key.verify(&changed), key.verify(&token[..index])), (None, None));
    }
}

#[test]
fn one_administrator_never_extends_critical_or_own_permissions_and_always_revokes() {
    let severities = [Severity::Information, Severity::Urgent, Severity::Critical];
    let mut all = vec![Roles::default()];
    for templates in ["", "a", "b", "ab"] {
        let templates: Vec<String> = templates.chars().map(String::from).collect();
        all.extend(severities.map(|to| Roles {
            sender: Some(to),
            templates: templates.clone(),
            ..Roles::default()
        }));
    }
    let alerts = severities.map(|severity| ["a", "b", "free"].map(|id| (severity, id.to_owned()))).concat();
    for (old, new) in all.iter().flat_map(|old| all.iter().map(move |new| (old, new))) {
        for (is_own, (severity, id)) in alerts.iter().flat_map(|alert| [(false, alert), (true, alert)]) {
            let permits = |roles: &Roles| {
                roles.sender >= Some(*severity)
                    && (roles.templates.is_empty() || roles.templates.contains(id))
            };
            let is_permitted = permits(&immediate_part(old, new, is_own));
            if is_own || *severity == Severity::Critical || !permits(new) {
                assert_eq!(is_permitted, permits(old) && permits(new), "{old:?} {new:?} {severity:?} {id}");
            }
        }
    }
}
