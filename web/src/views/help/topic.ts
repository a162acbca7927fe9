/** A page of the help. Its texts are in `texts/<language>.ts`; its pictures are screenshots of this client. */
export type TopicId = "start" | "talking" | "finding" | "nodes" | "keys" | "urgent" | "alerts" | "approvals" | "folder";
export type PictureName = "list" | "room" | "search" | "waiting" | "devices";

export interface Section {
    heading: string;
    lines: readonly string[];
    picture?: { name: PictureName; shows: string };
}

export interface Topic {
    id: TopicId;
    title: string;
    intro: string;
    sections: readonly Section[];
}
