/** The profile of a user: immediately what is known, then the server's answer. */
import { useEffect, useMemo, useState } from "react";
import { People, type Profile } from "../../client/people/people.ts";
import { useClient } from "../ClientContext.ts";
import { colleaguesOf } from "../../client/people/colleagues.ts";

export function useProfile(userId: string): { profile: Profile; unknown: boolean } {
    const client = useClient();
    const people = useMemo(() => new People(client.sdk), [client]);
    // Without a server, only the stored list of colleagues has the phone numbers.
    const known = (): Profile => ({ ...people.cachedProfile(userId), ...colleaguesOf(client).find(userId) });
    const [state, setState] = useState(() => ({ profile: known(), unknown: false }));
    useEffect(() => {
        let here = true;
        // Sync responses have no presence of somebody with whom only very large rooms are shared.
        const withPresence = (profile: Profile): Profile =>
            client.sdk.getUser(userId)?.events.presence
                ? profile
                : { ...profile, presence: colleaguesOf(client).find(userId)?.presence ?? null };
        const load = (): void =>
            void people.fetchProfile(userId).then(
                (profile) => here && setState({ profile: withPresence(profile), unknown: false }),
                (error: { kind?: string }) =>
                    here && setState((before) => ({ ...before, unknown: error.kind === "not-found" })),
            );
        load();
        const stop = people.onPresence(userId, load);
        return () => {
            here = false;
            stop();
        };
    }, [client, people, userId]);
    // The state may still be that of another user.
    return state.profile.id === userId ? state : { profile: known(), unknown: false };
}
