//! Standby sites whose log servers Alphorn manages. Their log servers connect as leaf nodes to those of the site that
//! admitted them. With `outward.rs`, it is the other way round. The link serves both directions, whichever of the two sites is active.

use std::net::IpAddr;

use alphorn_cluster::Manager;
use anyhow::Context as _;
use serde::{Deserialize, Serialize};

/// The shared value with the names of the sites that this one has admitted.
const ADMITTED: &str = "sites";
/// What commands and JetStream call the first site, which has no name in `cluster.site`.
const FIRST: &str = "first";
const NAME_CHARS_MAX: usize = 32;
/// The number of a site is that of its parent and one more digit, so two sites never assign the same one.
const ADMITTED_MAX: usize = 9;
/// The nodes of site 1 have the numbers from 101 on.
const NODES_PER_SITE: u32 = 100;

/// A site other than the first one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Site {
    pub(crate) name: String,
    pub(crate) number: u32,
    /// The name of the site that admitted this one.
    pub(crate) parent: String,
    /// The last known addresses of that site's machines.
    pub(crate) parent_addresses: Vec<IpAddr>,
    /// The address to which that site connects, if this one does not connect to it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) dialled_at: Option<IpAddr>,
}

impl Site {
    /// The number of the site's first node.
    pub(crate) fn first_node(&self) -> anyhow::Result<u32> {
        let first = self.number.checked_mul(NODES_PER_SITE).and_then(|base| base.checked_add(1));
        first.context("too many sites have replaced each other")
    }
}

/// The JetStream domain of a site, which is also its name in commands.
pub(crate) fn domain(site: &str) -> &str {
    if site.is_empty() { FIRST } else { site }
}

/// The value of `cluster.site` for a name in a command.
pub(crate) fn setting(name: &str) -> &str {
    if name == FIRST { "" } else { name }
}

/// Reads the name of a new site.
pub(crate) fn parse_name(text: &str) -> Result<String, String> {
    let name = text.trim().to_lowercase();
    let is_plain = name.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '-');
    if name.is_empty() || name.len() > NAME_CHARS_MAX || !is_plain {
        return Err(format!(
            "expected up to {NAME_CHARS_MAX} letters from a to z, digits and hyphens, such as `zurich-2`"
        ));
    }
    if name == FIRST {
        return Err(format!("`{FIRST}` is the name of the first site: choose another one"));
    }
    Ok(name)
}

/// Checks that this site can admit a standby site of this name.
pub(crate) async fn check_new(manager: &Manager, own: Option<&Site>, name: &str) -> anyhow::Result<()> {
    let log = manager.cluster().describe().await?.context("the cluster has no log yet")?;
    anyhow::ensure!(
        log.standby.is_none() && !log.is_sealed,
        "this site is not the active one: create the token on a machine of the site at which people write"
    );
    let is_related = own.is_some_and(|own| own.name == name || own.parent == name);
    let probe = manager.cluster().client().request(format!("$JS.{name}.API.INFO"), "".into());
    anyhow::ensure!(
        !is_related && probe.await.is_err(),
        "there is a site {name} already: choose another name, or add a machine to that site with `alphorn cluster token` \
         on one of its machines"
    );
    Ok(())
}

/// Returns the number of a site that joins. A site that joins again has the same one as before.
pub(crate) async fn assign_number(manager: &Manager, own: Option<&Site>, name: &str) -> anyhow::Result<u32> {
    let values = manager.cluster().shared_values();
    let (text, revision) = values.get(ADMITTED).await?.unwrap_or_else(|| ("[]".to_owned(), 0));
    let mut names: Vec<String> = serde_json::from_str(&text)?;
    let number = number(&mut names, own.map_or(0, |own| own.number), name)?;
    let stored = values.replace(ADMITTED, &serde_json::to_string(&names)?, revision).await?;
    stored.map(|_| number).context("another site joined at the same time: try again")
}

fn number(admitted: &mut Vec<String>, parent: u32, name: &str) -> anyhow::Result<u32> {
    let index = admitted.iter().position(|known| known == name).unwrap_or(admitted.len());
    anyhow::ensure!(
        index < ADMITTED_MAX,
        "this site has admitted {ADMITTED_MAX} standby sites: use the name of one that no longer exists ({})",
        admitted.join(", ")
    );
    if index == admitted.len() {
        admitted.push(name.to_owned());
    }
    Ok(parent.saturating_mul(10).saturating_add(u32::try_from(index)? + 1))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sites_of_different_parents_have_different_numbers() {
        let mut admitted = Vec::new();
        let numbers = ["a", "b", "a"].map(|name| number(&mut admitted, 0, name).unwrap());
        assert_eq!(numbers, [1, 2, 1]);
        assert_eq!(number(&mut Vec::new(), 1, "c").unwrap(), 11);
        for name in 3..=9 {
            number(&mut admitted, 0, &name.to_string()).unwrap();
        }
        assert!(number(&mut admitted, 0, "tenth").unwrap_err().to_string().contains("a, b, 3"));
    }

    #[test]
    fn names_are_safe_in_subjects() {
        assert_eq!(parse_name(" Seeburg-2 ").unwrap(), "seeburg-2");
        for wrong in ["", "First", "a.b", "a b", "a>", "zürich", &"a".repeat(33)] {
            assert!(parse_name(wrong).is_err(), "{wrong}");
        }
    }
}
