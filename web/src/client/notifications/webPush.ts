/** The browser's push subscription, and the pusher that leads to it (MSC4174). */
import type { AlphornClient } from "../client.ts";
import {
    PUSH_KEYS_ENTRY,
    PUSH_RECEIPT_ENTRY,
    PUSH_SETTINGS_ENTRY,
    type PushSettings,
    WEB_PUSH,
} from "../../model/push.ts";
import { pushApi } from "./pushDevices.ts";
import { request } from "../request.ts";
import { openVault } from "../session/session.ts";
import { logged } from "../../model/failureLog.ts";

const APP_ID = "io.alphorn.web";
/** Without internet, browsers wait for their push service for a very long time. */
const SUBSCRIBE_MS = 20_000;

interface Pusher {
    app_id: string;
    pushkey: string;
    activated?: boolean;
}

/** A shared workstation must not show the messages of somebody who has left. */
export function canReceivePush({ session }: AlphornClient): boolean {
    return !session.shared && "PushManager" in globalThis && "serviceWorker" in navigator;
}

function decodeKey(text: string): Uint8Array<ArrayBuffer> {
    return Uint8Array.from(atob(text.replaceAll("-", "+").replaceAll("_", "/")), (sign) => sign.charCodeAt(0));
}

async function subscribe(vapid: string): Promise<PushSubscription> {
    const { pushManager } = await navigator.serviceWorker.ready;
    const key = decodeKey(vapid);
    const old = await pushManager.getSubscription();
    if (old && String(new Uint8Array(old.options.applicationServerKey ?? [])) === String(key)) return old;
    await old?.unsubscribe();
    return pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: key });
}

export async function savePushSettings(settings: PushSettings): Promise<void> {
    await (await openVault()).put(PUSH_SETTINGS_ENTRY, settings);
}

/** Subscribes, and sets the pusher unless it is active. Returns false if the browser's push service cannot be used. */
export async function enablePush({ sdk, session }: AlphornClient, language: string): Promise<boolean> {
    type Capabilities = { capabilities: Record<string, { vapid?: string } | undefined> };
    const vapid = (await request<Capabilities>(sdk, "GET", "/capabilities")).capabilities[WEB_PUSH]?.vapid;
    const timeout = new Promise<null>((resolve) => setTimeout(() => resolve(null), SUBSCRIBE_MS));
    const subscription = vapid ? await Promise.race([subscribe(vapid).catch(logged("webPush", null)), timeout]) : null;
    const { endpoint, keys } = subscription?.toJSON() ?? {};
    if (!keys) return false;
    const { token } = await pushApi(sdk).createReceiptToken();
    await (await openVault()).put(PUSH_RECEIPT_ENTRY, token);
    const { pushers } = await request<{ pushers: Pusher[] }>(sdk, "GET", "/pushers");
    if (pushers.some((one) => one.app_id === APP_ID && one.pushkey === keys.p256dh && one.activated)) return true;
    const device = await sdk.getDevice(session.deviceId).catch(logged("webPush", null));
    await request(sdk, "POST", "/pushers/set", {
        kind: WEB_PUSH,
        app_id: APP_ID,
        pushkey: keys.p256dh,
        app_display_name: "Alphorn",
        device_display_name: device?.display_name ?? session.deviceId,
        lang: language,
        data: { url: endpoint, auth: keys.auth },
    });
    return true;
}

export async function disablePush({ sdk }: AlphornClient): Promise<void> {
    const subscription = await (await navigator.serviceWorker.getRegistration())?.pushManager.getSubscription();
    const pushkey = subscription?.toJSON().keys?.p256dh;
    if (pushkey) await request(sdk, "POST", "/pushers/set", { kind: null, app_id: APP_ID, pushkey });
    await subscription?.unsubscribe();
    await (await openVault()).remove(PUSH_KEYS_ENTRY);
}
