/** Entering with the link that a newcomer gets during an outage. Does not load the SDK. */
import { failureOf } from "../failures.ts";
import { ensureFreeSpace, markAsEntry, requestJson, saveSession, type Session } from "./session.ts";

const REFUSALS = ["wrong_name", "sent_again", "invalid_link"] as const;

export type EntryRefusal = (typeof REFUSALS)[number];

export async function enter(code: string, name: string, deviceName: string): Promise<Session | EntryRefusal> {
    await ensureFreeSpace();
    const body = { code, name, initial_device_display_name: deviceName };
    const { status, answer } = await requestJson("/_alphorn/v1/alerts/entry/session", body);
    if (status === 200) return markAsEntry(await saveSession(answer, { shared: false, credentials: {} }));

    const reason = answer["io.alphorn.reason"];
    const refusal = REFUSALS.find((known) => known === reason);
    if (refusal) return refusal;
    throw failureOf(answer.errcode, answer.retry_after_ms, reason);
}
