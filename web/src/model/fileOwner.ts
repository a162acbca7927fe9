/** The message to which a file belongs. The device removes the two together. */
export interface FileOwner {
    roomId: string;
    eventId: string;
    sender: string;
    at: number;
    /** The edit that names the file. Null if the message itself does. */
    edit: { id: string; at: number } | null;
}
