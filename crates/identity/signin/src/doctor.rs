//! The checks of signing in: the providers, and who gets in without them.

use std::sync::Arc;
use std::time::Duration;

use alphorn_egress::host_of;
use alphorn_engine::ReadError;
use alphorn_host::checks::Check;
use alphorn_host::doctor::{Announcement, Finding, Grade, is_nearly_all};
use alphorn_host::node::Node;
use alphorn_host::premises::{Premises, Service, ServiceKind};
use alphorn_http::{App, PasswordDirectory};
use alphorn_model::{Refusal, alert::is_service, fact::FactorKind};
use alphorn_store::{Account, Reader};
use futures_util::future::join_all;

use crate::providers::Provider;
use crate::{SignIn, settings::PasswordMode};

const CHECK: &str = "sign-in";
const RUNBOOK: &str = "operate/runbooks/nobody-can-sign-in.md";
const PAGE: usize = 500;
const NAMES_MAX: usize = 5;

pub(crate) fn add_checks(node: &Node, app: &App, service: &Arc<SignIn>) {
    let asking = Check {
        interval: Duration::from_secs(30),
        patience: Duration::from_secs(40),
        ..Check::often("providers", RUNBOOK)
    };
    node.checks.add(asking, service, |service| async move { Ok(service.check_providers().await) });
    node.checks.add(Check::often("provider tokens", RUNBOOK).local(), service, |service| async move {
        Ok(service
            .providers
            .iter()
            .flat_map(|provider| [provider.last_failure(), provider.last_complaint()])
            .flatten()
            .collect())
    });
    node.checks.add(
        Check::rarely(CHECK, "operate/second-way-to-sign-in.md"),
        &(app.clone(), Arc::clone(service)),
        count_people,
    );
}

/// How a person can sign in.
pub(crate) struct Ways {
    /// With a passkey or password that this server checks alone.
    is_independent: bool,
    /// The indexes of their providers. The directory comes after the last one.
    services: Vec<usize>,
}

impl Ways {
    pub(crate) const fn lack_a_second(&self) -> bool {
        !self.is_independent && !self.services.is_empty()
    }

    fn work(&self, is_usable: &[bool]) -> bool {
        self.is_independent || self.services.iter().any(|index| is_usable.get(*index) == Some(&true))
    }
}

impl SignIn {
    async fn check_providers(&self) -> Vec<Finding> {
        join_all(self.providers.iter().map(Provider::check)).await
    }

    pub(crate) fn ways_of(
        &self,
        reader: &Reader<'_>,
        directory: Option<&dyn PasswordDirectory>,
        account: &Account,
    ) -> Result<Ways, ReadError> {
        let (user, has_passwords) = (&account.user, self.settings.passwords != PasswordMode::Off);
        let directory = directory.filter(|_| account.has_directory_password && has_passwords);
        let identities = reader.identities(user)?;
        let providers = identities.iter().filter_map(|identity| self.provider_index(&identity.issuer));
        let is_independent =
            (has_passwords && account.password_hash.is_some() && (directory.is_none() || account.admin))
                || directory.map_or(Ok(false), |directory| directory.has_saved_password(reader, user))?
                || reader.factors(user)?.iter().any(|factor| factor.kind == FactorKind::Passkey);
        Ok(Ways {
            is_independent,
            services: providers.chain(directory.map(|_| self.providers.len())).collect(),
        })
    }
}

/// Returns the providers and the directory, and whether each works today.
async fn services(app: &App, service: &SignIn) -> Result<(Vec<Service>, Vec<bool>), Refusal> {
    let (premises, mut all) = (app.engine().read(Premises::read).await?, Vec::new());
    for (provider, finding) in service.providers.iter().zip(service.check_providers().await) {
        let located = premises.locate(
            ServiceKind::Provider,
            &provider.settings.name,
            &host_of(&provider.settings.issuer),
        );
        all.push((located, finding.grade == Grade::Good && provider.last_failure().is_none()));
    }
    if let Some(directory) = app.directory() {
        let hosts = directory.hosts();
        alphorn_egress::learn_addresses(&hosts).await;
        let is_failing = app.engine().read(move |reader| directory.is_failing(reader)).await?;
        let nearest = hosts
            .iter()
            .map(|host| premises.locate(ServiceKind::Directory, "LDAP", host))
            .max_by_key(Service::is_inside);
        all.extend(nearest.map(|located| (located, !is_failing)));
    }
    Ok(all.into_iter().unzip())
}

async fn count_people((app, service): (App, Arc<SignIn>)) -> Result<Vec<Finding>, Refusal> {
    let (located, working) = services(&app, &service).await?;
    let inside: Vec<_> = located.iter().zip(&working).map(|(one, works)| *works && one.is_inside()).collect();
    let ([mut people, mut today, mut offline, mut lacking], mut names, mut next) =
        ([0_u32; 4], Vec::new(), Some(String::new()));
    while let Some(after) = next {
        let (service, directory) = (Arc::clone(&service), app.directory());
        let read = app.engine().read(move |reader| {
            let page = reader.accounts_after(&after, PAGE)?;
            let is_person = |one: &&Account| {
                !(one.deactivated
                    || one.locked
                    || one.guest
                    || one.appservice.is_some()
                    || is_service(&one.user, &one.user))
            };
            let ways = page
                .iter()
                .filter(is_person)
                .map(|one| Ok((one.user.clone(), service.ways_of(reader, directory.as_deref(), one)?)));
            Ok((ways.collect::<Result<Vec<_>, ReadError>>()?, page.last().map(|last| last.user.clone())))
        });
        let page;
        (page, next) = read.await?;
        for (user, ways) in page {
            people += 1;
            today += u32::from(ways.work(&working));
            offline += u32::from(ways.work(&inside));
            lacking += u32::from(ways.lack_a_second());
            names.extend((ways.lack_a_second() && names.len() < NAMES_MAX).then_some(user));
        }
    }
    let share = |count: u32, remedy: &str| {
        let finding = Finding::good_if(
            is_nearly_all(count, people),
            CHECK,
            format!("{count} of {people} people can sign in"),
            remedy,
        );
        finding.with("count", count).with("people", people).announced(Announcement::Nobody)
    };
    let remedy = match service.settings.passwords {
        _ if located.is_empty() => "invite the others",
        PasswordMode::Local if !service.providers.is_empty() => {
            "ask them to add a passkey, or set `signin.passwords = \"emergency\"` and let them choose a password"
        }
        _ => {
            "the web client asks them to add a passkey or a password; until then, they would need one-time codes"
        }
    };
    let mut findings = vec![
        share(today, "invite the others, or give them one-time codes"),
        share(offline, remedy).without_internet(located),
    ];
    if lacking > 0 {
        let found = format!(
            "{lacking} of {people} people have no passkey or password for the day their provider or directory fails, such as {}",
            names.join(", ")
        );
        let finding = Finding::warning(CHECK, found, remedy).about("second-way").with("count", lacking);
        findings.push(if is_nearly_all(people - lacking, people) {
            finding.of_nature(alphorn_host::doctor::Nature::Note)
        } else {
            finding
        });
    }
    Ok(findings)
}
