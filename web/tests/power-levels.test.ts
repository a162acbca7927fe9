import { expect, test } from "vitest";
import {
    countRoleManagers,
    isCustomLevel,
    levelOf,
    isAllowed,
    mayActOn,
    mayAssignLevel,
    requiredLevel,
    parsePowerLevels,
    roleOf,
    withLevel,
    withRequiredLevel,
} from "../src/model/powerLevels.ts";

const content = {
    users: { "@a:x": 100, "@m:x": 50, "@c:x": 60, "@old:x": "75", "@bad:x": 1.5 },
    events: { "m.room.name": 50, "m.room.power_levels": 100 },
    kick: 50,
    other: "kept",
};
const powers = parsePowerLevels(content, "@a:x", []);

test("levels, roles, and custom levels", () => {
    expect(roleOf(powers, "@a:x")).toBe("administrator");
    expect(roleOf(powers, "@m:x")).toBe("moderator");
    expect([roleOf(powers, "@c:x"), isCustomLevel(powers, 60)]).toEqual(["moderator", true]);
    expect(levelOf(powers, "@old:x")).toBe(75);
    expect(levelOf(powers, "@bad:x")).toBe(0);
    expect(roleOf(powers, "@n:x")).toBe("member");
    expect(levelOf(powers, "constructor")).toBe(0);
});

test("members who cannot send messages are readers", () => {
    const quiet = parsePowerLevels({ ...content, events_default: 50 }, null, []);
    expect(roleOf(quiet, "@n:x")).toBe("reader");
    expect(isAllowed(quiet, "@m:x", "write")).toBe(true);
});

test("defaults apply to a room without power levels", () => {
    const none = parsePowerLevels(null, "@a:x", []);
    expect(levelOf(none, "@a:x")).toBe(100);
    expect(requiredLevel(none, "name")).toBe(0);
    expect(requiredLevel(parsePowerLevels({}, null, []), "name")).toBe(50);
});

test("creators of newer rooms have unlimited power, which nobody can change", () => {
    const owned = parsePowerLevels(content, "@o:x", ["@o:x"]);
    expect(roleOf(owned, "@o:x")).toBe("owner");
    expect(mayActOn(owned, "@a:x", "@o:x", "ban")).toBe(false);
    expect(mayAssignLevel(owned, "@o:x", "@o:x", 100)).toBe(false);
    expect(mayAssignLevel(owned, "@o:x", "@a:x", 0)).toBe(true);
});

test("users can moderate those with a lower level, and assign levels up to their own", () => {
    expect(mayActOn(powers, "@m:x", "@n:x", "remove")).toBe(true);
    expect(mayActOn(powers, "@m:x", "@c:x", "remove")).toBe(false);
    expect(mayAssignLevel(powers, "@a:x", "@m:x", 100)).toBe(true);
    expect(mayAssignLevel(powers, "@a:x", "@a:x", 0)).toBe(true);
    expect(mayAssignLevel(powers, "@m:x", "@n:x", 50)).toBe(false);
    expect(countRoleManagers(powers, "@a:x", 0)).toBe(0);
});

test("changes preserve everything else", () => {
    expect(withLevel(content, "@m:x", 0)).toMatchObject({ other: "kept", users: { "@c:x": 60 } });
    expect(withLevel(content, "@m:x", 0).users as object).not.toHaveProperty("@m:x");
    expect(withRequiredLevel(content, "remove", 100)).toMatchObject({ kick: 100, other: "kept" });
    expect(withRequiredLevel(content, "topic", 100)).toMatchObject({
        events: { "m.room.name": 50, "m.room.topic": 100 },
    });
    expect(withRequiredLevel({ events: { "m.room.message": 10 } }, "write", 50)).toEqual({
        events: { "m.room.message": 50 },
    });
});

test("where only moderators write, everybody reacts, unless the room has a rule for that", () => {
    const after = (events: object) => withRequiredLevel({ events }, "write", 50);

    expect(after({ "m.room.name": 100 })).toMatchObject({
        events_default: 50,
        events: { "m.reaction": 0, "m.room.name": 100 },
    });
    expect(after({ "m.reaction": 50 })).toMatchObject({ events: { "m.reaction": 50 } });
});
