/** The categories of the server's data map, in the user's words. A new category does not compile without an entry. */
import type { Category } from "../../client/privacy/privacy.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";

export type CategoryTexts = Record<"name" | "purpose" | "retention" | "recipients" | "erasure", TranslationKey>;

/** Null for categories that are in nobody's person file. */
export const CATEGORY_TEXTS: Record<Category, CategoryTexts | null> = {
    messages: {
        name: "privacy.messages",
        purpose: "privacy.messagesPurpose",
        retention: "privacy.untilExpiry",
        recipients: "privacy.seenByMembers",
        erasure: "privacy.messagesErasure",
    },
    rooms: {
        name: "privacy.rooms",
        purpose: "privacy.roomsPurpose",
        retention: "privacy.withRoom",
        recipients: "privacy.seenByMembersAndAdmins",
        erasure: "privacy.roomsErasure",
    },
    files: {
        name: "privacy.files",
        purpose: "privacy.filesPurpose",
        retention: "privacy.withMessage",
        recipients: "privacy.filesRecipients",
        erasure: "privacy.filesErasure",
    },
    profile: {
        name: "privacy.profile",
        purpose: "privacy.profilePurpose",
        retention: "privacy.untilErasure",
        recipients: "privacy.profileRecipients",
        erasure: "privacy.valuesRemoved",
    },
    settings: {
        name: "privacy.settings",
        purpose: "privacy.settingsPurpose",
        retention: "privacy.untilErasure",
        recipients: "privacy.settingsRecipients",
        erasure: "privacy.valuesRemoved",
    },
    devices: {
        name: "privacy.devices",
        purpose: "privacy.devicesPurpose",
        retention: "privacy.untilErasure",
        recipients: "privacy.devicesRecipients",
        erasure: "privacy.devicesErasure",
    },
    keys: {
        name: "privacy.keys",
        purpose: "privacy.keysPurpose",
        retention: "privacy.untilErasure",
        recipients: "privacy.keysRecipients",
        erasure: "privacy.keysErasure",
    },
    reports: {
        name: "privacy.reports",
        purpose: "privacy.reportsPurpose",
        retention: "privacy.withServer",
        recipients: "privacy.seenByAdmins",
        erasure: "privacy.reportsErasure",
    },
    content_checks: {
        name: "privacy.contentChecks",
        purpose: "privacy.contentChecksPurpose",
        retention: "privacy.withServer",
        recipients: "privacy.contentChecksRecipients",
        erasure: "privacy.contentChecksErasure",
    },
    account: {
        name: "privacy.account",
        purpose: "privacy.accountPurpose",
        retention: "privacy.withServer",
        recipients: "privacy.accountRecipients",
        erasure: "privacy.accountErasure",
    },
    activity: {
        name: "privacy.activity",
        purpose: "privacy.activityPurpose",
        retention: "privacy.withServer",
        recipients: "privacy.activityRecipients",
        erasure: "privacy.activityErasure",
    },
    room_settings: {
        name: "privacy.roomSettings",
        purpose: "privacy.roomSettingsPurpose",
        retention: "privacy.withRoom",
        recipients: "privacy.seenByMembersAndAdmins",
        erasure: "privacy.roomSettingsErasure",
    },
    groups: {
        name: "privacy.groups",
        purpose: "privacy.groupsPurpose",
        retention: "privacy.withServer",
        recipients: "privacy.seenByAdmins",
        erasure: "privacy.groupsErasure",
    },
    alerts: {
        name: "privacy.alerts",
        purpose: "privacy.alertsPurpose",
        retention: "privacy.withServer",
        recipients: "privacy.alertsRecipients",
        erasure: "privacy.alertsErasure",
    },
    approvals: {
        name: "privacy.approvals",
        purpose: "privacy.approvalsPurpose",
        retention: "privacy.withServer",
        recipients: "privacy.approvalsRecipients",
        erasure: "privacy.approvalsErasure",
    },
    administration: {
        name: "privacy.administration",
        purpose: "privacy.administrationPurpose",
        retention: "privacy.withServer",
        recipients: "privacy.seenByAdmins",
        erasure: "privacy.administrationErasure",
    },
    discarded: {
        name: "privacy.discarded",
        purpose: "privacy.discardedPurpose",
        retention: "privacy.untilErasure",
        recipients: "privacy.discardedRecipients",
        erasure: "privacy.discardedErasure",
    },
    other_sites: null,
    legal_holds: null,
};
