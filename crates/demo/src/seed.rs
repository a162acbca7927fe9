//! Sets up the hospital as an administrator would. Only the first account and the backups need the command line.

mod alerts;
mod content;
mod handover;
mod people;
mod rooms;

use anyhow::Result;
use http::Method;
use serde_json::json;

use crate::api::{ADMIN, MATRIX};
use crate::hospital::{APPROVER, CHARGE_NURSE, GUIDE, Hospital, VISITOR, user_id};
use crate::secrets;
use crate::servers::Servers;
use crate::tour::TOUR;

pub(crate) async fn create(servers: &Servers) -> Result<Hospital> {
    let content = content::load()?;
    let password = secrets::password();
    let derivation = tokio::task::spawn_blocking({
        let password = password.clone();
        move || secrets::derive_sign_in(&password)
    });

    let guide = people::create_guide(servers).await?;
    guide.send(Method::PATCH, format!("{ADMIN}/settings"), &content.settings).await?;
    let groups = people::import(&guide, &content).await?;
    people::assign_roles(&guide).await?;

    alerts::create(&guide, &content, &groups).await?;
    let staff = people::sign_in_staff(&guide, &content).await?;
    handover::create(&guide, &staff).await?;

    // The visitor's account signs in once, so that she finds chats instead of invitations.
    let visitor = people::sign_in(&guide, VISITOR, &derivation.await??).await?;
    let rooms = rooms::Rooms { guide: &guide, visitor: &visitor, staff: &staff };
    let tour_room = rooms.create_direct(GUIDE).await?;
    let nurse_room = rooms.create_direct(CHARGE_NURSE).await?;
    let approver_room = rooms.create_direct(APPROVER).await?;

    let account_data = format!("{MATRIX}/user/{}/account_data", user_id(VISITOR));
    let direct = json!({
        user_id(GUIDE): [tour_room], user_id(CHARGE_NURSE): [nurse_room], user_id(APPROVER): [approver_room],
    });
    visitor.put(format!("{account_data}/m.direct"), &direct).await?;
    visitor.put(format!("{account_data}/{TOUR}"), &json!({ "room": tour_room })).await?;

    for room in &content.rooms {
        rooms.create_for_groups(room, &groups).await?;
    }
    let unread_room = rooms.create_for_groups(&content.unread_room, &groups).await?;
    visitor.post(format!("{MATRIX}/logout"), &json!({})).await?;

    // Without a folder, the backups would go to /mnt/alphorn-backup, where those of a real server may be.
    servers.run(&["backup", "start", "backups"], "").await?;
    Ok(Hospital { staff, guide, password, tour_room, unread_room, nurse_room, approver_room })
}
