import { expect, test } from "vitest";
import type { Recipient } from "../src/client/alerts/api.ts";
import { recipientPage, type Position } from "../src/client/alerts/recipients.ts";

const people = (prefix: string, count: number) => Array.from({ length: count }, (_, index) => `@${prefix}${index}:x`);

/** The user ids on each page of those who are missing. */
async function pagesOf(byStatus: Record<string, string[]>): Promise<string[][]> {
    const recipients = async (_: string, { status = "", from, limit }: Record<string, string>) => {
        const all = byStatus[status] ?? [];
        const end = Number(from) + Number(limit);
        const page = all.slice(Number(from), end).map((id) => ({ person: { user_id: id } }) as Recipient);
        return { recipients: page, next: end < all.length ? String(end) : null };
    };
    const pages: string[][] = [];
    let position: Position | null = { statuses: ["not_reached", "no_answer"], from: "" };
    while (position) {
        const page = await recipientPage({ recipients }, "alert", position);
        pages.push(page.recipients.map(({ person }) => person.user_id));
        position = page.next;
    }
    return pages;
}

test.each([
    [0, 0, [0]],
    [2, 3, [5]],
    [0, 51, [50, 1]],
    [50, 1, [50, 1]],
    [70, 90, [50, 50, 50, 10]],
])("%i people who are not reached come before %i without an answer", async (unreached, silent, sizes) => {
    const lists = { not_reached: people("a", unreached), no_answer: people("b", silent) };
    const pages = await pagesOf(lists);
    expect(pages.map((page) => page.length)).toEqual(sizes);
    expect(pages.flat()).toEqual([...lists.not_reached, ...lists.no_answer]);
});

test("somebody who is reached between two requests is listed once", async () => {
    expect(await pagesOf({ not_reached: ["@a:x"], no_answer: ["@a:x", "@b:x"] })).toEqual([["@a:x", "@b:x"]]);
});
