import { expect, test } from "vitest";
import { callDurations, CALL_MEMBER, CALL_NOTIFICATION } from "../src/model/callDuration.ts";
import { OPEN_RULES, parseCallRules, reopened, roleOf, withHeard } from "../src/model/callRules.ts";
import { CameraSteps } from "../src/model/cameraSteps.ts";
import { rotationDueIn } from "../src/model/keyRotation.ts";
import { meetingCode, parseAddresses } from "../src/model/meetings.ts";
import { bestColumns } from "../src/model/tileLayout.ts";

test("a link survives what messengers append", () => {
    expect(["#/meet/ab1.", "#/meet/ab1?utm=x", "#/meet/ab1)", "#/meeting"].map(meetingCode)).toEqual([
        "ab1",
        "ab1",
        "ab1",
        null,
    ]);
});

test.each([
    "a@x.ch, b@y.ch",
    "a@x.ch;b@y.ch;",
    "a@x.ch\tb@y.ch\r\na@x.ch",
    'Meier, Anna <a@x.ch>; "Lüthi, Beat (b@old)" <b@y.ch>',
    "mailto:a@x.ch, Beat Lüthi <b@y.ch>",
])("addresses are found in %j", (text) => {
    expect(parseAddresses(text)).toEqual({ addresses: ["a@x.ch", "b@y.ch"], invalid: null });
});

test("a word that is no address is named", () => {
    expect(parseAddresses("a@x.ch, b.y.ch").invalid).toBe("b.y.ch");
});

test("exceptions override the mode, and hosts are always heard", () => {
    const hall = withHeard(parseCallRules({ mode: "presenters" }), "@a:x", true);
    expect([roleOf(hall, "@a:x", false), roleOf(hall, "@b:x", false), roleOf(hall, "@b:x", true)]).toEqual([
        "speaker",
        "listener",
        "speaker",
    ]);
    expect(withHeard(hall, "@a:x", false).people).toEqual({});
    expect(reopened({ ...hall, ended: true })).toEqual(hall);
    expect(roleOf(withHeard(OPEN_RULES, "@a:x", false), "@a:x", false)).toBe("muted");
    expect(parseCallRules({ mode: "muted", people: { "@a:x": 1 } })).toEqual(OPEN_RULES);
});

test("a large call replaces keys once a minute, and at once after a removal", () => {
    const use = { ageMs: 20_000, devices: 3, hasNewcomer: false, hasLeaver: false, hasExpelled: false };
    const changes = [
        {},
        { hasLeaver: true },
        { hasNewcomer: true },
        { hasNewcomer: true, ageMs: 500 },
        { hasLeaver: true, hasExpelled: true },
    ];
    expect(changes.map((change) => rotationDueIn({ ...use, ...change }))).toEqual([null, 0, 0, null, 0]);
    expect(changes.map((change) => rotationDueIn({ ...use, devices: 500, ...change }))).toEqual([
        null,
        40_000,
        null,
        null,
        0,
    ]);
});

test("the camera steps down quickly, and up ever more slowly", () => {
    const steps = new CameraSteps(8);
    const after = (seconds: number, isOverloaded: boolean): number => {
        for (let second = 0; second < seconds; second++) steps.sample(isOverloaded);
        return steps.step;
    };
    expect([after(1, true), after(1, false), after(2, true), after(30, true)]).toEqual([0, 0, 1, 3]);
    expect([after(60, false), after(5, true), after(60, false), after(60, false)]).toEqual([2, 3, 3, 2]);
    expect(new CameraSteps(2).step).toBe(1);
});

test("tiles stand side by side on a wide screen, and above each other on a phone", () => {
    expect([1, 2, 4, 9].map((count) => bestColumns(count, 1334, 620))).toEqual([1, 2, 2, 3]);
    expect([1, 2, 3, 8].map((count) => bestColumns(count, 374, 630))).toEqual([1, 1, 1, 2]);
});

test("a call lasts from the answer until the last has left", () => {
    const event = (type: string, key: string, at: number, content = {}) => ({
        getId: () => key,
        getType: () => type,
        getStateKey: () => key,
        getSender: () => `@${key}`,
        getTs: () => at,
        getContent: () => content,
    });
    const join = (key: string, at: number) => event(CALL_MEMBER, key, at, { device_id: "D" });
    const leave = (key: string, at: number) => event(CALL_MEMBER, key, at);
    const missed = [join("a", 1), event(CALL_NOTIFICATION, "$missed", 2), leave("a", 9)];
    const answered = [join("a", 10), event(CALL_NOTIFICATION, "$answered", 11), join("b", 15), leave("a", 70)];
    expect([...callDurations([...missed, ...answered])]).toEqual([]);
    expect([
        ...callDurations([...missed, ...answered, event("m.room.member", "@b", 75, { membership: "ban" })]),
    ]).toEqual([["$answered", 60]]);
});
