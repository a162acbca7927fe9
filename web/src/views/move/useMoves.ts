/** The moves of the account. */
import type { AlphornClient } from "../../client/client.ts";
import { Moves } from "../../client/session/moves.ts";
import { useClient } from "../ClientContext.ts";

const known = new WeakMap<AlphornClient, Moves>();

export function useMoves(): Moves {
    const client = useClient();
    const moves = known.get(client) ?? new Moves(client.sdk, client.reauthentication);
    known.set(client, moves);
    return moves;
}
