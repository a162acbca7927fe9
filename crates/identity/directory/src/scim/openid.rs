//! Links the people of SCIM to an OpenID provider that was configured after they were created.

use alphorn_model::{
    Refusal,
    provisioning::{DirectoryPerson, DirectorySource::Scim, PersonStatus},
};

use crate::{
    people::Update,
    service::{Directory, RETRY_INTERVAL},
};

const PEOPLE_PER_READ: usize = 500;

pub(crate) async fn update_links(directory: &Directory) {
    while let Err(error) = try_update_links(directory).await {
        tracing::warn!(%error, "could not link people to the OpenID provider, retrying");
        tokio::time::sleep(RETRY_INTERVAL).await;
    }
}

async fn try_update_links(directory: &Directory) -> Result<(), Refusal> {
    let mut after = String::new();
    loop {
        let read = directory
            .engine()
            .read(move |reader| Ok(reader.linked_people_after(Scim, &after, PEOPLE_PER_READ)?));
        let people = read.await?;
        let Some(last) = people.last() else { return Ok(()) };
        after = last.entry.subject.clone();
        for person in people {
            let issuer = directory.issuer_for(person.entry.external_id.as_deref());
            if issuer != person.entry.issuer && person.entry.status != PersonStatus::Gone {
                let entry = DirectoryPerson { issuer, ..person.entry.clone() };
                Box::pin(directory.save_person(Update { entry, previous: Some(person.entry) })).await?;
            }
        }
    }
}
