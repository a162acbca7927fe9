/** The recipients of an alert by status, one page at a time. */
import type { AlertsApi, Recipient, Schemas } from "./api.ts";

const PAGE_SIZE = 50;

/** Where a page starts: with the first of `statuses`, at the API's position `from`. */
export interface Position {
    statuses: readonly Schemas["Status"][];
    from: string;
}

/** The API lists one status at a time. A page continues with the next status where one ends. */
export async function recipientPage(
    api: Pick<AlertsApi, "recipients">,
    id: string,
    start: Position,
): Promise<{ recipients: Recipient[]; next: Position | null }> {
    // Somebody whose status changes between two requests is in both responses.
    const found = new Map<string, Recipient>();
    const page = (next: Position | null) => ({ recipients: [...found.values()], next });
    for (const [index, status] of start.statuses.entries()) {
        const statuses = start.statuses.slice(index);
        const from = index === 0 ? start.from : "";
        if (found.size >= PAGE_SIZE) return page({ statuses, from });
        const { recipients, next } = await api.recipients(id, { status, from, limit: String(PAGE_SIZE - found.size) });
        for (const recipient of recipients) found.set(recipient.person.user_id, recipient);
        if (next) return page({ statuses, from: next });
    }
    return page(null);
}
