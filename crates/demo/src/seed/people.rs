//! Accounts, groups, roles and devices.

use std::time::Duration;

use anyhow::Result;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use serde_json::{Value, json};

use super::content::{Content, Profile};
use crate::api::{ADMIN, ALERTS, Api, MATRIX, items, string};
use crate::device::{DEVICE_ID, Device};
use crate::hospital::{GUIDE, MISSING, Person, VISITOR, user_id};
use crate::secrets;
use crate::servers::Servers;

const DEVICE_NAME: &str = "Simulated device";
const SIGN_INS_AT_ONCE: usize = 4;
const FIRST_ANSWER_DELAY: Duration = Duration::from_secs(2);
const ANSWER_INTERVAL: Duration = Duration::from_millis(300);

pub(super) async fn create_guide(servers: &Servers) -> Result<Api> {
    let secret = secrets::random_sign_in();
    servers.run(&["user", "add", GUIDE, "--admin", "--password-stdin"], &secret).await?;

    let api = servers.api()?;
    let login = json!({
        "type": "m.login.password", "identifier": { "type": "m.id.user", "user": GUIDE }, "password": secret,
        "device_id": DEVICE_ID, "initial_device_display_name": DEVICE_NAME,
    });
    let session = api.post(format!("{MATRIX}/login"), &login).await?;
    Ok(api.with_token(string(&session, "access_token")?))
}

/// Imports the staff list. Returns the ids of the groups by their names.
pub(super) async fn import(guide: &Api, content: &Content) -> Result<Value> {
    let row = |profile: &Profile| {
        json!({
            "username": profile.username, "display_name": profile.display_name(), "role": profile.role,
            "department": profile.department, "groups": [profile.department], "confirmed": true,
        })
    };
    let people: Vec<Value> = content.people.iter().map(row).collect();
    let result = guide
        .post(format!("{ADMIN}/people/import"), &json!({ "people": people, "with_rooms": false }))
        .await?;
    if let Some(refused) = items(&result["people"]).iter().find(|person| person["effect"] == "refused") {
        anyhow::bail!("the import has refused {refused}");
    }

    let list = guide.get(format!("{ADMIN}/groups")).await?;
    items(&list["entries"])
        .iter()
        .map(|group| Ok((string(group, "name")?, string(group, "group_id")?)))
        .collect()
}

/// Makes the visitor the only officer, so that calls for help go to her. In this order, no role needs a confirmation.
pub(super) async fn assign_roles(guide: &Api) -> Result<()> {
    for username in [GUIDE, VISITOR] {
        let roles = json!({ "sender": "critical", "planner": true, "officer": username == VISITOR, "auditor": username == GUIDE });
        guide.put(format!("{ALERTS}/roles/{}", user_id(username)), &roles).await?;
    }

    let visitor = user_id(VISITOR);
    guide
        .put(format!("/_alphorn/v1/compliance/roles/{visitor}"), &json!({ "records_manager": true }))
        .await?;
    guide
        .put(format!("{ADMIN}/people/{visitor}/administrator"), &json!({ "administrator": true }))
        .await
        .map(drop)
}

/// Invites a person, who accepts with this sign-in secret.
pub(super) async fn sign_in(guide: &Api, username: &str, secret: &str) -> Result<Api> {
    let invitation =
        guide.post(format!("{ADMIN}/people/{}/invitation", user_id(username)), &json!({})).await?;
    let acceptance = json!({
        "code": invitation["code"], "password": secret,
        "device_id": DEVICE_ID, "initial_device_display_name": DEVICE_NAME,
    });
    let session = guide.post("/_alphorn/v1/invitation/accept".to_owned(), &acceptance).await?;
    Ok(guide.with_token(string(&session, "access_token")?))
}

pub(super) async fn sign_in_staff(guide: &Api, content: &Content) -> Result<Vec<Person>> {
    let staff = content.people.iter().filter(|profile| profile.username != VISITOR);
    let sign_ins = staff.zip(0..).map(|(profile, rank)| equip(guide, &profile.username, rank));
    stream::iter(sign_ins).buffered(SIGN_INS_AT_ONCE).try_collect().await
}

/// Gives a person a session, keys, a copy of the emergency folder and a desktop program.
async fn equip(guide: &Api, username: &str, rank: u32) -> Result<Person> {
    let api = match username {
        GUIDE => guide.clone(),
        _ => sign_in(guide, username, &secrets::random_sign_in()).await?,
    };
    let device = Device::create(api.clone(), user_id(username)).await?;

    let folder = api.get(format!("{ALERTS}/folder")).await?;
    api.put(format!("{ALERTS}/folder/copy"), &json!({ "version": folder["version"] })).await?;

    let desktop = if username == MISSING { None } else { Some(pair_desktop(&api).await?) };
    let reaction_time = FIRST_ANSWER_DELAY + ANSWER_INTERVAL * rank;
    Ok(Person { username: username.to_owned(), api, device, desktop, reaction_time })
}

async fn pair_desktop(api: &Api) -> Result<Api> {
    let secret = secrets::token();
    api.put(format!("{ALERTS}/desktops/{}", secrets::sha256(&secret)), &json!({ "name": DEVICE_NAME }))
        .await?;
    Ok(api.with_token(&secret))
}
