/** The room that a timeline component belongs to. */
import { createContext, use } from "react";

export const RoomIdContext = createContext<string>("");

export function useRoomId(): string {
    return use(RoomIdContext);
}
