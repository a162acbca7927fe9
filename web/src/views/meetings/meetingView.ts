/** What is open of meetings. Other pages may import this without loading them. */
import { meetingCode } from "../../model/meetings.ts";
import { WritableStore } from "../../model/store.ts";

/** The code of the link with which the user is entering a meeting. */
export const entering = new WritableStore<string | null>(null);

export function enterMeeting(link: string): void {
    entering.set(meetingCode(new URL(link, location.href).hash));
}
