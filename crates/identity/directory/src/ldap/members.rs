//! Reads groups and their members, including those of nested groups.

use std::{
    collections::{BTreeSet, HashMap, HashSet},
    sync::Arc,
};

use ldap3::Scope;

use crate::{
    groups::GROUPS_MAX,
    ldap_client::{Connection, Entry, LdapError, dn_key},
    report::{Problem, ProblemKind},
    text::clean_line,
};

/// Most members that are examined for all groups together.
const MEMBERSHIPS_MAX: usize = 2_000_000;

/// A group in the directory.
pub(super) struct LdapGroup {
    pub(super) subject: String,
    pub(super) name: String,
    /// The subjects of people.
    pub(super) members: BTreeSet<String>,
}

/// Finds the people in groups.
struct Resolver<'a> {
    connection: &'a mut Connection,
    /// The subjects of people, by the value with which groups name them.
    people: &'a HashMap<String, String>,
    /// The DNs of all groups, also of those that the filter does not select, by their keys.
    group_dns: HashMap<String, String>,
    /// The direct members of the groups that were read.
    direct_members: HashMap<String, Arc<[String]>>,
    examined: usize,
}

pub(super) async fn read_groups(
    connection: &mut Connection,
    people: &HashMap<String, String>,
    problems: &mut Vec<Problem>,
) -> Result<Vec<LdapGroup>, LdapError> {
    let settings = Arc::clone(&connection.settings);
    let Some(filter) = &settings.group_filter else { return Ok(Vec::new()) };
    let base = (settings.group_base_dn.as_str(), Scope::Subtree);
    let attributes = vec![settings.id_attribute.clone(), "cn".to_owned(), settings.member_attribute.clone()];
    let entries = connection.search(base, filter, attributes).await?;
    if entries.len() > GROUPS_MAX {
        return Err(LdapError::new("search", format!("there are more than {GROUPS_MAX} groups")));
    }
    // The attribute `1.1` asks for DNs only.
    let all = connection
        .search(base, &format!("({}=*)", settings.member_attribute), vec!["1.1".to_owned()])
        .await?;
    let group_dns = all.into_iter().map(|entry| (dn_key(&entry.dn), entry.dn)).collect();
    let mut resolver =
        Resolver { connection, people, group_dns, direct_members: HashMap::new(), examined: 0 };
    for entry in &entries {
        resolver.add(entry).await?;
    }
    let mut groups = Vec::new();
    for entry in entries {
        let Some(subject) = entry.id(&settings.id_attribute) else {
            problems.push(Problem::new(ProblemKind::MissingId, &entry.dn));
            continue;
        };
        let name = clean_line(&entry.text("cn").unwrap_or_default());
        groups.push(LdapGroup { subject, name, members: resolver.people_in(dn_key(&entry.dn)).await? });
    }
    groups.sort_by(|one, other| (&one.name, &one.subject).cmp(&(&other.name, &other.subject)));
    Ok(groups)
}

impl Resolver<'_> {
    async fn read(&mut self, dn: &str, attribute: String) -> Result<Entry, LdapError> {
        let entry =
            self.connection.search((dn, Scope::Base), "(objectClass=*)", vec![attribute]).await?.pop();
        entry.ok_or_else(|| LdapError::new("search", "a group was removed while it was read"))
    }

    /// Stores the direct members of a group, and fetches those that its entry lacks.
    async fn add(&mut self, group: &Entry) -> Result<(), LdapError> {
        let attribute = self.connection.settings.member_attribute.clone();
        let (mut members, mut next) = group.values(&attribute);
        while let Some(first) = next {
            let (part, after) =
                self.read(&group.dn, format!("{attribute};range={first}-*")).await?.values(&attribute);
            if after.is_some_and(|after| after <= first) {
                return Err(LdapError::new("search", "the server repeats the members of a group"));
            }
            members.extend(part);
            next = after;
        }
        self.direct_members.insert(dn_key(&group.dn), members.iter().map(|member| dn_key(member)).collect());
        Ok(())
    }

    /// Returns the people in a group and its nested groups. Groups can contain each other.
    async fn people_in(&mut self, group: String) -> Result<BTreeSet<String>, LdapError> {
        let (mut people, mut visited, mut pending) =
            (BTreeSet::new(), HashSet::from([group.clone()]), vec![group]);
        while let Some(group) = pending.pop() {
            if !self.direct_members.contains_key(&group)
                && let Some(dn) = self.group_dns.get(&group).cloned()
            {
                let attribute = self.connection.settings.member_attribute.clone();
                let entry = self.read(&dn, attribute).await?;
                self.add(&entry).await?;
            }
            let members = self.direct_members.get(&group).cloned().unwrap_or_default();
            self.examined += members.len();
            if self.examined > MEMBERSHIPS_MAX {
                return Err(LdapError::new(
                    "search",
                    "the groups have too many members; select fewer groups",
                ));
            }
            for member in members.iter() {
                if let Some(subject) = self.people.get(member) {
                    people.insert(subject.clone());
                } else if self.group_dns.contains_key(member) && visited.insert(member.clone()) {
                    pending.push(member.clone());
                }
            }
            tokio::task::yield_now().await;
        }
        Ok(people)
    }
}
