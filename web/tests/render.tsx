/** Shows a component without a server. The test file starts with `// @vitest-environment jsdom`. */
import { act, type ReactNode } from "react";
import { createRoot } from "react-dom/client";
import { onTestFinished } from "vitest";
import type { AlphornClient } from "../src/client/client.ts";
import { ClientContext } from "../src/views/ClientContext.ts";

Object.assign(globalThis, { IS_REACT_ACT_ENVIRONMENT: true });

/** `client` has the parts that the component uses. */
export async function render(view: ReactNode, client: object = {}) {
    const page = document.createElement("div");
    const root = createRoot(page);
    const whole = { session: { deviceId: "DEVICE" }, ...client } as AlphornClient;
    const show = (next: ReactNode) => act(async () => root.render(<ClientContext value={whole}>{next}</ClientContext>));
    onTestFinished(() => act(async () => root.unmount()));
    await show(view);
    return { page, show };
}
