import { expect, test } from "vitest";
import { isRefusal, toFailure } from "../src/client/failures.ts";

test.each([
    ["Chromium", "Failed to fetch"],
    ["Chromium", "network error"],
    ["Chromium", "Failed to fetch dynamically imported module: https://example.org/assets/Help.js"],
    ["Firefox", "NetworkError when attempting to fetch resource."],
    ["Firefox", "Error in input stream"],
    ["Firefox", "Content-Length header of network response exceeds response Body."],
    ["Safari", "Load failed"],
    ["Safari", "Importing a module script failed."],
    ["Safari", "Die Netzwerkverbindung wurde unterbrochen."],
    ["the failover", "no node answers"],
    ["the failover", "cannot refresh the access token"],
])("a lost connection in %s counts as offline: %s", (_source, message) => {
    expect(toFailure(new TypeError(message)).kind).toBe("offline");
});

test.each([
    ["Chromium", "Cannot read properties of undefined (reading 'id')"],
    ["Chromium", "e.fetch is not a function"],
    ["Chromium", "Failed to execute 'fetch' on 'Window': Invalid name"],
    ["Firefox", 'can\'t access property "id", e is null'],
    ["Firefox", "Node.appendChild: Argument 1 does not implement interface Node."],
    ["Safari", "undefined is not an object (evaluating 'e.id')"],
    ["Safari", "Attempted to assign to readonly property."],
])("a bug in %s does not blame the connection, and what waits is tried again: %s", (_source, message) => {
    const bug = new TypeError(message);

    expect(toFailure(bug).kind).toBe("unknown");
    expect(isRefusal(bug)).toBe(false);
    expect(isRefusal(toFailure(bug))).toBe(false);
});
