// @vitest-environment jsdom
import { beforeEach, expect, test, vi } from "vitest";
import { useCloseOnBack } from "../src/design/closeOnBack.ts";
import { formatRoute, parseRoute } from "../src/model/route.ts";
import { router } from "../src/views/router.ts";
import { render } from "./render.tsx";

vi.stubGlobal("matchMedia", () => ({ matches: true }));

function Layer({ onClose = () => undefined }: { onClose?: () => void }) {
    useCloseOnBack(true, onClose);
    return null;
}

function visit(...paths: string[]): void {
    for (const path of paths) router.go(parseRoute(path));
}

async function expectPage(path: string): Promise<void> {
    await vi.runAllTimersAsync();
    expect([location.pathname, formatRoute(router.getSnapshot())]).toEqual([path, path]);
}

async function expectBackTo(path: string): Promise<void> {
    history.back();
    await expectPage(path);
}

beforeEach(() => {
    vi.useFakeTimers();
    history.pushState(null, "", "/");
});

test.each([true, false])("Back skips a form that was sent (with a confirmation: %s)", async (confirms) => {
    visit("/alerts", "/alerts/new", "/alerts/new/fire");
    const { show } = await render(confirms && <Layer />);

    router.go(parseRoute("/alerts/board/1"), "replace");
    await show(null);

    await expectPage("/alerts/board/1");
    await expectBackTo("/alerts");
});

test("Back does not return to a page that was left by its arrow", async () => {
    visit("/settings", "/settings/profile", "/settings", "/settings/about", "/settings");

    await expectPage("/settings");
    await expectBackTo("/");
});

test("a page that opens while a dialog's entry is being removed stays", async () => {
    visit("/people");
    const { show } = await render(<Layer />);
    await show(null);
    vi.advanceTimersToNextTimer();

    visit("/chats/a");
    expect(location.pathname, "the address waits for its turn").toBe("/people");

    await expectPage("/chats/a");
    await expectBackTo("/people");
});

test("a dialog with an address of its own does not open again", async () => {
    visit("/calls", "/calls/test");
    const { show } = await render(<Layer onClose={() => visit("/calls")} />);

    await expectBackTo("/calls");
    await show(null);

    await expectPage("/calls");
    await expectBackTo("/");
});

test("Back closes a dialog that has stayed open above a new page", async () => {
    const close = vi.fn();
    await render(<Layer onClose={close} />);
    visit("/people");
    await expectPage("/people");

    await expectBackTo("/people");
    expect(close).toHaveBeenCalledOnce();
});
