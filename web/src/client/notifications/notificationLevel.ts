/** The notification level of a room, stored in the push rules of the account, so that all devices agree. A timed mute overrides it. */
import { ConditionKind, PushRuleKind, type IPushRule, type MatrixClient } from "matrix-js-sdk";
import { withFailure } from "../request.ts";
import { serverNow } from "../serverTime.ts";
import { setTimedMuteEnd, timedMuteEnd } from "./timedMutes.ts";

export type NotificationLevel = "usual" | "all" | "mentions" | "none";

const notifies = (rule: IPushRule): boolean => (rule.actions ?? []).includes("notify" as never);

function muteRule(client: MatrixClient, roomId: string): IPushRule | undefined {
    return client.pushRules?.global.override?.find(
        (rule) => rule.rule_id === roomId && rule.enabled && !notifies(rule),
    );
}

function levelOfRules(client: MatrixClient, roomId: string): NotificationLevel {
    if (muteRule(client, roomId)) return "none";
    const rule = client.pushRules ? client.getRoomPushRule("global", roomId) : undefined;
    if (!rule?.enabled) return "usual";
    return notifies(rule) ? "all" : "mentions";
}

/** The level that is in force. */
export function notificationLevel(client: MatrixClient, roomId: string): NotificationLevel {
    return timedMuteEnd(client, roomId) === null ? levelOfRules(client, roomId) : "none";
}

/** When a mute ends by itself; null if the room is not muted, or muted until the user ends it. */
export function mutedUntil(client: MatrixClient, roomId: string): number | null {
    return muteRule(client, roomId) ? null : timedMuteEnd(client, roomId);
}

/** Replaces any mute. The room then returns to the level that it had before it was muted. */
export function muteFor(client: MatrixClient, roomId: string, durationMs: number): Promise<void> {
    return withFailure(async () => {
        await setTimedMuteEnd(client, roomId, serverNow() + durationMs);
        await deleteMuteRule(client, roomId);
    });
}

/** Returns to the level that the room had before it was muted. */
export function unmute(client: MatrixClient, roomId: string): Promise<void> {
    return withFailure(async () => {
        await endTimedMute(client, roomId);
        await deleteMuteRule(client, roomId);
    });
}

async function endTimedMute(client: MatrixClient, roomId: string): Promise<void> {
    if (timedMuteEnd(client, roomId) !== null) await setTimedMuteEnd(client, roomId, null);
}

async function deleteMuteRule(client: MatrixClient, roomId: string): Promise<void> {
    if (muteRule(client, roomId)) await client.deletePushRule("global", PushRuleKind.Override, roomId);
}

export async function setNotificationLevel(
    client: MatrixClient,
    roomId: string,
    level: NotificationLevel,
): Promise<void> {
    if (levelOfRules(client, roomId) === level) return withFailure(() => endTimedMute(client, roomId));
    await withFailure(async () => {
        if (level === "none") {
            await client.addPushRule("global", PushRuleKind.Override, roomId, {
                conditions: [{ kind: ConditionKind.EventMatch, key: "room_id", pattern: roomId }],
                actions: [],
            });
        } else if (level === "usual") {
            if (client.getRoomPushRule("global", roomId))
                await client.deletePushRule("global", PushRuleKind.RoomSpecific, roomId);
        } else {
            await client.addPushRule("global", PushRuleKind.RoomSpecific, roomId, {
                actions: (level === "all" ? ["notify", { set_tweak: "sound", value: "default" }] : []) as never,
            });
        }
        if (level !== "none") await deleteMuteRule(client, roomId);
        await endTimedMute(client, roomId);
    });
}
