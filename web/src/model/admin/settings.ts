/** Converts server settings to a form, and the form to changes. */
import { DAY_MS } from "../time.ts";

export type Registration = "closed" | "token" | "open";

export interface StoredSettings {
    registration_mode: Registration;
    organisation_name: string | null;
    emergency_phone: string | null;
    emergency_channel: string | null;
    /** Missing on nodes of an older version. */
    support_contact?: string | null;
    message_of_the_day: string | null;
    upload_bytes_max: number;
    /** 0: no limit. Missing on nodes of an older version. */
    media_bytes_per_user_max?: number;
    message_lifetime_default_ms: number | null;
    /** Missing on nodes of an older version. */
    link_previews?: boolean;
    meeting_guests?: boolean;
    /** Both are missing on nodes of an older version. */
    unlock_with_password?: boolean;
    plain_passwords?: boolean;
    signed_devices_only?: boolean;
    shared_lock_minutes?: number;
}

export interface SettingsForm {
    registration: Registration;
    name: string;
    phone: string;
    channel: string;
    support: string;
    message: string;
    uploadMb: string;
    /** The storage limit of each user. Empty: no limit. */
    storageMb: string;
    /** Empty: messages are kept permanently. */
    lifetimeDays: string;
    previews: boolean;
    guests: boolean;
    passwordUnlocks: boolean;
    plainPasswords: boolean;
    signedOnly: boolean;
    lockMinutes: string;
}

export type SettingsChange = Partial<{ [Name in keyof StoredSettings]: StoredSettings[Name] | null }>;

const MB = 1_000_000;

export function toSettingsForm(stored: StoredSettings): SettingsForm {
    return {
        registration: stored.registration_mode,
        name: stored.organisation_name ?? "",
        phone: stored.emergency_phone ?? "",
        channel: stored.emergency_channel ?? "",
        support: stored.support_contact ?? "",
        message: stored.message_of_the_day ?? "",
        uploadMb: String(Math.round(stored.upload_bytes_max / MB)),
        storageMb: stored.media_bytes_per_user_max
            ? String(Math.max(1, Math.round(stored.media_bytes_per_user_max / MB)))
            : "",
        // Missing on nodes of an older version.
        lifetimeDays:
            typeof stored.message_lifetime_default_ms === "number"
                ? String(Math.max(1, Math.round(stored.message_lifetime_default_ms / DAY_MS)))
                : "",
        previews: stored.link_previews === true,
        guests: stored.meeting_guests !== false,
        plainPasswords: stored.plain_passwords !== false,
        signedOnly: stored.signed_devices_only === true,
        passwordUnlocks: stored.unlock_with_password !== false,
        lockMinutes: String(stored.shared_lock_minutes ?? ""),
    };
}

export type SettingsFormErrors = Partial<
    Record<"phone" | "channel" | "uploadMb" | "storageMb" | "lifetimeDays" | "lockMinutes", true>
>;

export function validateSettingsForm(form: SettingsForm): SettingsFormErrors {
    const wrong: SettingsFormErrors = {};
    const phone = form.phone.trim();
    if (phone !== "" && (!/^[0-9 +\-/().*#,]{1,50}$/.test(phone) || !/\d/.test(phone))) wrong.phone = true;
    const channel = form.channel.trim();
    if (channel !== "" && !/^[#!][^\s:]+(:[^\s]+)?$/u.test(channel)) wrong.channel = true;
    const size = form.uploadMb.trim();
    if (size !== "" && (!/^\d{1,6}$/.test(size) || Number(size) < 1)) wrong.uploadMb = true;
    const storage = form.storageMb.trim();
    if (storage !== "" && (!/^\d{1,9}$/.test(storage) || Number(storage) < 1)) wrong.storageMb = true;
    const days = form.lifetimeDays.trim();
    if (days !== "" && (!/^\d{1,5}$/.test(days) || Number(days) < 1)) wrong.lifetimeDays = true;
    const minutes = form.lockMinutes.trim();
    if (minutes !== "" && (!/^\d+$/.test(minutes) || Number(minutes) < 1 || Number(minutes) > 1440))
        wrong.lockMinutes = true;
    return wrong;
}

/** Only the settings that differ. Null resets one to the configuration file. */
export function settingsChange(stored: StoredSettings, form: SettingsForm): SettingsChange {
    const before = toSettingsForm(stored);
    const change: SettingsChange = {};
    const text = (value: string): string | null => value.trim() || null;
    if (form.registration !== before.registration) change.registration_mode = form.registration;
    if (form.name.trim() !== before.name) change.organisation_name = text(form.name);
    if (form.phone.trim() !== before.phone) change.emergency_phone = text(form.phone);
    if (form.channel.trim() !== before.channel) change.emergency_channel = text(form.channel);
    if (form.support.trim() !== before.support) change.support_contact = text(form.support);
    if (form.message.trim() !== before.message) change.message_of_the_day = text(form.message);
    if (form.uploadMb.trim() !== before.uploadMb)
        change.upload_bytes_max = form.uploadMb.trim() === "" ? null : Number(form.uploadMb) * MB;
    const storage = form.storageMb.trim();
    if (storage !== before.storageMb) change.media_bytes_per_user_max = Number(storage) * MB;
    const days = form.lifetimeDays.trim();
    if (days !== before.lifetimeDays) change.message_lifetime_default_ms = days === "" ? null : Number(days) * DAY_MS;
    if (form.previews !== before.previews) change.link_previews = form.previews;
    if (form.guests !== before.guests) change.meeting_guests = form.guests;
    if (form.plainPasswords !== before.plainPasswords) change.plain_passwords = form.plainPasswords;
    if (form.signedOnly !== before.signedOnly) change.signed_devices_only = form.signedOnly;
    if (form.passwordUnlocks !== before.passwordUnlocks) change.unlock_with_password = form.passwordUnlocks;
    const minutes = form.lockMinutes.trim();
    if (minutes !== before.lockMinutes) change.shared_lock_minutes = minutes === "" ? null : Number(minutes);
    return change;
}
