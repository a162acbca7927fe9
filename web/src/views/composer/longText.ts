/** What happens to a text that is too long for one message. */
import type { AlphornClient } from "../../client/client.ts";
import { PARTS_MAX } from "../../model/splitText.ts";
import { TABLE_RULE } from "../../model/markdown.ts";

/** Shorter texts always fit. */
const SHORT_CHARS_MAX = 3_000;
/** Longer texts always become a file. */
const MESSAGE_CHARS_MAX = 200_000;

/** The number of messages that the text needs, or that it is sent as a file. */
export function messageCount(client: AlphornClient, text: string): number | "file" {
    if (text.length <= SHORT_CHARS_MAX) return 1;
    if (text.length > MESSAGE_CHARS_MAX) return "file";
    const { length } = client.messages.splitText(text);
    // The second part of a table would lack its headings.
    return length > (TABLE_RULE.test(text) ? 1 : PARTS_MAX) ? "file" : length;
}
