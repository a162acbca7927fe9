//! Reads accounts from the store, for an export.

use alphorn_domain::Signer;
use alphorn_engine::BcryptHash;
use alphorn_model::{OwnedUserId, work_profile};
use alphorn_store::{Reader, StoreError};
use serde_json::{Value, json};

use crate::queries::Queries as _;
use crate::{
    Result,
    account::{Account, Contents, DeviceMessage, Item, Receipt, Token},
    source::PAGE,
};

/// Parses an identifier from the store.
pub(super) fn id<T: for<'a> TryFrom<&'a str>>(text: &str) -> Result<T> {
    text.try_into().map_err(|_| StoreError::Inconsistent(format!("invalid identifier {text:?}")).into())
}

pub(super) fn read(
    reader: &Reader<'_>,
    signer: &Signer,
    account: &alphorn_store::Account,
) -> Result<Account> {
    let user = account.user.as_str();
    let mut identities = reader.identities(user)?;
    identities.sort_by(|one, other| (&one.issuer, &one.subject).cmp(&(&other.issuer, &other.subject)));
    let identity = |found: alphorn_store::index::identities::Identity| Item::Identity {
        issuer: found.issuer,
        subject: found.subject,
    };
    let mut items: Vec<Item> = identities.into_iter().map(identity).collect();
    if account.deactivated {
        items.push(Item::Deactivated { erased: account.erased });
    } else {
        if let Some(stored) = &account.password_hash {
            items.push(match BcryptHash::parse(stored, signer.secrets()) {
                Some(BcryptHash { hash, pepper }) => Item::Password { hash: hash.to_owned(), pepper },
                None => Item::Password { hash: stored.clone(), pepper: String::new() },
            });
        }
        let flags = [
            (account.admin, Item::Admin {}),
            (account.locked, Item::Locked {}),
            (account.suspended, Item::Suspended {}),
        ];
        items.extend(flags.into_iter().filter_map(|(is_set, item)| is_set.then_some(item)));
        items.extend(reader.profile(user)?.into_iter().map(|(key, value)| Item::Profile { key, value }));
        for (medium, address, validated_at, _) in reader.threepids(user)? {
            items.push(Item::Address { medium, address, validated_at });
        }
        add_devices(reader, user, &mut items)?;
        add_keys(reader, user, &mut items)?;
        add_settings(reader, user, &mut items)?;
    }
    // It follows the lock and the rights, of which it says whether they are due to the directory.
    items.extend(reader.linked_person(user)?.map(|linked| Item::DirectoryEntry {
        entry: Box::new(linked.entry),
        holds_lock: linked.holds_lock,
        admin_by_group: linked.is_admin_by_group,
    }));
    let (created_at, guest, appservice) = (account.created_at, account.guest, account.appservice.clone());
    Ok(Account { user_id: id(user)?, created_at, guest, appservice, items })
}

fn add_devices(reader: &Reader<'_>, user: &str, items: &mut Vec<Item>) -> Result<()> {
    items.extend(
        reader.dehydrated_device(user)?.map(|(device, data)| Item::DehydratedDevice { device, data }),
    );
    for device in reader.devices(user)? {
        items.push(Item::Device { device: device.device, name: device.display_name });
    }
    for pair in reader.token_pairs(user)? {
        items.push(Item::Token(Token {
            device: pair.device,
            access_hash: pair.access_hash,
            expires_at: pair.expires_at,
            refresh_hash: pair.refresh_hash,
            replaces_refresh: pair.replaces_refresh,
        }));
    }
    Ok(())
}

fn add_keys(reader: &Reader<'_>, user: &str, items: &mut Vec<Item>) -> Result<()> {
    items.extend(
        reader.all_device_keys(user)?.into_iter().map(|(device, keys)| Item::DeviceKeys { device, keys }),
    );
    for key in reader.uploaded_keys(user)? {
        items.push(match key.used {
            Some(used) => Item::FallbackKey { device: key.device, id: key.id, key: key.key, used },
            None => Item::OneTimeKey { device: key.device, id: key.id, key: key.key },
        });
    }
    for usage in ["master", "self_signing", "user_signing"] {
        let key = reader.cross_signing_key(user, usage)?;
        items.extend(key.map(|key| Item::CrossSigningKey { usage: usage.to_owned(), key }));
    }
    for [target, key, signing_key, signature] in reader.signatures_by(user)? {
        items.push(Item::Signature { user: id(&target)?, key, signing_key, signature });
    }
    for version in reader.backup_versions(user)? {
        if let Some(backup) = reader.backup(user, Some(version))? {
            items.push(Item::Backup { version, algorithm: backup.algorithm, auth_data: backup.auth_data });
        }
    }
    Ok(())
}

fn add_settings(reader: &Reader<'_>, user: &str, items: &mut Vec<Item>) -> Result<()> {
    let mut data = reader.account_data_changes(user, 0, reader.applied()?)?;
    data.sort_by(|one, other| (&one.room, &one.kind).cmp(&(&other.room, &other.kind)));
    for row in data {
        let room = if row.room.is_empty() { None } else { Some(id(&row.room)?) };
        items.push(Item::AccountData { room, kind: row.kind, content: row.content });
    }
    for id in reader.filter_ids(user)? {
        items.extend(reader.filter(user, &id)?.map(|definition| Item::Filter { id, definition }));
    }
    for (app_id, pushkey, pusher, _) in reader.pushers(user)? {
        let device = reader.pusher_device(user, &app_id, &pushkey)?.unwrap_or_default();
        items.push(Item::Pusher { app_id, pushkey, device, pusher });
    }
    Ok(())
}

/// Visits the receipts, backed-up keys and waiting messages of a user.
pub(super) fn each_content(
    reader: &Reader<'_>,
    user: &str,
    visit: &mut dyn FnMut(Contents) -> Result<()>,
) -> Result<()> {
    let user_id: OwnedUserId = id(user)?;
    visit(receipts(reader, &user_id)?)?;
    for version in reader.backup_versions(user)? {
        let mut after = (String::new(), String::new());
        loop {
            let page = reader.backup_sessions_after(user, version, None, (&after.0, &after.1), PAGE)?;
            let Some(last) = page.last() else { break };
            after = (last.room.clone(), last.session.clone());
            let sessions = page.into_iter().map(|entry| (entry.room, entry.session, entry.data)).collect();
            visit(Contents::BackupSessions { user_id: user_id.clone(), version, sessions })?;
        }
    }
    let devices = reader.devices(user)?.into_iter().map(|device| device.device);
    for device in devices.chain(reader.dehydrated_device(user)?.map(|(device, _)| device)) {
        let (mut messages, mut after, end) = (Vec::new(), 0, reader.applied()?);
        while after < end {
            let page = reader.to_device(user, &device, after, end, PAGE)?;
            after = page.up_to;
            for message in page.messages {
                messages.push(DeviceMessage {
                    sender: id(&message.sender)?,
                    kind: message.kind,
                    content: message.content,
                });
            }
        }
        if !messages.is_empty() {
            visit(Contents::Inbox { user_id: user_id.clone(), device, messages })?;
        }
    }
    Ok(())
}

fn receipts(reader: &Reader<'_>, user: &OwnedUserId) -> Result<Contents> {
    let (mut receipts, mut forgotten) = (Vec::new(), Vec::new());
    for member in reader.rooms_of(user.as_str())? {
        let room = reader.room_by_nid(member.room)?;
        let Some(room) = room.filter(|room| matches!(room.purge, alphorn_store::Purge::None)) else {
            continue;
        };
        if member.forgotten {
            forgotten.push(id(&room.room_id)?);
        }
        for receipt in reader.receipts_of(room.nid, user.as_str())? {
            if reader.event(&receipt.event_id)?.is_some() {
                let (kind, thread) = (receipt.kind, Some(receipt.thread).filter(|thread| !thread.is_empty()));
                let (room, event) = (id(&room.room_id)?, id(&receipt.event_id)?);
                receipts.push(Receipt { room, kind, thread, event, ts: receipt.ts });
            }
        }
    }
    receipts.sort_by(|one, other| {
        (&one.room, &one.kind, &one.thread).cmp(&(&other.room, &other.kind, &other.thread))
    });
    forgotten.sort();
    Ok(Contents::Receipts { user_id: user.clone(), receipts, forgotten })
}

/// Describes an account as a resource of SCIM (RFC 7643, section 4.1), for other systems.
pub(super) fn scim_user(reader: &Reader<'_>, account: &alphorn_store::Account) -> Result<Value> {
    let mut user = json!({
        "schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"],
        "id": account.user,
        "userName": id::<OwnedUserId>(&account.user)?.localpart(),
        "active": !account.deactivated && !account.locked,
    });
    for (key, value) in reader.profile(&account.user)? {
        let Ok(value) = serde_json::from_str::<String>(value.get()) else { continue };
        match key.as_str() {
            "displayname" => user["displayName"] = value.into(),
            work_profile::ROLE => user["title"] = value.into(),
            work_profile::EMAIL => user["emails"] = json!([{ "value": value }]),
            work_profile::PHONE => user["phoneNumbers"] = json!([{ "value": value }]),
            _ => {}
        }
    }
    Ok(user)
}
