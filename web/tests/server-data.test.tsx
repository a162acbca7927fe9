// @vitest-environment jsdom
import { act } from "react";
import { expect, test } from "vitest";
import { failureLines, logFailure } from "../src/model/failureLog.ts";
import { reloadAll, useServerData, wholeClient } from "../src/views/data/useServerData.ts";
import { render } from "./render.tsx";

const answers: ((value: string) => void)[] = [];
const View = ({ id }: { id: string }) =>
    useServerData(wholeClient, id, () => new Promise<string>((resolve) => answers.push(resolve))).value;

test("a view shows neither an older response nor the value of another key", async () => {
    const { page, show } = await render(<View id="anna" />);
    reloadAll(wholeClient);
    await act(async () => answers[1]!("new"));
    await act(async () => answers[0]!("old"));
    expect(page.textContent).toBe("new");
    await show(<View id="beat" />);
    expect(page.textContent).toBe("");
});

test("the failure log is bounded, and has codes but no messages", () => {
    for (let n = 0; n < 500; n++) logFailure(`place${n}`, { name: "Meier" });
    for (let n = 0; n < 500; n++) logFailure("send", Object.assign(new Error("Meier"), { errcode: "M_FORBIDDEN" }));
    expect(failureLines()).toHaveLength(200);
    expect(failureLines().at(-1)).toMatch(/send: Error M_FORBIDDEN \(500×\)$/);
    expect(failureLines().join()).not.toContain("Meier");
});
