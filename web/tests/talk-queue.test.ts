import { describe, expect, it } from "vitest";
import { TalkQueue } from "../src/model/talkQueue.ts";

describe("push-to-talk", () => {
    it("lets the same person speak on all devices if two press together", () => {
        for (const arrivals of [
            ["ben", "carla"],
            ["carla", "ben"],
        ]) {
            const queue = new TalkQueue();
            for (const device of arrivals) queue.note(device, 1, 0);
            queue.note("anna", queue.nextNumber(), 0);
            expect(queue.advance(0)).toEqual(["ben", "carla", "anna"]);
        }
    });

    it("lets nobody take or keep the turn with forged numbers", () => {
        const queue = new TalkQueue();
        queue.note("mallory", 999_999_999_999_999, 0);
        expect(queue.nextNumber()).toBe(1e9);
        queue.note("anna", queue.nextNumber(), 2_000);
        for (const number of [0, 1, 0]) {
            queue.note("mallory", number, 3_500);
            expect(queue.advance(3_500)).toEqual(["anna", "mallory"]);
        }
    });

    it("ends a turn after a minute, or when the device is gone", () => {
        const queue = new TalkQueue();
        for (let now = 0; now <= 70_000; now += 1_000) {
            queue.note("anna", 1, now);
            if (now <= 62_000) queue.note("ben", 2, now);
            expect(queue.advance(now)[0]).toBe(now < 60_000 ? "anna" : now <= 66_000 ? "ben" : undefined);
        }
    });
});
