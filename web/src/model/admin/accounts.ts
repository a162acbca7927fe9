/** Accounts as administrators see them. */

export interface Account {
    administrator: boolean;
    deactivated: boolean;
    guest: boolean;
    has_password: boolean;
    invitation_expires_at_ms: number | null;
    locked: boolean;
    suspended: boolean;
    application_service: string | null;
}

export type AccountLabel =
    "closed" | "locked" | "suspended" | "invited" | "shut" | "administrator" | "guest" | "program";

/** The labels of an account, the most important first. Ordinary accounts have none. */
export function accountLabels(account: Account, nowMs: number): AccountLabel[] {
    if (account.deactivated) return ["closed"];
    const found: AccountLabel[] = [];
    if (account.locked) found.push("locked");
    if (account.suspended) found.push("suspended");
    const invited = (account.invitation_expires_at_ms ?? 0) > nowMs;
    if (invited) found.push("invited");
    else if (!account.has_password && !account.guest && account.application_service === null) found.push("shut");
    if (account.administrator) found.push("administrator");
    if (account.guest) found.push("guest");
    if (account.application_service !== null) found.push("program");
    return found;
}

/** Whether this account may be restricted. Not one's own account, and not an administrator's. */
export function mayRestrict(account: Account, own: boolean): "yes" | "own" | "administrator" | "closed" {
    if (account.deactivated) return "closed";
    if (own) return "own";
    return account.administrator ? "administrator" : "yes";
}

export function isValidUsername(name: string): boolean {
    return /^[a-z0-9._=\-/+]{1,200}$/.test(name);
}

/** A password that can be read out on the phone, without characters that are easily confused. */
export function generatePassword(random: (bytes: Uint8Array<ArrayBuffer>) => Uint8Array, groups = 4): string {
    const chars = "abcdefghjkmnpqrstuvwxyz23456789";
    const made: string[] = [];
    while (made.length < groups * 4) {
        for (const byte of random(new Uint8Array(32))) {
            // Larger values would make some characters more likely than others.
            if (byte < 248 && made.length < groups * 4) made.push(chars[byte % 31]!);
        }
    }
    return Array.from({ length: groups }, (_, group) => made.slice(group * 4, group * 4 + 4).join("")).join("-");
}

/** The link of an invitation. If the server does not know its public address, this page's is used. */
export function invitationLink(link: string | null, code: string, origin: string): string {
    return link ?? `${origin}/#/invitation/${encodeURIComponent(code)}`;
}

/** The same link for an existing account: the page asks for a new password. */
export function passwordLink(invitation: string): string {
    return invitation.replace("/#/invitation/", "/#/password/");
}
