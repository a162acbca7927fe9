//! Links the people of SCIM to an OpenID provider that was configured after they were created.

use alphorn_model::{
    Refusal,
    provisioning::{DirectoryPerson, DirectorySource::Scim, PersonStatus},
};
use alphorn_worker::Worker;

use crate::{people::Update, service::Directory};

const PEOPLE_PER_READ: usize = 500;

pub(crate) async fn update_links(directory: &Directory) {
    Worker::new("links to the OpenID provider")
        .until_ok(|| async { Ok(try_update_links(directory).await?) })
        .await;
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
