// @vitest-environment jsdom
// A message means the same wherever it is shown.
import { act } from "react";
import { beforeAll, expect, test, vi } from "vitest";
import { previewOf } from "../src/client/events/preview.ts";
import { searchDocOf } from "../src/client/search/searchDoc.ts";
import { language, t } from "../src/i18n/i18n.ts";
import { foldCase } from "../src/model/folding.ts";
import { plainText } from "../src/model/plainText.ts";
import { pollContent, pollOf } from "../src/model/poll.ts";
import { WritableStore } from "../src/model/store.ts";
import { singleLine, type FileInfo, type MessageItem } from "../src/model/timeline.ts";
import { AudioMessage } from "../src/views/timeline/AudioMessage.tsx";
import { ImageMessage, VideoMessage } from "../src/views/timeline/ImageMessage.tsx";
import { MessageText } from "../src/views/timeline/MessageText.tsx";
import PollCard from "../src/views/timeline/PollCard.tsx";
import { render } from "./render.tsx";

vi.mock("../src/views/timeline/useFile.ts", () => ({
    useFile: (file: FileInfo) => ({ url: `blob:${file.url}`, failed: false }),
}));
vi.stubGlobal("matchMedia", () => ({ matches: false, addEventListener: vi.fn(), removeEventListener: vi.fn() }));

beforeAll(() => language.use("en"));

vi.mock("../src/client/messages/polls.ts", () => ({
    pollsOf: (client: { votes: unknown }) => ({ votes: () => client.votes }),
}));

const HEBREW = "מינון";

const CROSSED_OUT = [
    "Give <del>10</del> 5 mg",
    "Give <s>10</s> 5 mg",
    "Give <STRIKE>10</STRIKE> 5 mg",
    "Give <s><b>1</b>&#48;</s> 5 mg",
    'Give <span style="color: red; text-decoration: underline line-through">10</span> 5 mg',
    "Give <font title='a > b' style='TEXT-DECORATION-LINE:line-through'>10</font> 5 mg",
    "<mx-reply><s>Ask</s></mx-reply>Give <s>10</s> 5 mg",
];

test.each(CROSSED_OUT)("a dose stays crossed out in the timeline and on one line: %s", async (html) => {
    const { page } = await render(<MessageText body="Give 10 5 mg" html={html} />);

    expect(page.querySelector("del, s, strike")?.textContent).toBe("10");
    expect(singleLine("Give 10 5 mg", html)).toBe("Give 1̶0̶ 5 mg");
});

test("a row that is crossed out by a style keeps its cells", async () => {
    const html =
        '<table><tr style="text-decoration:line-through"><td>a</td><td>10</td></tr><tr><td>b</td></tr></table>';
    const { page } = await render(<MessageText body="" html={html} />);

    expect([...page.querySelectorAll("td > del")].map((cell) => cell.textContent)).toEqual(["a", "10"]);
    expect(plainText("", html).replaceAll("|̶", "|")).toBe("| a̶ | 1̶0̶\n| b");
});

test("HTML that is too deep for the timeline still crosses out", async () => {
    const html = `${"<b>".repeat(200)}<s>10</s> 5`;
    const { page } = await render(<MessageText body="10 5" html={html} />);

    expect(page.textContent).toBe("1̶0̶ 5");
});

test.each([
    ["10<sup>6</sup> IU of B<sub>12</sub>", "10⁶ IU of B₁₂"],
    ['10<span style="vertical-align: super">-3</span>', "10⁻³"],
    ["10<sup>2.5</sup>", "10^(2.5)"],
    ["<s>10<sup>6</sup></s> &lt;5 &micro;g", "1̶0̶⁶̶ <5 µg"],
    ["It is <span data-mx-spoiler><b>not</b> benign &amp; rare</span>.", "It is ▒▒▒."],
    ['<ol start="3"><li><s>a</s></li><li>b</li></ol>', "3. a̶ 4. b"],
    ["<s>a</s> Room 1<br>200 mg", "a̶ Room 1 ↵ 200 mg"],
])("on one line, %s is %s", (html, line) => {
    expect(singleLine("something else", html)).toBe(line);
});

test("a cut separates no character from its stroke, and the search still finds the word", () => {
    expect(singleLine("", "<s>123456</s>", 4)).toBe("1̶2̶3̶…");
    expect(foldCase(plainText("", "<s>Heparin</s>"))).toBe("heparin");
});

test("joined lines keep their directions", () => {
    const text = `${HEBREW}\n1 - 0 - 2`;
    const isolated = `\u2068${HEBREW}\u2069 ↵ \u20681 - 0 - 2\u2069`;

    expect(singleLine(text, null)).toBe(isolated);
    expect(pollOf(pollContent(text, ["a"], true, 1, () => "a"))?.question).toBe(isolated);
    expect(singleLine(`\u2067${HEBREW}\n\u2069\u202e1 - 0 - 2`, null), "the author cannot escape").toBe(isolated);
});

test("previews and search results keep directions and strokes", () => {
    const content = { type: "text", body: `${HEBREW}\n10 5`, html: `${HEBREW}<br><s>10</s> 5`, style: "text" };
    const message = { eventId: "$a", sender: { id: "@a:x", name: "A" }, content } as MessageItem;

    expect(previewOf(message)).toMatchObject({ text: `\u2068${HEBREW}\u2069 ↵ \u20681̶0̶ 5\u2069` });
    expect(searchDocOf("!a", message)?.text).toBe(`${HEBREW}\n1̶0̶ 5`);
});

test("every run of text in a message is in an element that gives each line its direction", async () => {
    const lines = `${HEBREW}<br>1 - 0 - 2`;
    const html = `${lines}<p>${lines}</p><ul><li>${lines}</li></ul><blockquote>${lines}</blockquote><pre>${lines}</pre>
        <table><tr><th>${lines}</th><td>${lines}</td></tr></table><h2>${lines}</h2><div>${lines}</div>`;
    const { page } = await render(
        <>
            <MessageText body="" html={html} />
            <MessageText body={`${HEBREW}\n1 - 0 - 2`} html={null} />
        </>,
    );

    const runs = [...page.querySelectorAll("span.lines")].map((run) => run.textContent.replace("\n", ""));
    expect(runs).toEqual(Array(10).fill(`${HEBREW}1 - 0 - 2`));
});

const file = (mime: string, url = "a"): FileInfo => ({ name: "ward", mime, sizeBytes: 1, url, encrypted: null });
const item = { eventId: "$a", txnId: null, progress: null, sender: { id: "@a:x" }, content: {} } as MessageItem;

function fire(element: Element | null, type: string): Promise<void> {
    return act(async () => void element!.dispatchEvent(new Event(type)));
}

function expectDownload(page: HTMLElement, notice: "rooms.cannotPlay" | "rooms.cannotShow"): void {
    expect(page.querySelector('[role="status"]')?.textContent).toBe(t(notice));
    expect(page.querySelector(`button[aria-label="${t("timeline.download")}"]`)).not.toBeNull();
    expect(page.querySelector("video, audio, img")).toBeNull();
}

test.each(["loadeddata", "error"])("a video without a picture says so after %s", async (type) => {
    const { page } = await render(<VideoMessage file={file("video/mp4")} item={item} threadId={null} />);
    await fire(page.querySelector("video"), type);

    expectDownload(page, "rooms.cannotPlay");
});

test("a video with a picture plays", async () => {
    const { page } = await render(<VideoMessage file={file("video/mp4")} item={item} threadId={null} />);
    const video = Object.defineProperty(page.querySelector("video")!, "videoWidth", { value: 640 });
    await fire(video, "loadeddata");

    expect(page.querySelector("video")).toBe(video);
});

test("a voice message that cannot be played says so", async () => {
    const { page } = await render(<AudioMessage file={file("audio/ogg")} item={item} voice />);
    await fire(page.querySelector("audio"), "error");

    expectDownload(page, "rooms.cannotPlay");
});

test("a picture that cannot be shown says so, until an edit replaces it", async () => {
    const { page, show } = await render(<ImageMessage file={file("image/png")} item={item} threadId={null} />);
    await fire(page.querySelector("img"), "error");
    expectDownload(page, "rooms.cannotShow");

    await show(<ImageMessage file={file("image/png", "b")} item={item} threadId={null} />);
    expect(page.querySelector("img")?.src).toBe("blob:b");
});

test.each([true, false])("before one's own vote, a poll shows counts if its results are open (%s)", async (isOpen) => {
    const raw = pollContent("Transfer?", ["Yes"], isOpen, 1, () => "yes");
    const view = new WritableStore({ counts: new Map([["yes", 2]]), people: 2, mine: [], ended: false });
    const votes = Object.assign(view, { poll: pollOf(raw), mayVote: true });
    const { page } = await render(<PollCard raw={raw} item={item} />, { votes });

    expect(page.textContent.includes("2 votes")).toBe(isOpen);
});
