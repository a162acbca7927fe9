// @vitest-environment jsdom
import { readdirSync, readFileSync } from "node:fs";
import { act } from "react";
import { beforeEach, expect, test } from "vitest";
import { failureLines, logFailure } from "../src/model/failureLog.ts";
import { reloadAll, useServerData, wholeClient, type ServerData } from "../src/views/data/useServerData.ts";
import { render } from "./render.tsx";

const answers: ((value: string) => void)[] = [];
const View = ({ id }: { id: string }) =>
    useServerData(wholeClient, ["person", id], () => new Promise<string>((resolve) => answers.push(resolve))).value;

let data: ServerData<string>;
function Editor() {
    data = useServerData(wholeClient, ["note"], () => new Promise<string>((resolve) => answers.push(resolve)));
    return data.value;
}

beforeEach(() => void answers.splice(0));

test("a view shows neither an older response nor the value of another key", async () => {
    const { page, show } = await render(<View id="anna" />);
    await act(async () => reloadAll(wholeClient));
    await act(async () => answers[1]!("new"));
    await act(async () => answers[0]!("old"));
    expect(page.textContent).toBe("new");
    await show(<View id="beat" />);
    expect(page.textContent).toBe("");
});

test("views with one key ask once, and the next device sees nothing of it", async () => {
    const both = (
        <>
            <View id="carla" />
            <View id="carla" />
        </>
    );
    const { page } = await render(both);
    await act(async () => answers[0]!("x"));
    expect([answers.length, page.textContent]).toEqual([1, "xx"]);

    const next = await render(<View id="carla" />, { session: { deviceId: "NEXT" } });
    expect([answers.length, next.page.textContent]).toEqual([2, ""]);
});

test("the response to a change wins over an earlier request, and a later view asks anew", async () => {
    const { page, show } = await render(<Editor />);
    await act(async () => data.set("saved"));
    await act(async () => answers[0]!("old"));
    expect(page.textContent).toBe("saved");

    await act(async () => void data.load());
    await show(null);
    await show(<Editor />);
    await act(async () => answers[1]!("of the closed view"));
    await act(async () => answers[2]!("new"));
    expect(page.textContent).toBe("new");
});

test("no two requests have the same name", () => {
    const files = readdirSync("src/views", { recursive: true, encoding: "utf8" }).filter((name) =>
        /\.tsx?$/.test(name),
    );
    const names = files.flatMap((file) => {
        const calls = readFileSync(`src/views/${file}`, "utf8").matchAll(
            /use(?:ServerData|Integrations)\([^[]*?\["(.+?)"/g,
        );
        return [...calls].map((call) => call[1]);
    });

    expect(names.length).toBeGreaterThan(100);
    expect(names.filter((name, index) => names.indexOf(name) !== index)).toEqual([]);
});

test("the failure log is bounded, and has codes but no messages", () => {
    for (let n = 0; n < 500; n++) logFailure(`place${n}`, { name: "Meier" });
    for (let n = 0; n < 500; n++) logFailure("send", Object.assign(new Error("Meier"), { errcode: "M_FORBIDDEN" }));
    expect(failureLines()).toHaveLength(200);
    expect(failureLines().at(-1)).toMatch(/send: Error M_FORBIDDEN \(500×\)$/);
    expect(failureLines().join()).not.toContain("Meier");
});
