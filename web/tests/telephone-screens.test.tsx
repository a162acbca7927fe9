// @vitest-environment jsdom
// Telephones are offered only where the server can call them.
import { act } from "react";
import { beforeAll, expect, test, vi } from "vitest";
import { networkFetch } from "../src/client/network.ts";
import { language } from "../src/i18n/i18n.ts";
import { Store } from "../src/model/store.ts";
import CallDeskPhone from "../src/views/calls/CallDeskPhone.tsx";
import { TelephoneControls } from "../src/views/calls/TelephoneControls.tsx";
import { render } from "./render.tsx";

const client = vi.hoisted(() => ({ sdk: { getAccessToken: () => "token" } }));

vi.mock("../src/client/network.ts", () => ({ baseUrl: () => "", networkFetch: vi.fn() }));
vi.mock("../src/views/calls/callsOf.ts", () => ({ useCalls: () => client }));
vi.mock("../src/views/calls/DialDialog.tsx", () => ({}));
vi.stubGlobal("RTCPeerConnection", class {});
beforeAll(() => language.loadNamespace("calls"));

function respond(body: object, ok = true): void {
    vi.mocked(networkFetch).mockResolvedValue({ ok, json: async () => body } as Response);
}

const CARD = <CallDeskPhone userId="@nina:test" number="4711" link={<a href="tel:4711">4711</a>} onCall={() => {}} />;

test("without a phone system, a card keeps its link", async () => {
    respond({ available: false });
    const { page } = await render(CARD, client);

    expect(page.innerHTML).toBe('<a href="tel:4711">4711</a>');
});

test("a refused call to a desk phone names the cause, and offers the link", async () => {
    respond({ available: true });
    const { page } = await render(CARD, client);
    expect(page.textContent).toBe("Call extension 4711");

    respond({ errcode: "M_FORBIDDEN", reason: "no_line" }, false);
    await act(async () => page.querySelector("button")!.click());

    expect(page.textContent).toContain("All lines are in use.");
    expect(page.querySelector("a")?.href).toBe("tel:4711");
});

test.each([
    ["unavailable", undefined],
    ["forbidden", true],
    ["off", false],
])("a host's switch follows the server: %s", async (telephones, isDisabled) => {
    respond({ telephones, dial_in: null });
    const order = new Store({ allowsTelephones: false });
    const { page } = await render(<TelephoneControls order={order as never} meetingId="m" />, client);

    expect(page.querySelector("input")?.disabled).toBe(isDisabled);
});
