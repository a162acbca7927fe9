/** Loads a value for the privacy pages. */
import { useEffect, useState } from "react";
import type { AlphornClient } from "../../client/client.ts";
import { toFailure } from "../../client/failures.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { useClient } from "../ClientContext.ts";
import { errorMessage } from "../errorMessage.ts";

export interface Loaded<T> {
    value: T | null;
    error: TranslationKey | null;
    reload: () => void;
}

/** `wanted` identifies the request: the value is loaded again when it changes. */
export function useLoaded<T>(wanted: string, load: (client: AlphornClient) => Promise<T>): Loaded<T> {
    const client = useClient();
    const [state, setState] = useState<Omit<Loaded<T>, "reload">>({ value: null, error: null });
    const [round, setRound] = useState(0);
    // biome-ignore lint/correctness/useExhaustiveDependencies: `load` is a new function each time, `wanted` stands for it
    useEffect(() => {
        let isCurrent = true;
        load(client).then(
            (value) => isCurrent && setState({ value, error: null }),
            (error) => isCurrent && setState(({ value }) => ({ value, error: errorMessage(toFailure(error).kind) })),
        );
        return () => {
            isCurrent = false;
        };
    }, [client, wanted, round]);
    return { ...state, reload: () => setRound((last) => last + 1) };
}
