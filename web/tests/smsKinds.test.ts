import { expect, test } from "vitest";
import { checkHost, checkTestNumber, checkUrl } from "../src/views/alerts/setup/providers/checks.ts";
import { settingsOf, textsOf } from "../src/views/alerts/setup/providers/smsKinds.ts";

test("an empty field keeps the saved headers of a gateway, unless they are to be removed", () => {
    const headers = (dropsHeaders: boolean) =>
        settingsOf({ preset: null, format: "json", reports: false, dropsHeaders, texts: textsOf(null) }, null).headers;

    expect(headers(false)).toBeNull();
    expect(headers(true)).toBe("");
});

test("a test number has to be an allowed one, however it is written", () => {
    for (const number of ["079 555 01 02", "+41 (0)79 555 01 02", "0041795550102", "41795550102", "06 12 34 56 78"])
        expect(checkTestNumber(number, "+41 7, +336")).toBeUndefined();
    expect(checkTestNumber("+41 079 555 01 02", "+417")).toBeUndefined();
    expect(checkTestNumber("011 41 79 555 01 02", "+1, +417")).toBeUndefined();
    expect(checkTestNumber("06 20 555 0102", "+3620")).toBeUndefined();

    for (const number of ["044 555 01 02", "+49 170 5550102"])
        expect(checkTestNumber(number, "+417")).toBe("adminProviders.numberNotAllowed");
    expect(checkTestNumber("079", "+417")).toBe("adminProviders.badPhone");
});

test("a mail server has no port, and an address has a scheme and no user", () => {
    expect(["smtp.example.org ", "::1", "smtp.example.org:587"].filter(checkHost)).toEqual(["smtp.example.org:587"]);
    expect(["http://sms:13013?to=a@b", "sms.org", "https://a:b@sms"].filter(checkUrl)).toEqual([
        "sms.org",
        "https://a:b@sms",
    ]);
});
