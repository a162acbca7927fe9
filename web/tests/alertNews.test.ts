import { expect, test } from "vitest";
import type { InboxEntry } from "../src/client/alerts/api.ts";
import { AlertNews, NEED_HELP, roundOf } from "../src/client/alerts/news.ts";

const ME = "@anna:x";
const OFFICER = { user_id: "@mirjam:x", name: "Mirjam" };
const SAFE = { answer: { choice: 1, at: 10 } };
const IN_NEED = { answer: { choice: NEED_HELP, at: 10 } };

const entry = (own: object, alert: object = {}): InboxEntry =>
    ({
        round: 1,
        ...own,
        alert: { id: "a", severity: "critical", drill: false, check_in: true, sender: OFFICER, updates: [], ...alert },
    }) as unknown as InboxEntry;
const updated = (...times: number[]) => ({ updates: times.map((at) => ({ text: "Use stair B", at })) });
const closed = (ending: string, by: string | null = OFFICER.user_id) => ({ closure: { ending, by, note: "" } });
const kinds = (news: AlertNews): string[] => news.getSnapshot().map(({ kind }) => kind);

function after(...states: InboxEntry[]): AlertNews {
    const news = new AlertNews(ME);
    for (const state of states) news.receive([state]);
    return news;
}

test.each<[string, InboxEntry[], string[]]>([
    ["an update after the answer", [entry(SAFE), entry(SAFE, updated(20))], ["update"]],
    ["an update while the app was closed", [entry(SAFE, updated(20))], ["update"]],
    ["an update that crossed the answer", [entry({}), entry(SAFE, updated(9))], ["update"]],
    ["an update that the alert has shown", [entry({}, updated(5)), entry(SAFE, updated(5))], []],
    [
        "an update to somebody who is not needed",
        [entry(IN_NEED, { ...updated(20), check_in: false, filled: true })],
        [],
    ],
    ["a call for help", [entry({}), entry(IN_NEED)], ["help"]],
    ["the second answer of another alert", [entry(IN_NEED, { check_in: false })], []],
    ["the all-clear", [entry(IN_NEED), entry(IN_NEED, closed("ended"))], ["ended"]],
    ["a withdrawal", [entry({}), entry({}, closed("withdrawn"))], ["withdrawn"]],
    [
        "an official warning that its authority has replaced",
        [
            entry(SAFE),
            entry(SAFE, { sender: { user_id: "source:cap:met" }, closure: { ending: "ended", note: "Replaced" } }),
        ],
        [],
    ],
    ["an expiry", [entry(SAFE), entry(SAFE, closed("expired", null))], []],
    ["an automatic end", [entry(SAFE), entry(SAFE, closed("ended", null))], []],
    ["one's own all-clear", [entry(SAFE), entry(SAFE, closed("ended", ME))], []],
    ["a past alert", [entry(SAFE, closed("ended"))], []],
])("the news of %s", (_, states, expected) => {
    expect(kinds(after(...states))).toEqual(expected);
});

test("confirmed news returns only when something has changed", () => {
    const news = after();
    const helped = { ...IN_NEED, helper: OFFICER };

    for (const state of [entry(IN_NEED), entry(helped), entry(helped, updated(20)), entry(helped, closed("ended"))]) {
        news.receive([state]);
        expect(kinds(news)).toHaveLength(1);

        news.confirm(state);
        news.receive([state]);
        expect(kinds(news)).toEqual([]);
    }
});

test("an update brings a postponed alert back", () => {
    expect(roundOf(entry({}, updated(5)))).not.toBe(roundOf(entry({})));
});
