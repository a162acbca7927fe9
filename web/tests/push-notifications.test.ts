import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { type Push, type PushSettings, showsPush } from "../src/model/push.ts";
import { closeExpired, showMessage } from "../src/worker/messageNotification.ts";

interface Shown extends NotificationOptions {
    title: string;
    renotify?: boolean;
}

const settings: PushSettings = {
    showsText: true,
    sounds: true,
    texts: {
        from: "{name} in {room}",
        priority: "Priority: {from}",
        newMessage: "New message",
        invitation: "Invitation",
        activated: "On",
    },
    changeTexts: { correction: "Correction: {text}", corrected: "Corrected", deleted: "Deleted" },
};

const about = { room_id: "!ward", room_name: "Ward", event_id: "$dose", "io.alphorn.at": 100 };
const original: Push = { ...about, sender: "@ben:x", content: { body: "25000 IU" }, "io.alphorn.as_of": 101 };
const correction: Push = {
    ...original,
    content: { body: "* 2500 IU", "m.new_content": { body: "2500 IU" } },
    "io.alphorn.edited_at": 200,
    "io.alphorn.as_of": 201,
};
const deletion: Push = { ...about, "io.alphorn.deleted": true, "io.alphorn.replaces": 200, "io.alphorn.as_of": 301 };

/** The notifications on the screen, by tag, and how many were shown. */
const screen = new Map<string, Shown>();
let shownCount = 0;

const receive = (push: Push, changed: Partial<PushSettings> = {}): Promise<void> =>
    showMessage(push, push.content, { ...settings, ...changed }, "");

beforeEach(() => {
    screen.clear();
    shownCount = 0;
    vi.useFakeTimers({ toFake: ["Date"], now: 1_000 });

    const registration = {
        async showNotification(title: string, options: NotificationOptions) {
            await new Promise(setImmediate);
            screen.set(options.tag ?? "", { ...options, title });
            shownCount += 1;
        },
        getNotifications: async ({ tag }: GetNotificationOptions = {}) =>
            [...screen]
                .filter(([own]) => tag === undefined || own === tag)
                .map(([own, shown]) => ({ ...shown, close: () => screen.delete(own) })),
    };
    vi.stubGlobal("self", { registration, navigator });
});

afterEach(() => {
    vi.useRealTimers();
    vi.unstubAllGlobals();
});

describe("the notification of a closed app", () => {
    it("is replaced by a correction, which sounds and names the original message", async () => {
        await receive(original);
        expect(screen.get("!ward")?.body).toBe("25000 IU");

        await receive(correction);
        expect([...screen.values()]).toMatchObject([
            {
                title: "ben in Ward",
                body: "Correction: 2500 IU",
                renotify: true,
                silent: false,
                data: { roomId: "!ward", eventId: "$dose", at: 100 },
            },
        ]);
    });

    it.each<[string, Push, Partial<PushSettings>]>([
        ["cannot be decrypted", { ...correction, content: undefined }, {}],
        ["has no new content", { ...correction, content: { body: "25000 IU", "m.new_content": 5 } }, {}],
        ["must not be shown", correction, { showsText: false }],
        [
            "has a spoiler",
            { ...correction, content: { "m.new_content": { body: "a", formatted_body: "<span data-mx-spoiler>" } } },
            {},
        ],
    ])("shows a notice if the edit %s", async (_, push, changed) => {
        await receive(original);
        await receive(push, changed);
        expect(screen.get("!ward")?.body).toBe("Corrected");
    });

    it("marks changes before the page has saved their texts", async () => {
        await receive(correction, { changeTexts: undefined });
        expect(screen.get("!ward")?.body).toBe("✏️ 2500 IU");
    });

    it("of an urgent message stays on the screen when it is corrected, but not when it is deleted", async () => {
        await receive({ ...original, "io.alphorn.priority": "urgent" });
        await receive(correction, { sounds: false });
        expect(screen.get("!ward")).toMatchObject({ title: "ben in Ward", requireInteraction: true, silent: true });

        await receive(deletion);
        expect(screen.get("!ward")).toMatchObject({
            title: "Ward",
            body: "Deleted",
            requireInteraction: false,
            renotify: false,
            silent: true,
        });
    });

    it.each<[Push[], string]>([
        [[original, correction], "Correction: 2500 IU"],
        [[correction, original], "Correction: 2500 IU"],
        [[original, deletion, correction], "Deleted"],
        [[deletion, correction, original], "Deleted"],
        [[correction, { ...original, "io.alphorn.replaces": 200, "io.alphorn.as_of": 301 }], "25000 IU"],
    ])("ends in the present form if pushes arrive at once and in any order (%#)", async (pushes, body) => {
        await Promise.all(pushes.map((push) => receive(push)));
        expect(screen.get("!ward")?.body).toBe(body);
        expect(shownCount).toBe(pushes.length);
    });

    it("of a later message outlasts the deletion of an earlier one", async () => {
        await receive({ ...original, event_id: "$later", "io.alphorn.at": 250, content: { body: "later" } });
        await receive(deletion);
        expect(screen.get("!ward")).toMatchObject({ body: "later", silent: true, data: { eventId: "$later" } });
    });

    it("does not outlive its message", async () => {
        const brief = { ...original, "io.alphorn.expires_at": 2_000 };
        await receive(brief);
        await receive({ ...original, room_id: "!other" });
        await closeExpired();
        expect([...screen.keys()]).toEqual(["!ward", "!other"]);

        vi.setSystemTime(2_000);
        await closeExpired();
        expect([...screen.keys()]).toEqual(["!other"]);

        await receive(brief);
        await closeExpired();
        expect(screen.get("!ward")?.body).toBe("New message");
    });

    it("is left to an open page only if that shows the same form", () => {
        const ofPage = { eventId: "$dose" };
        expect([original, correction, deletion].map((push) => showsPush(ofPage, push))).toEqual([true, false, false]);
        expect(showsPush({ ...ofPage, editedAt: 200 }, correction)).toBe(true);
    });
});
