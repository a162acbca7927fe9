import { baseUrl, networkFetch } from "./network.ts";

/** Whether a phone that is not prepared gets a warning at this origin, because the server has signed its own certificate. */
export async function usesOwnAuthority(origin: string): Promise<boolean> {
    return (
        origin.startsWith("https:") && (await networkFetch(`${baseUrl()}/_alphorn/v1/ca.crt`, { method: "HEAD" })).ok
    );
}
