import { expect, test } from "vitest";
import { baseUrlOf, isDomain, isLocalUrl, isServerName, serverNameOf } from "../src/model/serverName.ts";

test("a pasted URL becomes a server name", () => {
    expect(serverNameOf(" https://Spital.Example/chat?x ")).toBe("spital.example");
    expect(serverNameOf("spital.example")).toBe("spital.example");
});

test("a server name is a host, with or without a port", () => {
    for (const name of ["localhost", "a.example:8448", "10.0.0.1", "[::1]"])
        expect(isServerName(name), name).toBe(true);
    for (const name of ["", "my server", "zürich.example", "anna@example.org", "a:b"])
        expect(isServerName(name), name).toBe(false);
});

test("only domains can be found by other servers", () => {
    for (const name of ["spital.example", "a.b-c.ch", "xn--bcher-kva.example"]) expect(isDomain(name), name).toBe(true);
    for (const name of ["localhost", "server", "10.0.0.1", "-a.example", "a..b", ""])
        expect(isDomain(name), name).toBe(false);
});

test("addresses are completed, and those of the machine itself are recognised", () => {
    expect(baseUrlOf("chat.example")).toBe("https://chat.example");
    expect(baseUrlOf("https://chat.example:8448/")).toBe("https://chat.example:8448");
    for (const bad of ["", "ftp://chat.example", "https://a.example/?x=1", "https://a b"])
        expect(baseUrlOf(bad), bad).toBeNull();
    expect(isLocalUrl("https://localhost:8448")).toBe(true);
    expect(isLocalUrl("http://127.0.0.1")).toBe(true);
    expect(isLocalUrl("https://192.168.1.20:8448")).toBe(false);
});
