/** The text of each kind of failure. */
import type { FailureKind } from "../client/failures.ts";
import type { TranslationKey } from "../i18n/i18n.ts";

export const ERROR_MESSAGES: Record<FailureKind, TranslationKey> = {
    offline: "errors.offline",
    "wrong-password": "errors.wrongPassword",
    "password-expired": "errors.passwordExpired",
    "logon-restricted": "errors.logonRestricted",
    "directory-unavailable": "errors.directoryUnavailable",
    "directory-disabled": "errors.directoryDisabled",
    "cannot-call": "errors.cannotCall",
    "bad-phone": "errors.badPhone",
    "password-not-allowed": "errors.passwordNotAllowed",
    "wrong-network": "errors.wrongNetwork",
    "locked-account": "errors.lockedAccount",
    "suspended-account": "errors.suspendedAccount",
    "too-many": "errors.tooMany",
    forbidden: "errors.forbidden",
    "closed-room": "errors.closedRoom",
    "server-not-allowed": "errors.serverNotAllowed",
    "server-unreachable": "errors.serverUnreachable",
    "server-refused": "errors.serverRefused",
    "missing-label": "errors.missingLabel",
    "class-rule": "classes.refused",
    "policy-server": "errors.policyServer",
    moved: "errors.moved",
    "move-not-offered": "move.notOffered",
    "move-exists": "move.exists",
    "move-administrator": "move.administrator",
    "move-blocked": "move.blocked",
    "not-found": "errors.notFound",
    "too-large": "errors.tooLarge",
    "not-picture": "errors.notPicture",
    "name-taken": "errors.nameTaken",
    "bad-name": "errors.badName",
    "same-password": "errors.samePassword",
    "history-incomplete": "errors.historyIncomplete",
    "weak-password": "errors.weakPassword",
    "signed-out": "errors.signedOut",
    "wrong-key": "errors.wrongKey",
    "wrong-token": "errors.wrongToken",
    "address-taken": "errors.addressTaken",
    "address-unknown": "errors.addressUnknown",
    "address-denied": "errors.addressDenied",
    "address-unconfirmed": "errors.addressUnconfirmed",
    "given-up": "errors.unknown",
    storage: "errors.storage",
    unknown: "errors.unknown",
};

export function errorMessage(kind: string | null): TranslationKey {
    return ERROR_MESSAGES[kind as FailureKind] ?? "errors.unknown";
}
