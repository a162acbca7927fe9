import { describe, expect, it } from "vitest";
import {
    isQuiet,
    QUIET_DEFAULT,
    parseQuietHours,
    decideNotification,
    NOTIFICATION_DEFAULTS,
    type IncomingMessage,
    type NotificationContext,
} from "../src/model/notifications.ts";
import { isSilentPush } from "../src/model/push.ts";

const message: IncomingMessage = {
    roomId: "!a",
    roomName: "Ward 4B",
    at: 1,
    eventId: "$1",
    sender: { id: "@b:x", name: "Beat" },
    direct: false,
    preview: { kind: "text", sender: "Beat", own: false, text: "hello" },
    notify: true,
    highlight: false,
    priority: false,
};
const away: NotificationContext = { quiet: false, focused: false, seen: false, preferences: NOTIFICATION_DEFAULTS };

describe("notifications", () => {
    it("of a silent alert appear without a sound, whether the client is open or closed", () => {
        const alert = { notice: "update", headline: "Lockdown", silent: true };
        expect(decideNotification({ ...message, priority: true, alert }, away)).toMatchObject({
            banner: true,
            tone: null,
        });

        const push = { "io.alphorn.priority": "urgent" };
        expect(isSilentPush(push, { sounds: false })).toBe(false);
        expect(isSilentPush({ ...push, "io.alphorn.silent": true }, { sounds: true })).toBe(true);
        expect(isSilentPush({ content: { "io.alphorn.alert": alert } }, { sounds: true })).toBe(true);
    });

    it("depend on whether the window has the focus", () => {
        expect(decideNotification(message, away)).toEqual({ banner: true, inApp: false, tone: "message" });
        expect(decideNotification(message, { ...away, focused: true })).toEqual({
            banner: false,
            inApp: false,
            tone: "message",
        });
        expect(decideNotification(message, { ...away, focused: true, seen: true })).toEqual({
            banner: false,
            inApp: false,
            tone: null,
        });
    });
    it("have a different sound for each importance", () => {
        expect(decideNotification({ ...message, direct: true }, away).tone).toBe("mention");
        expect(decideNotification({ ...message, highlight: true }, away).tone).toBe("mention");
        expect(decideNotification({ ...message, highlight: true, priority: true }, away).tone).toBe("priority");
        expect(
            decideNotification(message, { ...away, preferences: { ...NOTIFICATION_DEFAULTS, sounds: false } }).tone,
        ).toBeNull();
    });
    it("follow the push rules", () => {
        expect(decideNotification({ ...message, notify: false }, away)).toEqual({
            banner: false,
            inApp: false,
            tone: null,
        });
    });
    it("are silent during quiet hours, except priority messages", () => {
        const quiet = { ...away, quiet: true };
        expect(decideNotification({ ...message, highlight: true, direct: true }, quiet).tone).toBeNull();
        expect(decideNotification({ ...message, priority: true }, quiet)).toEqual({
            banner: true,
            inApp: false,
            tone: "priority",
        });
        expect(decideNotification({ ...message, priority: true }, { ...quiet, focused: true })).toEqual({
            banner: false,
            inApp: true,
            tone: "priority",
        });
    });
});

describe("quiet hours", () => {
    const at = (hours: number, minutes = 0): Date => new Date(2026, 10, 23, hours, minutes);
    it("can pass midnight", () => {
        const night = { ...QUIET_DEFAULT, on: true };
        expect([21, 22, 2, 5, 6, 12].map((hour) => isQuiet(night, at(hour)))).toEqual([
            false,
            true,
            true,
            true,
            false,
            false,
        ]);
        const noon = { ...night, from: "12:00", to: "13:30" };
        expect([
            isQuiet(noon, at(11, 59)),
            isQuiet(noon, at(12)),
            isQuiet(noon, at(13, 29)),
            isQuiet(noon, at(13, 30)),
        ]).toEqual([false, true, true, false]);
        expect(isQuiet({ ...night, on: false }, at(23))).toBe(false);
    });
    it("can be started manually", () => {
        const now = at(12);
        expect(isQuiet({ ...QUIET_DEFAULT, until: now.getTime() + 1 }, now)).toBe(true);
        expect(isQuiet({ ...QUIET_DEFAULT, until: now.getTime() - 1 }, now)).toBe(false);
    });
    it("are validated", () => {
        expect(parseQuietHours(undefined)).toEqual(QUIET_DEFAULT);
        expect(parseQuietHours({ on: "yes", from: "25:00", to: 6, until: "x" })).toEqual(QUIET_DEFAULT);
        expect(parseQuietHours({ on: true, from: "20:15", to: "06:30", until: 5 })).toEqual({
            on: true,
            from: "20:15",
            to: "06:30",
            until: 5,
        });
    });
});
