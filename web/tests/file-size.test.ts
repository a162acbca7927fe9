import { expect, test } from "vitest";
import { formatSize } from "../src/model/files.ts";

test("the size of a small file has a plural", () => {
    expect([1, 616, 1500].map((bytes) => formatSize(bytes, "en"))).toEqual(["1 byte", "616 bytes", "1.5 kB"]);
    expect(formatSize(616, "fr")).toMatch(/^616\soctets$/);
});
