import { expect, test } from "vitest";
import { settingsOf, textsOf } from "../src/views/alerts/setup/providers/smsKinds.ts";

test("an empty field keeps the saved headers of a gateway, unless they are to be removed", () => {
    const headers = (dropsHeaders: boolean) =>
        settingsOf({ preset: null, format: "json", reports: false, dropsHeaders, texts: textsOf(null) }, null).headers;

    expect(headers(false)).toBeNull();
    expect(headers(true)).toBe("");
});
