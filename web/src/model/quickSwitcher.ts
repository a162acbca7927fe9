/** Ranks rooms, users and commands by how well they match what was typed. */
import { foldCase } from "./folding.ts";
import type { RoomSummary } from "./roomSummary.ts";

/** 0: no match. Matches at the beginning of words score higher. */
export function matchScore(name: string, typed: string): number {
    // "mueller" also finds "Müller".
    const transcribed = name.replace(/[äöü]/gi, "$&e");
    return scoreWords(name, typed) || (transcribed === name ? 0 : scoreWords(transcribed, typed));
}

function scoreWords(name: string, typed: string): number {
    const wanted = foldCase(typed).split(/\s+/).filter(Boolean);
    if (wanted.length === 0) return 1;
    const text = foldCase(name);
    const words = text.split(/[\s\-_.,:/()]+/).filter(Boolean);
    let score = text.startsWith(wanted[0]!) ? 4 : 0;
    if (text === wanted.join(" ")) score += 8;
    for (const word of wanted) {
        if (words.some((one) => one.startsWith(word))) score += 3;
        else if (text.includes(word)) score += 1;
        else if (!initialsMatch(words, word)) return 0;
        else score += 2;
    }
    return score;
}

/** "bc" matches "Bed coordination". */
function initialsMatch(words: readonly string[], typed: string): boolean {
    return (
        typed.length > 1 &&
        typed.length <= words.length &&
        [...typed].every((letter, index) => words[index]?.startsWith(letter))
    );
}

export function rankRooms(rooms: readonly RoomSummary[], typed: string, most: number): RoomSummary[] {
    return rooms
        .filter((room) => !room.isSpace && !room.isPhoneCall && room.membership === "join")
        .map((room) => ({ room, score: matchScore(room.name, typed) }))
        .filter(({ score }) => score > 0)
        .sort((a, b) => b.score - a.score || b.room.lastAt - a.room.lastAt)
        .slice(0, most)
        .map(({ room }) => room);
}
