// @vitest-environment jsdom
// What a person can do about a stolen password and a new sign-in.
import { act } from "react";
import { beforeAll, expect, test, vi } from "vitest";
import { newSignInsOf } from "../src/client/keyring/newSignIns.ts";
import { Devices } from "../src/client/session/devices.ts";
import { fetchSignInOptions } from "../src/client/session/signInOptions.ts";
import { language } from "../src/i18n/i18n.ts";
import { Store } from "../src/model/store.ts";
import NewSignIns from "../src/views/security/NewSignIns.tsx";
import { SignInEndedDialog } from "../src/views/security/SignInEndedDialog.tsx";
import { PasswordSection } from "../src/views/settings/PasswordSection.tsx";
import { render } from "./render.tsx";

vi.mock("../src/client/keyring/newSignIns.ts", () => ({ newSignInsOf: vi.fn() }));
vi.mock("../src/client/keyring/passwords.ts", () => ({}));
vi.mock("../src/client/session/signInOptions.ts", () => ({ fetchSignInOptions: vi.fn() }));
vi.mock("../src/views/security/ChangedKeys.tsx", () => ({ ChangedKeys: () => null }));
vi.mock("../src/views/security/KeyConsent.tsx", () => ({ KeyConsent: () => null }));
beforeAll(() => language.loadNamespace("rooms"));
beforeAll(() => language.loadNamespace("keys"));

const button = (page: HTMLElement, text: string) =>
    [...page.querySelectorAll("button")].find((one) => one.textContent === text);

async function offersRenewal(options: object, state = "ready", shared = false): Promise<boolean> {
    vi.mocked(fetchSignInOptions).mockResolvedValue(options as never);
    const client = { sdk: { getAccessToken: () => "token" }, session: { shared }, security: new Store({ state }) };
    const { page } = await render(<PasswordSection />, client);
    return button(page, "Protect my account") !== undefined;
}

test("keys can be replaced after phishing, on a verified device of one's own", async () => {
    const phished = { has_password: true, keys_exposed: false };

    expect(await offersRenewal(phished)).toBe(true);
    expect(await offersRenewal(phished, "unverified")).toBe(false);
    expect(await offersRenewal(phished, "unknown")).toBe(false);
    expect(await offersRenewal(phished, "ready", true)).toBe(false);
    expect(await offersRenewal({ has_password: false })).toBe(false);
    expect(await offersRenewal({ ...phished, directory_unlocks: false })).toBe(false);
    expect(await offersRenewal({ keys_exposed: true, directory_unlocks: true })).toBe(true);
});

async function afterRejectedSignIn(options: object) {
    vi.stubGlobal("matchMedia", () => ({ matches: false }));
    vi.mocked(fetchSignInOptions).mockResolvedValue(options as never);
    const client = { sdk: { getAccessToken: () => "token" }, session: {}, security: new Store({ state: "ready" }) };
    await render(<SignInEndedDialog device={{ name: "Desk" } as never} onClose={() => {}} />, client);
    const dialog = [...document.querySelectorAll<HTMLElement>(".dlg")].at(-1)!;
    return {
        asksForPassword: dialog.querySelector('input[name="new-password"]') !== null,
        renews: button(dialog, "Renew my keys") !== undefined,
    };
}

test("after a rejected sign-in, nobody is asked for a password that a directory keeps", async () => {
    expect(await afterRejectedSignIn({ has_password: true })).toEqual({ asksForPassword: true, renews: true });
    expect(await afterRejectedSignIn({ directory_unlocks: true, keys_exposed: true })).toEqual({
        asksForPassword: false,
        renews: true,
    });
    expect(await afterRejectedSignIn({ directory_unlocks: false })).toEqual({ asksForPassword: false, renews: false });
});

async function comparesEmoji(isSignedOnServer: boolean): Promise<boolean> {
    let crossSigningVerified = false;
    const crypto = {
        userHasCrossSigningKeys: async () => (crossSigningVerified = isSignedOnServer),
        getDeviceVerificationStatus: async () => ({ crossSigningVerified }),
    };
    const signIns = new Store([{ id: "DESK", name: "Desk", verified: false }]);
    vi.mocked(newSignInsOf).mockReturnValue(Object.assign(signIns, { confirm: vi.fn() }) as never);
    const unlockOwnDevice = vi.fn();
    const { page } = await render(<NewSignIns />, {
        devices: new Devices({ getCrypto: () => crypto, getSafeUserId: () => "@anna:test" } as never, {} as never),
        security: new Store({ state: "ready" }),
        verifications: { unlockOwnDevice },
    });
    await act(async () => button(page, "That was me")!.click());
    return unlockOwnDevice.mock.calls.length > 0;
}

test("“That was me” compares emoji only with a device that is still locked", async () => {
    expect(await comparesEmoji(false)).toBe(true);
    expect(await comparesEmoji(true)).toBe(false);
});
