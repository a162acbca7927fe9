//! What each kind of fact holds. A test fails until a new kind is listed here.
//!
//! `store check` compares the tables with those that the erased log results in. So before you let an erasure remove a
//! field, make sure that `index/privacy/erase.rs` of the store removes everything that was derived from it.

use super::{
    Category::{
        self, Account, Activity, Administration, Alerts, Approvals, Devices, Files, Groups, Keys, LegalHolds,
        Messages, OtherSites, Profile, Reports, RoomSettings, Rooms, Settings,
    },
    Declaration, OWNER,
};

/// A fact without personal data.
const fn impersonal(kind: &'static str) -> Declaration {
    Declaration { kind, category: None, people: "", shown: "", erased: "" }
}

/// A fact about the people whose user ids it contains at these paths.
const fn about(people: &'static str, kind: &'static str, category: Category) -> Declaration {
    Declaration { kind, category: Some(category), people, shown: "", erased: "" }
}

/// A fact about the user of its aggregate.
const fn own(kind: &'static str, category: Category) -> Declaration {
    about(OWNER, kind, category)
}

/// A fact that can contain personal data, but is in nobody's file: it has no user id in a field of its own, only repeats
/// another fact, or must not be disclosed.
const fn unfiled(kind: &'static str, category: Category) -> Declaration {
    about("", kind, category)
}

impl Declaration {
    const fn shows(self, shown: &'static str) -> Self {
        Self { shown, ..self }
    }

    const fn erases(self, erased: &'static str) -> Self {
        Self { erased, ..self }
    }
}

/// The declarations of all kinds of facts.
pub const DECLARATIONS: &[Declaration] = &[
    // The type of an event decides between three categories: see `subjects_of_event`.
    about("pdu/sender pdu/state_key", "room.event", Messages)
        .shows("event_id pdu/type pdu/sender pdu/state_key pdu/origin_server_ts pdu/content pdu/redacts")
        .erases("pdu/content"),
    impersonal("room.opened"),
    unfiled("room.state_resolved", Rooms),
    impersonal("room.state_staged"),
    impersonal("room.staged_state_applied"),
    impersonal("room.entered"),
    impersonal("room.history_extended"),
    impersonal("room.hole_opened"),
    impersonal("room.hole_narrowed"),
    impersonal("room.closure_changed"),
    impersonal("room.expired"),
    impersonal("room.purge_began"),
    impersonal("room.purge_ended"),
    impersonal("room.history_purge_began"),
    impersonal("room.history_purged"),
    impersonal("room.shutdown_began"),
    impersonal("room.shutdown_ended"),
    impersonal("room.directory_visibility"),
    // --- accounts
    own("account.registered", Account).shows("admin guest appservice").erases("password_hash"),
    own("account.confined", Account).shows("room until"),
    own("account.guest_upgraded", Account).erases("password_hash"),
    own("account.access_key_added", Account).shows("kind name").erases("name"),
    own("account.access_key_removed", Account),
    own("account.password_changed", Account).erases("password_hash"),
    own("account.deactivated", Account).shows("erase"),
    own("account.reactivated", Account).erases("password_hash"),
    own("account.admin_changed", Account).shows("admin"),
    own("account.lock_changed", Account).shows("locked"),
    own("account.suspension_changed", Account).shows("suspended"),
    own("account.followed_up", Account).shows("what"),
    own("account.invitation_set", Account).shows("expires_at"),
    own("account.invitation_ended", Account),
    own("account.profile_changed", Profile).shows("key value").erases("value"),
    own("account.field_imported", Profile).shows("key value").erases("value"),
    own("account.threepid_changed", Profile).shows("medium address validated_at").erases("address"),
    own("account.binding_changed", Profile).shows("medium address id_server bound").erases("address"),
    own("account.invite_queued", Profile).shows("room").erases("id room claim"),
    own("account.invite_dequeued", Profile).erases("id"),
    own("account.device_created", Devices).shows("device display_name").erases("display_name"),
    own("account.device_renamed", Devices).shows("device display_name").erases("display_name"),
    own("account.device_deleted", Devices).shows("device"),
    own("account.token_issued", Devices).shows("device expires_at"),
    own("account.tokens_revoked", Devices),
    own("account.open_id_issued", Devices).shows("device expires_at"),
    own("account.pusher_set", Devices)
        .shows("app_id device pusher/kind pusher/app_display_name pusher/device_display_name pusher/lang")
        .erases("pushkey pusher"),
    own("account.pusher_removed", Devices).shows("app_id").erases("pushkey"),
    unfiled("push.delayed", Devices),
    impersonal("push.caught_up"),
    own("account.account_data_set", Settings).shows("room kind content").erases("content"),
    own("account.filter_stored", Settings).shows("filter definition").erases("definition"),
    own("account.receipt_moved", Activity).shows("room kind thread event ts").erases("room thread event ts"),
    own("account.room_forgotten", Activity).shows("room"),
    own("account.peek_changed", Activity).shows("device room peeking"),
    own("identity.linked", Account).shows("issuer subject"),
    own("identity.unlinked", Account).shows("issuer subject"),
    own("import.marked", Account).erases("key value"),
    own("mail.invitation_requested", Account).shows("language"),
    own("mail.invitation_done", Account),
    own("mail.invitation_failed", Account).shows("reason").erases("reason"),
    own("privacy.erasure_requested", Account),
    impersonal("privacy.content_erased"),
    impersonal("privacy.search_compacted"),
    impersonal("privacy.erasure_ended"),
    // --- signing in
    own("sign_in.factor_set", Devices).shows("kind name created_at").erases("name data"),
    own("sign_in.factor_removed", Devices),
    own("sign_in.code_used", Devices),
    own("sign_in.request_decided", Devices),
    own("sign_in.confirmation_used", Devices),
    own("sign_in.session_granted", Devices)
        .shows("device session/authentication/second_factor session/authentication/provider/issuer"),
    own("sign_in.session_refreshed", Devices).shows("device"),
    own("sign_in.refresh_repeated", Devices).shows("device"),
    // --- keys
    own("keys.device_keys_uploaded", Keys).shows("device keys").erases("keys"),
    own("keys.one_time_keys_uploaded", Keys).shows("device").erases("keys"),
    own("keys.fallback_keys_uploaded", Keys).shows("device").erases("keys"),
    own("keys.one_time_key_claimed", Keys).shows("device"),
    own("keys.fallback_key_used", Keys).shows("device"),
    own("keys.cross_signing_uploaded", Keys)
        .shows("master self_signing user_signing")
        .erases("master self_signing user_signing"),
    own("keys.signature_uploaded", Keys).shows("target_user").erases("signature"),
    own("keys.backup_created", Keys).shows("version algorithm").erases("auth_data"),
    own("keys.backup_updated", Keys).shows("version").erases("auth_data"),
    own("keys.backup_deleted", Keys).shows("version"),
    own("keys.backup_set_aside", Keys).shows("version"),
    own("keys.backup_reinstated", Keys).shows("version"),
    own("keys.backup_keys_stored", Keys).shows("version").erases("sessions"),
    own("keys.backup_keys_deleted", Keys).shows("version room"),
    own("keys.to_device_sent", Keys).shows("messages/0/kind").erases("messages"),
    own("keys.to_device_received", Keys).shows("device"),
    own("keys.device_list_changed", Keys),
    own("keys.dehydrated_device_set", Keys).shows("device").erases("data"),
    own("remote_keys.messages_queued", Keys).shows("server").erases("content"),
    unfiled("remote_keys.list_updated", OtherSites),
    unfiled("remote_keys.list_became_stale", OtherSites),
    unfiled("remote_keys.device_removed", OtherSites),
    unfiled("remote_keys.messages_arrived", OtherSites),
    own("recovery.officer_key_published", Keys).shows("key").erases("key"),
    own("recovery.keys_sealed", Keys).shows("backup_version").erases("keys shares"),
    own("recovery.sealed_keys_removed", Keys),
    own("recovery.request_made", Keys).shows("device").erases("proofs"),
    own("recovery.request_withdrawn", Keys),
    own("recovery.request_refused", Keys),
    own("recovery.request_consented", Keys).erases("share"),
    // The store removes the content of a delayed event when it ends without an error or expires, or when the account is
    // deactivated.
    own("delayed_event.scheduled", Activity).shows("room event_type state_key content delay_ms"),
    own("delayed_event.restarted", Activity),
    own("delayed_event.ended", Activity).shows("sent error"),
    own("delayed_event.content_expired", Activity),
    // --- files, aliases and reports
    about("user", "media.reserved", Activity),
    about("user", "media.uploaded", Files)
        .shows("content_type file_name size_bytes")
        .erases("file_name sha256"),
    impersonal("media.room_named"),
    unfiled("media.cached", OtherSites),
    impersonal("media.quarantine_changed"),
    impersonal("media.adopted"),
    impersonal("media.hidden"),
    impersonal("media.removed"),
    about("creator", "directory.alias_set", RoomSettings).shows("alias room"),
    impersonal("directory.alias_removed"),
    impersonal("directory.registration_token_set"),
    impersonal("directory.registration_token_removed"),
    impersonal("directory.registration_token_used"),
    unfiled("directory.people_copied", OtherSites),
    about("reporter", "directory.reported", Reports).shows("room event reason score").erases("reason"),
    unfiled("directory.report_resolved", Reports),
    impersonal("directory.report_reopened"),
    // The area of an action decides whether it is in the files of those whom it names: see `subjects_of_action`.
    about("actor/user target details", "administration.acted", Administration)
        .shows("action actor/via refused"),
    impersonal("administration.settings_changed"),
    // --- groups and directories
    impersonal("group.created"),
    impersonal("group.renamed"),
    impersonal("group.deleted"),
    about("added/* removed/*", "group.members_changed", Groups).shows("group"),
    impersonal("group.room_added"),
    impersonal("group.room_removed"),
    impersonal("group.room_replaced"),
    about("users/*", "group.room_updated", Groups).shows("room"),
    own("provisioning.person_changed", Profile)
        .shows("person")
        .erases("person/name person/fields person/attributes"),
    own("provisioning.password_cached", Account).erases("sealed_hash"),
    own("provisioning.admin_by_group", Account).shows("granted"),
    impersonal("provisioning.group_linked"),
    about("target", "provisioning.assigned", Account).shows("source name"),
    impersonal("provisioning.token_created"),
    impersonal("provisioning.token_revoked"),
    impersonal("provisioning.run_requested"),
    impersonal("provisioning.removals_confirmed"),
    unfiled("provisioning.reported", Administration),
    // --- holds and classes
    own("compliance.roles_changed", Account).shows("roles"),
    unfiled("compliance.hold_placed", LegalHolds),
    impersonal("compliance.hold_released"),
    impersonal("compliance.kept_events_destroyed"),
    impersonal("compliance.protection_checked"),
    unfiled("compliance.segment_written", Files),
    impersonal("compliance.segment_stamped"),
    impersonal("compliance.segment_disposed"),
    impersonal("compliance.class_saved"),
    impersonal("compliance.room_classified"),
    impersonal("compliance.content_rule_saved"),
    own("compliance.content_check_recorded", Category::ContentChecks)
        .shows("rule_name check/room_id check/outcome check/reason check/checked_at_ms")
        .erases("check/reason"),
    unfiled("compliance.change_proposed", LegalHolds),
    impersonal("compliance.proposal_ended"),
    unfiled("compliance.case_requested", LegalHolds),
    unfiled("compliance.case_advanced", LegalHolds),
    impersonal("compliance.disposal_stopped"),
    impersonal("compliance.disposal_resumed"),
    // --- evidence
    impersonal("evidence.probes_reported"),
    about("accounts/*/user", "evidence.sign_ins_failed", Devices).shows("since"),
    about("by", "evidence.declared", Administration).shows("quarter statement text"),
    own("evidence.access_decided", Administration).shows("quarter role is_kept"),
    about("by", "evidence.access_review_completed", Administration).shows("quarter"),
    about("by", "evidence.incident_assessed", Alerts).shows("assessment"),
    about("by", "evidence.report_sent", Alerts).shows("report"),
    impersonal("evidence.deadline_reminded"),
    // --- sealed archive
    unfiled("archive.installed", LegalHolds),
    unfiled("archive.key_replaced", LegalHolds),
    impersonal("archive.archiver_seen"),
    impersonal("archive.share_proved"),
    impersonal("archive.checked"),
    impersonal("archive.earlier_messages_counted"),
    impersonal("archive.supervisor_installed"),
    unfiled("archive.review_rules_changed", LegalHolds),
    impersonal("archive.messages_read"),
    unfiled("archive.messages_selected", LegalHolds),
    unfiled("archive.review_decided", LegalHolds),
    // --- approvals
    unfiled("approval.proposal_changed", Approvals),
    unfiled("approval.enacted", Approvals),
    impersonal("approval.suspended"),
    about("user", "approval.key_confirmed", Approvals),
    about("submission/owner people/*", "approval.requested", Approvals)
        .shows("submission/id submission/policy_name submission/expires_at"),
    unfiled("approval.decided", Approvals),
    about("turn/*", "approval.advanced", Approvals).shows("id state"),
    // --- alerts
    about("sender", "alert.raised", Alerts).shows("plan/title plan/text plan/severity drill"),
    about("added/*/user", "alert.step_taken", Alerts),
    about("added/*/user", "alert.recipients_added", Alerts),
    about("user", "alert.taken_over", Alerts),
    impersonal("alert.shortfall_reported"),
    about("by", "alert.closed", Alerts).shows("ending note"),
    unfiled("alert.origin_reported", Alerts),
    about("by", "alert.updated", Alerts).shows("update/text"),
    unfiled("alert.words_recorded", Alerts),
    about("user", "alert_progress.attempt_started", Alerts).shows("alert channel notice"),
    about("0/user", "alert_progress.attempt_ended", Alerts).shows("0/alert 0/channel 1"),
    about("user", "alert_progress.reached", Alerts).shows("alert stage"),
    about("user", "alert_progress.answered", Alerts).shows("alert answer/choice answer/way answer/at"),
    about("user", "alert_progress.remarked", Alerts).shows("alert text"),
    about("user", "alert_progress.reply_noted", Alerts).shows("alert sent_at"),
    about("user", "alert_progress.sound_reported", Alerts).shows("alert is_blocked"),
    about("user", "alert_progress.text_lost", Alerts).shows("alert provider"),
    about("user", "alert_progress.part_delivered", Alerts).shows("alert"),
    impersonal("alert_progress.text_delivered"),
    about("user", "alert_progress.called_back", Alerts).shows("alert"),
    about("recipients/*/user", "alert_progress.site_reported", Alerts).shows("alert site"),
    about("people/*/user", "alert_progress.stood_in", Alerts).shows("alert site"),
    impersonal("alert_progress.site_failed"),
    about("users/*", "alert_progress.help_alerted", Alerts).shows("alert"),
    impersonal("alert_progress.replies_processed"),
    impersonal("alert_progress.provider_used"),
    unfiled("alert_setup.template_changed", Alerts),
    about("by", "alert_setup.place_changed", Alerts).shows("id"),
    impersonal("alert_setup.place_linked"),
    unfiled("alert_setup.folder_changed", Alerts),
    own("alert_setup.folder_copied", Devices).shows("device"),
    own("alert_setup.roles_changed", Alerts).shows("roles"),
    own("alert_setup.contact_changed", Profile).shows("mobile deputy").erases("mobile deputy"),
    own("alert_setup.entry_changed", Account).shows("state expires_at"),
    own("alert_setup.room_assigned", Alerts).shows("."),
    impersonal("journal.entry_began"),
    impersonal("journal.truncated"),
    impersonal("incident.template_changed"),
    about("0/by 1/*", "incident.opened", Alerts).shows("0/title 0/drill"),
    impersonal("incident.room_assigned"),
    about(".", "incident.admitted", Alerts),
    about("0/by", "incident.changed", Alerts).shows("0/change/kind 0/change/text 0/at"),
    impersonal("incident.reminded"),
    impersonal("incident.finished"),
    unfiled("cap.saved", Administration),
    impersonal("cap.deleted"),
    impersonal("cap.feed_checked"),
    impersonal("cap.received"),
    impersonal("cap.state_changed"),
    impersonal("cap.processed"),
    about("layers/*/people/* fallback", "rota.saved", Alerts).shows("name"),
    impersonal("rota.deleted"),
    about("names/*/person planner", "rota.roster_saved", Alerts),
    impersonal("rota.roster_removed"),
    about("person", "rota.shifts_imported", Alerts).shows("added removed"),
    unfiled("rota.subscription_checked", Alerts),
    about("person replaces", "rota.override_added", Alerts).shows("period"),
    impersonal("rota.override_removed"),
    about("from to", "rota.swap_asked", Alerts).shows("give take"),
    impersonal("rota.swap_closed"),
    about("by", "rota.note_changed", Alerts).shows("text"),
    about("*", "rota.duty_announced", Alerts),
    about("user", "rota.message_queued", Alerts),
    impersonal("rota.messages_sent"),
    about("note/by", "rota.handover_changed", Alerts).shows("note/text"),
    about("asker", "rota.chat_saved", Alerts).shows("room"),
    own("rota.feed_changed", Alerts),
    unfiled("source.saved", Administration),
    impersonal("source.deleted"),
    impersonal("source.called"),
    impersonal("source.paused"),
    unfiled("source.request_read", Alerts),
    impersonal("source.request_refused"),
    unfiled("source.message_received", Alerts),
    unfiled("source.rule_saved", Alerts),
    impersonal("source.rule_deleted"),
    impersonal("source.routine_received"),
    unfiled("source.signal_received", Alerts),
    impersonal("source.signal_resolved"),
    impersonal("source.signals_alerted"),
    impersonal("webhook.saved"),
    impersonal("webhook.deleted"),
    impersonal("webhook.test_requested"),
    impersonal("webhook.attempted"),
    // --- integrations and the server
    about("hook/owner", "hook.saved", RoomSettings).shows("hook/room hook/settings/kind hook/settings/name"),
    about("meeting/organiser", "meeting.saved", RoomSettings)
        .shows("meeting/room meeting/title meeting/schedule"),
    unfiled("meeting.mailed", RoomSettings),
    about("telephone/person", "meeting.telephone_added", Rooms)
        .shows("telephone/meeting telephone/origin telephone/number telephone/name")
        .erases("telephone/number telephone/name"),
    impersonal("meeting.telephone_changed"),
    impersonal("alert.meeting_opened"),
    impersonal("alert.internet_excluded"),
    impersonal("alert.clock_changed"),
    impersonal("hook.deleted"),
    impersonal("hook.used"),
    impersonal("hook.advanced"),
    impersonal("hook.group_shown"),
    impersonal("appservice.registered"),
    impersonal("appservice.pause_changed"),
    impersonal("appservice.backlog_discarded"),
    impersonal("appservice.removed"),
    impersonal("appservice.room_listed"),
    impersonal("server_keys.seen"),
    impersonal("server_keys.rotated"),
    impersonal("log.epoch_began"),
    impersonal("log.authentication_began"),
    impersonal("log.writing_resumed"),
    impersonal("log.outgoing_trimmed"),
    impersonal("log.feature_level_raised"),
];
