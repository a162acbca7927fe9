// @vitest-environment jsdom
// What happens to the words that somebody types to find a colleague.
import { act } from "react";
import { beforeAll, expect, test, vi } from "vitest";
import { createRoom } from "../src/client/rooms/createRoom.ts";
import { RoomActions } from "../src/client/rooms/roomActions.ts";
import { reserveKeysForInputMethods } from "../src/design/inputMethod.ts";
import { language } from "../src/i18n/i18n.ts";
import { WritableStore } from "../src/model/store.ts";
import { PeoplePicker } from "../src/views/people/PeoplePicker.tsx";
import { usePeople } from "../src/views/people/usePeople.ts";
import { usePeopleChoice } from "../src/views/people/usePeopleChoice.ts";
import { NewConversation } from "../src/views/rooms/NewConversation.tsx";
import { render } from "./render.tsx";

vi.mock("../src/client/people/colleagues.ts", () => ({ colleaguesOf: () => colleagues }));
vi.mock("../src/client/rooms/createRoom.ts", () => ({ createRoom: vi.fn(async () => "!new") }));
vi.mock("../src/client/alerts/duties.ts", () => ({ findOnDuty: async () => [] }));
vi.mock("../src/views/data/useServerData.ts", () => ({ useServerData: () => ({}), wholeClient: null }));
vi.mock("../src/views/data/useSpaces.ts", () => ({ useSpaces: () => [] }));
vi.mock("../src/views/rooms/classRules.ts", () => ({ useClasses: () => [] }));
vi.mock("../src/views/rooms/ClassSelect.tsx", () => ({ ClassSelect: () => null }));
vi.mock("virtua", () => ({ Virtualizer: () => null }));
vi.stubGlobal("matchMedia", () => ({ matches: false, addEventListener: vi.fn(), removeEventListener: vi.fn() }));

const colleague = (id: string, name: string) => ({ id, name, department: "", role: "", site: "" });
const people = [
    colleague("@carla:x", "Carla Rossi"),
    colleague("@am1:x", "Anna Meier"),
    colleague("@am2:x", "Anna Meier"),
];
const colleagues = Object.assign(new WritableStore({ people, loaded: true }), { find: () => undefined });

beforeAll(async () => {
    reserveKeysForInputMethods();
    await language.use("en");
});

function server() {
    const sdk = {
        getDomain: () => "x",
        getUserId: () => "@me:x",
        http: { authedRequest: async () => ({ results: [{ user_id: "@kowalczyk:x" }] }) },
        getProfileInfo: vi.fn(async (id: string) => (id === "@carla:x" ? {} : Promise.reject(new Error("unknown")))),
    };
    const sites = new WritableStore(null);
    return { sdk, sites, rooms: new WritableStore([]), actions: new RoomActions(sdk as never, sites as never) };
}

const field = (name: string) => document.querySelector<HTMLInputElement>(`input[name="${name}"]`)!;

function type(input: HTMLInputElement, text: string): Promise<void> {
    Object.getOwnPropertyDescriptor(HTMLInputElement.prototype, "value")!.set!.call(input, text);
    return act(async () => void input.dispatchEvent(new Event("input", { bubbles: true })));
}

function press(label: string): Promise<void> {
    const button = [...document.querySelectorAll("button")].find((one) => one.textContent === label);
    return act(async () => button!.click());
}

async function fillNewRoom(words: string): Promise<void> {
    vi.mocked(createRoom).mockClear();
    await render(<NewConversation onClose={vi.fn()} />, server());
    await press("Room");
    await type(field("room-name"), "Ward");
    await type(field("person"), words);
}

test.each(["Carla Rossi", " carla  rossi", "carla", "@carla:x"])("“%s” is invited without a click", async (words) => {
    await fillNewRoom(words);
    await press("Create room");

    expect(vi.mocked(createRoom).mock.calls).toMatchObject([[{}, { invite: ["@carla:x"] }]]);
});

test.each(["Carla Ro", "Anna Meier", "nobody"])("no room is created while “%s” stands for nobody", async (words) => {
    await fillNewRoom(words);
    await press("Create room");

    expect(createRoom).not.toHaveBeenCalled();
    expect(document.querySelector('[role="alert"]')?.textContent).toContain(`Choose “${words}” from the list`);
});

function Form({ onSubmit }: { onSubmit: () => void }) {
    const choice = usePeopleChoice();
    return (
        <>
            <PeoplePicker label="People" choice={choice} />
            <button type="button" onClick={() => choice.confirm() && onSubmit()} />
        </>
    );
}

test("a form that takes only chosen people waits until the field is empty", async () => {
    const onSubmit = vi.fn();
    const { page } = await render(<Form onSubmit={onSubmit} />, server());
    const submit = () => act(async () => page.querySelector("button")!.click());

    await type(page.querySelector("input")!, "Carla Rossi");
    await submit();
    expect(onSubmit).not.toHaveBeenCalled();
    expect(page.querySelector('[role="alert"]')).not.toBeNull();

    await type(page.querySelector("input")!, "");
    await submit();
    expect(onSubmit).toHaveBeenCalledOnce();
    expect(page.querySelector('[role="alert"]')).toBeNull();
});

test.each([{ isComposing: true }, { keyCode: 229 }])(
    "Enter that confirms a word does nothing else: %o",
    async (how) => {
        await fillNewRoom("Carla");
        const enter = (init: object): Promise<boolean> =>
            act(async () =>
                field("person").dispatchEvent(
                    new KeyboardEvent("keydown", { key: "Enter", bubbles: true, cancelable: true, ...init }),
                ),
            );

        expect(await enter(how), "the input method still gets the key").toBe(true);
        expect([document.querySelector(".picked"), vi.mocked(createRoom).mock.calls]).toEqual([null, []]);

        await enter({});
        expect(document.querySelector(".picked")?.textContent).toContain("Carla Rossi");
    },
);

const Found = ({ words }: { words: string }) => usePeople(words).people.map(({ id }) => id);

test.each(["kowalczyk", "@kowalczyk:x"])("searching for %s requests no profile", async (words) => {
    const client = server();
    vi.useFakeTimers();
    const { page } = await render(<Found words={words} />, client);
    await act(() => vi.runAllTimersAsync().then(() => vi.dynamicImportSettled()));
    vi.useRealTimers();

    expect(page.textContent).toBe("@kowalczyk:x");
    expect(client.sdk.getProfileInfo).not.toHaveBeenCalled();
});
