/** Loading from the integrations API. */
import { useEffect, useMemo, useState } from "react";
import { toFailure } from "../../client/failures.ts";
import { IntegrationsApi } from "../../client/integrations/api.ts";
import { useStore } from "../../design/useStore.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { WritableStore } from "../../model/store.ts";
import { useClient } from "../ClientContext.ts";
import { errorMessage } from "../errorMessage.ts";

const REFRESH_MS = 5_000;

const revision = new WritableStore(0);

/** Loads all lists again. */
export const refresh = (): void => revision.set(revision.getSnapshot() + 1);

export function useIntegrationsApi(): IntegrationsApi {
    const { sdk } = useClient();
    return useMemo(() => new IntegrationsApi(sdk), [sdk]);
}

/** Loads a value: again when `key` changes, after each change, and regularly, so that a first request shows up. */
export function useIntegrations<T>(key: string | number, load: (api: IntegrationsApi) => Promise<T>) {
    const api = useIntegrationsApi();
    const changes = useStore(revision);
    const [state, setState] = useState({ value: null as T | null, error: null as TranslationKey | null });
    // biome-ignore lint/correctness/useExhaustiveDependencies: `load` is a new function each time, `key` stands for it
    useEffect(() => {
        let current = true;
        let timer: ReturnType<typeof setTimeout> | undefined;
        const run = async (): Promise<void> => {
            const result = await load(api).then(
                (value) => ({ value, error: null }),
                (error) => ({ error: errorMessage(toFailure(error).kind) }),
            );
            if (!current) return;
            setState((before) => ({ ...before, ...result }));
            timer = setTimeout(run, REFRESH_MS);
        };
        void run();
        return () => {
            current = false;
            clearTimeout(timer);
        };
    }, [api, key, changes]);
    return state;
}
