//! Tests of everything that users can do, one module per topic. They use HTTP and a real server process.
//!
//! A module is named after the activity (`send_messages`), a test after what must be true.

#![expect(clippy::unwrap_used, reason = "a failed helper function fails the test")]

mod admin_api;
mod administer_accounts;
mod administer_registration_tokens;
mod administer_rooms;
mod administer_server;
mod alert_people;
mod approve_requests;
mod audit_log;
mod back_up_keys;
mod be_on_call;
mod call_through_firewalls;
mod configure_notifications;
mod create_rooms;
mod dehydrate_device;
mod delete_messages;
mod edit_profile;
mod exchange_files;
mod exchange_keys;
mod expire_and_purge_messages;
mod find_rooms;
mod find_users;
mod handle_incidents;
mod ignore_users;
mod import_people;
mod invite_by_mail;
mod join_and_leave_rooms;
mod leave_rooms;
mod lock_accounts;
mod manage_devices;
mod manage_groups;
mod open_web_client;
mod preview_links;
mod preview_rooms;
mod react_and_reply;
mod read_rooms;
mod receive_push_notifications;
mod recover_history;
mod register;
mod restore_from_a_backup;
mod schedule_events;
mod search_messages;
mod send_messages;
mod send_receipts_and_reports;
mod send_sticky_events;
mod send_to_devices;
mod share_resources;
mod sign_in;
mod sliding_sync;
mod store_settings;
mod survive_hostile_requests;
mod take_part_in_calls;
mod upgrade_rooms;
mod upgrade_server;
mod verify_devices;
mod wait_for_changes;
