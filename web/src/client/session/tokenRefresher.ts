/**
 * Refreshes the tokens of an OAuth session. The SDK could do that only for its own requests, and only at one node.
 * The server signs a device out if it uses an old refresh token, so new tokens are stored before they are used.
 */
import type { Authorizer } from "../network.ts";
import { serverNow } from "../serverTime.ts";
import { refreshTokens, type Tokens } from "./oauth.ts";
import { loadSession, storeTokens, type Session } from "./session.ts";
import { logged } from "../../model/failureLog.ts";

/** After a failure, requests use the old token for this long. The server accepts it while it cannot issue a new one. */
const RETRY_MS = 30_000;

export class TokenRefresher implements Authorizer {
    #running: Promise<boolean> | null = null;
    #notBefore = 0;

    constructor(
        private readonly session: Session,
        private readonly onChange: (accessToken: string) => void,
    ) {}

    async currentToken(): Promise<string> {
        const now = serverNow();
        if (now >= Math.max(this.session.refreshAt ?? 0, this.#notBefore)) {
            this.#notBefore = now + RETRY_MS;
            void this.#refresh().catch(logged("tokenRefresher"));
        }
        await this.#running?.catch(logged("tokenRefresher"));
        return this.session.accessToken;
    }

    async replaceToken(refused: string): Promise<string | null> {
        const isReplaced = refused !== this.session.accessToken || (await this.#refresh());
        return isReplaced ? this.session.accessToken : null;
    }

    /** False if the session has ended. */
    #refresh(): Promise<boolean> {
        this.#running ??= this.#fetchTokens().finally(() => (this.#running = null));
        return this.#running;
    }

    async #fetchTokens(): Promise<boolean> {
        const { session } = this;
        const stored = await loadSession();
        if (stored?.deviceId !== session.deviceId || !stored.refreshToken) return false;
        // Another tab may have refreshed them before this one took over.
        let tokens: Tokens | null = stored;
        if (stored.refreshToken === session.refreshToken || (stored.refreshAt ?? 0) <= serverNow()) {
            tokens = await refreshTokens(stored.refreshToken);
            if (!tokens) return false;
            await storeTokens(session.deviceId, tokens);
        }
        const { accessToken, refreshToken, refreshAt } = tokens;
        Object.assign(session, { accessToken, refreshToken, refreshAt });
        this.#notBefore = 0;
        this.onChange(accessToken);
        return true;
    }
}
