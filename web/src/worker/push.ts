/** Displays pushes. Each one results in a notification, because Safari withdraws the permission otherwise. */
// biome-ignore lint/style/noRestrictedImports: the vault is shared with the page, and does not load the SDK
import { Vault } from "../client/session/vault.ts";
import {
    PUSH_API,
    PUSH_KEYS_ENTRY,
    PUSH_RECEIPT_ENTRY,
    PUSH_SETTINGS_ENTRY,
    type Push,
    type PushKey,
    type PushSettings,
    showsPush,
    WEB_PUSH,
} from "../model/push.ts";
import { CLIENT_PATHS } from "../model/route.ts";
import { CALL_LIST } from "../model/callList.ts";
import { closeCall, showCall } from "./callNotification.ts";
import { decrypt } from "./decrypt.ts";
import { dataOf, showMessage } from "./messageNotification.ts";

declare const self: ServiceWorkerGlobalScope;

/** The part of the stored session that is needed here. */
interface Session {
    userId: string;
    accessToken: string;
}

/** The time that an open page has to show its own notification, which knows all keys. */
const PAGE_MS = 1_500;
const DECRYPTION_MS = 8_000;
const REQUEST_MS = 8_000;
const ICON = "/icons/192.png";

const pause = (ms: number): Promise<undefined> => new Promise((resolve) => setTimeout(() => resolve(undefined), ms));

async function readVault() {
    const vault = await Vault.open();
    try {
        const [session, settings, keys, token] = await Promise.all([
            vault.get<Session>("session"),
            vault.get<PushSettings>(PUSH_SETTINGS_ENTRY),
            vault.get<PushKey[]>(PUSH_KEYS_ENTRY),
            vault.get<string>(PUSH_RECEIPT_ENTRY),
        ]);
        return session && settings ? { session, settings, keys: keys ?? [], token } : null;
    } finally {
        // An open connection would keep the page from deleting the vault.
        vault.close();
    }
}

async function post(path: string, body: unknown, headers: Record<string, string> = {}): Promise<void> {
    const signal = AbortSignal.timeout(REQUEST_MS);
    await fetch(path, { method: "POST", headers, body: JSON.stringify(body), signal }).catch(() => undefined);
}

/** Returns true if an open page has taken care of a message. */
async function isHandledByPage(push: Push): Promise<boolean> {
    const windows = (await self.clients.matchAll({ type: "window" })).filter((one) =>
        ["", ...CLIENT_PATHS].includes(new URL(one.url).pathname.split("/")[1] ?? ""),
    );
    if (windows.length === 0) return false;
    const isSafari = (await self.registration.pushManager.getSubscription())?.endpoint.includes(".apple.com/");
    if (isSafari) return false;
    if (windows.some((one) => one.focused)) return true;
    if (push.type === CALL_LIST) return false;
    await pause(PAGE_MS);
    const shown = await self.registration.getNotifications({ tag: push.room_id });
    return shown.some((one) => showsPush(dataOf(one), push));
}

/** `files` are those of this version. */
export async function receivePush(push: Push, files: readonly string[]): Promise<void> {
    const stored = await readVault().catch(() => null);
    // Nobody is signed in, so the notification reveals nothing.
    if (!stored) return self.registration.showNotification("Alphorn", { icon: ICON });
    const { session, settings, keys, token } = stored;
    if (push.ack_token) {
        const headers = { Authorization: `Bearer ${session.accessToken}` };
        await post(`/_matrix/client/unstable/${WEB_PUSH}/pushers/ack`, push, headers);
        return self.registration.showNotification("Alphorn", { body: settings.texts.activated, icon: ICON });
    }
    const isHandled = await isHandledByPage(push);
    if (push.type === CALL_LIST) await (isHandled ? closeCall(push) : showCall(push, settings, ICON));
    else if (!isHandled) await show(push, settings, keys, files);
    const alert = push.content?.["io.alphorn.alert"] as { id?: string; notice?: string } | undefined;
    const isAlert = alert?.notice === "alert" && push.sender === session.userId.replace(/^@[^:]*/, "@_alerts");
    // The access token may have expired, and refreshing it here would race with the page.
    await post(`${PUSH_API}/confirm`, { token, alert_id: isAlert ? alert.id : undefined });
}

async function show(push: Push, settings: PushSettings, keys: PushKey[], files: readonly string[]): Promise<void> {
    const content =
        push.type === "m.room.encrypted"
            ? await Promise.race([decrypt(push, keys, files).catch(() => undefined), pause(DECRYPTION_MS)])
            : push.content;
    await showMessage(push, content, settings, ICON);
    if (push.counts) await self.navigator.setAppBadge?.(push.counts.unread).catch(() => undefined);
}
