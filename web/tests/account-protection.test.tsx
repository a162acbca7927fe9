// @vitest-environment jsdom
// What a person can do about a stolen password and a new sign-in.
import { act, type ReactElement } from "react";
import { beforeAll, expect, test, vi } from "vitest";
import { newSignInsOf } from "../src/client/keyring/newSignIns.ts";
import { setClock } from "../src/client/serverTime.ts";
import { Devices } from "../src/client/session/devices.ts";
import { fetchSignInOptions } from "../src/client/session/signInOptions.ts";
import { language } from "../src/i18n/i18n.ts";
import { NO_LOCKS, type LockView } from "../src/model/keyStatus.ts";
import { Store } from "../src/model/store.ts";
import { ChangedPasswordDialog } from "../src/views/security/ChangedPasswordDialog.tsx";
import { ClockHint } from "../src/views/security/ClockHint.tsx";
import NewSignIns from "../src/views/security/NewSignIns.tsx";
import { SignInEndedDialog } from "../src/views/security/SignInEndedDialog.tsx";
import { PasswordSection } from "../src/views/settings/PasswordSection.tsx";
import { render } from "./render.tsx";

vi.mock("../src/client/keyring/newSignIns.ts", () => ({ newSignInsOf: vi.fn() }));
vi.mock("../src/client/keyring/passwords.ts", () => ({}));
vi.mock("../src/client/session/signInOptions.ts", () => ({ fetchSignInOptions: vi.fn() }));
vi.mock("../src/views/security/ChangedKeys.tsx", () => ({ ChangedKeys: () => null }));
vi.mock("../src/views/security/KeyConsent.tsx", () => ({ KeyConsent: () => null }));
vi.mock("../src/views/security/ResetNotice.tsx", () => ({ ResetNotice: () => null, ResetSentences: () => null }));
beforeAll(() => language.loadNamespace("rooms"));
beforeAll(() => language.loadNamespace("keys"));

const button = (page: HTMLElement, text: string) =>
    [...page.querySelectorAll("button")].find((one) => one.textContent === text);

async function offersReplacement(options: object, state = "ready"): Promise<boolean> {
    vi.mocked(fetchSignInOptions).mockResolvedValue(options as never);
    const client = {
        sdk: { getAccessToken: () => "token" },
        session: { shared: true },
        security: new Store({ state }),
    };
    const { page } = await render(<PasswordSection />, client);
    return button(page, "Replace my keys") !== undefined;
}

test("every account can replace its keys on an unlocked device, also a shared one", async () => {
    for (const options of [{ has_password: true }, { has_password: false }, { directory_unlocks: false }]) {
        expect(await offersReplacement(options)).toBe(true);
        expect(await offersReplacement(options, "unverified")).toBe(false);
        expect(await offersReplacement(options, "unknown")).toBe(false);
    }
});

async function fieldsAndButtons(dialog: ReactElement, locks: Partial<LockView>, state = "ready"): Promise<string[]> {
    vi.stubGlobal("matchMedia", () => ({ matches: false }));
    const keyring = {
        unlocking: Object.assign(new Store({ ...NO_LOCKS, known: true, ...locks }), { update: vi.fn() }),
    };
    await render(dialog, { session: {}, security: new Store({ state }), keyring });

    const shown = [...document.querySelectorAll<HTMLElement>(".dlg")].at(-1)!;
    const fields = [...shown.querySelectorAll<HTMLInputElement>('input[autocomplete="new-password"]')].slice(0, 1);
    return [
        ...fields.map(({ name }) => name),
        ...[...shown.querySelectorAll(".btn.pri")].map((one) => one.textContent),
    ];
}

const LOCAL = { newLock: "password", canChangePassword: true } as const;

test.each<[string, Partial<LockView>, string, string[]]>([
    ["a local password", LOCAL, "ready", ["new-password", "Replace my keys"]],
    ["a locked device", LOCAL, "unverified", ["new-password", "Change password"]],
    ["a password that opens no keys", { canChangePassword: true }, "ready", ["new-password", "Change password"]],
    ["a directory", { newLock: "directory" }, "ready", ["Replace my keys"]],
    ["single sign-on", {}, "ready", ["passphrase", "Replace my keys"]],
    ["nothing while the locks are unknown", { known: false }, "ready", []],
])("after a rejected sign-in, a person is offered what their account can do: %s", async (_, locks, state, expected) => {
    const dialog = <SignInEndedDialog device={{ name: "Desk" } as never} onClose={() => {}} />;
    expect(await fieldsAndButtons(dialog, locks, state)).toEqual(expected);
});

test.each<[string, Partial<LockView>, string[]]>([
    ["in a directory", { newLock: "directory" }, ["Only I know it"]],
    ["by an administrator", { ...LOCAL, temporaryPassword: "unused" }, ["new-password", "Change password"]],
    [
        "by somebody who has the keys",
        { ...LOCAL, temporaryPassword: "opens-keys" },
        ["new-password", "Replace my keys"],
    ],
])("the main way after a password was changed %s", async (_, locks, expected) => {
    expect(await fieldsAndButtons(<ChangedPasswordDialog onClose={() => {}} />, locks)).toEqual(expected);
});

test.each([
    [6, true],
    [-60, true],
    [4, false],
    [-9, false],
])("a clock that is %i minutes ahead is named as the reason: %s", async (minutes, isNamed) => {
    setClock(() => Date.now() - minutes * 60_000);
    const { page } = await render(<ClockHint />);
    setClock(() => Date.now());

    expect(page.textContent.includes(`clock is ${Math.abs(minutes)} minutes off`)).toBe(isNamed);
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
