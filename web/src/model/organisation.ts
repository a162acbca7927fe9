/** Public information about the organisation. It is stored, because it is needed when no server answers. */

export interface Organisation {
    name: string | null;
    emergencyPhone: string | null;
    /** A room alias or id. */
    emergencyChannel: string | null;
    /** Who helps people that cannot sign in. */
    supportContact: string | null;
    message: string | null;
    /** The idle time after which a shared computer locks. */
    lockMinutes: number;
}

export const NO_ORGANISATION: Organisation = {
    name: null,
    emergencyPhone: null,
    emergencyChannel: null,
    supportContact: null,
    message: null,
    lockMinutes: 10,
};

const text = (value: unknown, max: number): string | null =>
    typeof value === "string" && value.trim() !== "" ? value.trim().slice(0, max) : null;

/** Validates every field. */
export function parseOrganisation(body: unknown): Organisation {
    const one = (typeof body === "object" && body !== null ? body : {}) as Record<string, unknown>;
    const phone = text(one.emergency_phone, 50);
    const channel = text(one.emergency_channel, 255);
    return {
        name: text(one.name, 200),
        emergencyPhone: phone !== null && /^[0-9 +\-/().*#,]+$/.test(phone) ? phone : null,
        emergencyChannel: channel !== null && /^[#!]\S+$/u.test(channel) ? channel : null,
        supportContact: text(one.support_contact, 200),
        message: text(one.message_of_the_day, 2000),
        lockMinutes:
            Number(one.shared_lock_minutes) > 0 ? Number(one.shared_lock_minutes) : NO_ORGANISATION.lockMinutes,
    };
}

/** A `tel:` URL. The zero in "+41 (0)31" is not dialled. */
export function phoneUrl(phone: string): string {
    return `tel:${phone.replace(/^(\s*(?:\+|00)\d+\s*)\(0\)/, "$1").replace(/[^0-9+*#,]/g, "")}`;
}

/** Splits a text at its phone number: "IT service desk, 4455". Null if it contains none. */
export function splitAtPhone(text: string): { before: string; phone: string; after: string } | null {
    const found = /\+?\d[\d /().-]+\d/.exec(text);
    if (!found) return null;
    const [phone] = found;
    return { before: text.slice(0, found.index), phone, after: text.slice(found.index + phone.length) };
}
