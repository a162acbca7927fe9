//! What each template would do if it were sent now: its audiences and steps, against what rings for each recipient.

use std::collections::{BTreeSet, HashMap, hash_map::Entry};

use alphorn_engine::ReadError;
use alphorn_host::doctor::is_nearly_all;
use alphorn_model::{
    TimestampMs,
    alert::{Channel, Plan, Severity, Target},
};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    audience::{has_sites, resolve_with_places},
    reach::Reach,
};

/// Whom a template would reach at this site.
#[derive(Default, Serialize, Deserialize, JsonSchema)]
pub(crate) struct TemplateRun {
    pub(crate) id: String,
    title: String,
    /// The people and places of all its steps.
    people: u32,
    /// Those for whom one of its channels rings.
    ringing: u32,
    /// Those for whom one does without the Internet.
    ringing_without_internet: u32,
    /// Those for whom only a channel rings that it does not use, today or without the Internet. Information and silent alerts
    /// need not ring, and have none.
    pub(crate) left_out: u32,
    /// Whether it has nobody, or rings for fewer than 90%. That is said only if enough of all people have something that rings.
    pub(crate) reaches_few: bool,
    /// The channels that would ring for them.
    unused_channels: BTreeSet<Channel>,
}

impl TemplateRun {
    pub(crate) const fn has_gap(&self) -> bool {
        self.left_out > 0 || self.reaches_few
    }
}

/// The channels that ring for a recipient.
pub(super) struct Ringing {
    pub(super) today: Vec<Channel>,
    pub(super) offline: Vec<Channel>,
}

/// Looks up each recipient and each audience once, however many templates have them.
pub(super) struct DryRun<'a> {
    reader: &'a Reader<'a>,
    today: &'a Reach,
    offline: Reach,
    now: TimestampMs,
    recipients: Vec<Ringing>,
    indexes: HashMap<String, usize>,
    audiences: Vec<(Vec<Target>, Vec<usize>)>,
}

impl<'a> DryRun<'a> {
    pub(super) fn new(reader: &'a Reader<'a>, today: &'a Reach, offline: Reach, now: TimestampMs) -> Self {
        Self {
            reader,
            today,
            offline,
            now,
            recipients: Vec::new(),
            indexes: HashMap::new(),
            audiences: Vec::new(),
        }
    }

    pub(super) fn ringing(&mut self, user: &str) -> Result<&Ringing, ReadError> {
        let index = self.index_of(user.to_owned())?;
        Ok(&self.recipients[index])
    }

    fn index_of(&mut self, user: String) -> Result<usize, ReadError> {
        let new = match self.indexes.entry(user) {
            Entry::Occupied(known) => return Ok(*known.get()),
            Entry::Vacant(new) => new,
        };

        let offline = self.offline.ringing(self.reader, new.key())?;
        let today = if offline == [Channel::Chat] {
            offline.clone()
        } else {
            self.today.ringing(self.reader, new.key())?
        };
        self.recipients.push(Ringing { today, offline });
        Ok(*new.insert(self.recipients.len() - 1))
    }

    fn members(&mut self, audience: &[Target]) -> Result<Vec<usize>, ReadError> {
        if let Some((_, known)) = self.audiences.iter().find(|(other, _)| other == audience) {
            return Ok(known.clone());
        }
        let members = resolve_with_places(self.reader, audience, self.now)?.into_iter();
        let members = members.map(|user| self.index_of(user)).collect::<Result<Vec<_>, _>>()?;
        self.audiences.push((audience.to_vec(), members.clone()));
        Ok(members)
    }

    pub(super) fn run(&mut self, id: String, plan: &Plan) -> Result<TemplateRun, ReadError> {
        let mut run = TemplateRun { id, title: plan.title.clone(), ..TemplateRun::default() };
        let is_serious = plan.severity != Severity::Information;
        let has_to_ring = is_serious && !plan.silent;
        let mut is_counted = Vec::new();

        for (number, step) in plan.steps.iter().enumerate() {
            // Somebody whom a later step adds misses the channels of the earlier ones.
            let rings = |channels: &[Channel]| {
                channels.iter().any(|channel| plan.steps[number..].iter().any(|step| step.uses(*channel)))
            };
            let members = self.members(&step.audience)?;
            is_counted.resize(self.recipients.len(), false);

            for index in members.into_iter().filter(|index| !std::mem::replace(&mut is_counted[*index], true))
            {
                let Ringing { today, offline } = &self.recipients[index];
                run.people += 1;
                run.ringing += u32::from(rings(today));
                run.ringing_without_internet += u32::from(rings(offline));

                let unused = [offline, today]
                    .into_iter()
                    .find(|channels| has_to_ring && !channels.is_empty() && !rings(channels));
                run.left_out += u32::from(unused.is_some());
                run.unused_channels.extend(unused.into_iter().flatten());
            }
        }

        let is_empty = run.people == 0 && !plan.steps.iter().any(|step| has_sites(&step.audience));
        run.reaches_few =
            is_empty || (is_serious && run.people > 0 && !is_nearly_all(run.ringing, run.people));
        Ok(run)
    }
}
