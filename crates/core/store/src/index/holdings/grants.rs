//! The holdings whose tables the store keeps itself.

use alphorn_model::{
    Fact,
    fact::{AccountFact, DirectoryFact, Factor, FactorKind, ProvisioningFact},
    holding::{HoldingKind, token_name},
    hook::{BOT_OWNER, HookKind},
    meeting::Meeting,
};

use super::{Held, Holder, rooms};
use crate::{Account, Reader, Result, sql::from_json};

pub(super) fn held(reader: &Reader<'_>, kind: HoldingKind, id: &str) -> Result<Option<Held>> {
    match kind {
        HoldingKind::Room => rooms::held(reader, id),
        HoldingKind::Meeting => meeting(reader, id),
        HoldingKind::Invitation => invitation(reader, id),
        HoldingKind::SignInCode => sign_in_code(reader, id),
        HoldingKind::Password => password(reader, id),
        HoldingKind::Administrator => administrator(reader, id),
        HoldingKind::Bot => bot(reader, id),
        HoldingKind::RegistrationToken => registration_token(reader, id),
        HoldingKind::Command | HoldingKind::RoomHook => hook(reader, kind, id),
        HoldingKind::Bridge => bridge(reader, id),
        HoldingKind::ScimToken => scim_token(reader, id),
        _ => Ok(None),
    }
}

fn existing_account(reader: &Reader<'_>, user: &str) -> Result<Option<Account>> {
    Ok(reader.account(user)?.filter(|account| !account.deactivated))
}

fn meeting(reader: &Reader<'_>, id: &str) -> Result<Option<Held>> {
    let meeting =
        reader.one("SELECT meeting FROM meetings WHERE id = ?1", [id], |row| from_json::<Meeting>(row, 0))?;
    Ok(meeting.filter(|meeting| !meeting.cancelled && !meeting.unlisted).map(|meeting| Held {
        until: Some(meeting.expires_at),
        ..Held::new(meeting.title, [Holder::named(meeting.organiser)])
    }))
}

fn invitation(reader: &Reader<'_>, user: &str) -> Result<Option<Held>> {
    let Some(invitation) = reader.invitation(user)? else { return Ok(None) };

    let is_origin = |fact: &Fact| matches!(fact, Fact::Account(AccountFact::InvitationSet { code_hash, .. }) if *code_hash == invitation.code_hash);
    let issuer = reader.inviter(user, &is_origin)?;
    Ok(Some(Held { until: Some(invitation.expires_at), ..Held::new(user, issuer) }))
}

fn sign_in_code(reader: &Reader<'_>, user: &str) -> Result<Option<Held>> {
    let code = reader.factors(user)?.into_iter().find(|factor| factor.kind == FactorKind::OfficerCode);
    let Some(code) = code else { return Ok(None) };

    let issuer = reader.issuer((HoldingKind::SignInCode, user), &["people.issue_sign_in_code"], &|_| true)?;
    Ok(Some(Held {
        until: Some(code.created_at.saturating_add(Factor::OFFICER_CODE_MS)),
        ..Held::new(user, issuer)
    }))
}

fn password(reader: &Reader<'_>, user: &str) -> Result<Option<Held>> {
    let Some(hash) = existing_account(reader, user)?.and_then(|account| account.password_hash) else {
        return Ok(None);
    };

    let is_origin = |fact: &Fact| {
        matches!(fact, Fact::Account(
            AccountFact::Registered { password_hash: Some(set), .. } | AccountFact::PasswordChanged { password_hash: Some(set) }
        ) if *set == hash)
    };
    let issuer =
        reader.issuer((HoldingKind::Password, user), &["people.add", "people.password"], &is_origin)?;
    Ok(Some(Held::new(user, issuer)))
}

fn administrator(reader: &Reader<'_>, user: &str) -> Result<Option<Held>> {
    if existing_account(reader, user)?.is_none_or(|account| !account.admin) {
        return Ok(None);
    }

    let is_origin = |fact: &Fact| {
        matches!(
            fact,
            Fact::Account(
                AccountFact::Registered { admin: true, .. } | AccountFact::AdminChanged { admin: true }
            )
        )
    };
    let actions = ["people.add", "people.invite", "people.admin"];
    Ok(Some(Held::new(user, reader.issuer((HoldingKind::Administrator, user), &actions, &is_origin)?)))
}

fn bot(reader: &Reader<'_>, user: &str) -> Result<Option<Held>> {
    if existing_account(reader, user)?.is_none_or(|account| account.appservice.as_deref() != Some(BOT_OWNER))
    {
        return Ok(None);
    }
    Ok(Some(Held::new(user, reader.bot_owners(user)?)))
}

fn registration_token(reader: &Reader<'_>, id: &str) -> Result<Option<Held>> {
    let found = reader.registration_token(id)?;
    let Some(found) = found.filter(|found| found.uses_allowed.is_none_or(|allowed| found.used < allowed))
    else {
        return Ok(None);
    };

    let is_origin = |fact: &Fact| matches!(fact, Fact::Directory(DirectoryFact::RegistrationTokenSet { token, .. }) if token == id);
    let name = token_name(id);
    let owner = reader.integration_owner(
        (HoldingKind::RegistrationToken, id),
        (&name, &["tokens.add"]),
        &is_origin,
    )?;
    Ok(Some(Held { until: found.expires_at, ..Held::new(name, owner) }))
}

fn hook(reader: &Reader<'_>, kind: HoldingKind, id: &str) -> Result<Option<Held>> {
    let hook = reader.hook(id)?.map(|stored| stored.hook);
    let hook =
        hook.filter(|hook| (hook.settings.kind == HookKind::Command) == (kind == HoldingKind::Command));
    Ok(hook.map(|hook| {
        Held::new(with_destination(&hook.settings.name, &hook.origin), [Holder::named(hook.owner)])
    }))
}

/// Whoever adopts a hook has to know where it sends.
fn with_destination(name: &str, origin: &str) -> String {
    if origin.is_empty() { name.to_owned() } else { format!("{name} → {origin}") }
}

/// A bridge that a file registers belongs to the machine.
fn bridge(reader: &Reader<'_>, id: &str) -> Result<Option<Held>> {
    let sql = "SELECT 1 FROM appservices WHERE id = ?1 AND sealed IS NOT NULL AND file_node IS NULL";
    if reader.one(sql, [id], |_| Ok(()))?.is_none() {
        return Ok(None);
    }

    let owner =
        reader.integration_owner((HoldingKind::Bridge, id), (id, &["bridges.register"]), &|_| true)?;
    Ok(Some(Held::new(id, owner)))
}

fn scim_token(reader: &Reader<'_>, id: &str) -> Result<Option<Held>> {
    let Some(token) = reader.scim_tokens()?.into_iter().find(|token| token.id == id) else { return Ok(None) };

    let is_origin = |fact: &Fact| matches!(fact, Fact::Provisioning(ProvisioningFact::TokenCreated { id: created, .. }) if created == id);
    let saving = (token.name.as_str(), &["directory.add_token"][..]);
    let owner = reader.integration_owner((HoldingKind::ScimToken, id), saving, &is_origin)?;
    Ok(Some(Held::new(token.name, owner)))
}
