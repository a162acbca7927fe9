/** Profile, password, e-mail addresses and deactivation of the account. */
import { Failure } from "../failures.ts";
import type { PasswordProof } from "./passwordProof.ts";
import type { MatrixClient } from "matrix-js-sdk";
import { toFailure } from "../failures.ts";
import { apiPath, request } from "../request.ts";
import { tokenRequest, type Validation } from "./addresses.ts";
import type { Reauthentication } from "./reauthentication.ts";

export class Account {
    constructor(
        private readonly client: MatrixClient,
        private readonly reauthentication: Reauthentication,
        private readonly onProfileChange: (seen: { name?: string; avatar?: string | null }) => void,
    ) {}

    async setName(name: string): Promise<void> {
        await this.#withFailure(() => this.client.setDisplayName(name));
        this.onProfileChange({ name });
    }

    async setAvatar(picture: Blob | null): Promise<void> {
        await this.#withFailure(async () => {
            const url = picture
                ? (await this.client.uploadContent(picture, { includeFilename: false, type: picture.type })).content_uri
                : "";
            await this.client.setAvatarUrl(url);
            this.onProfileChange({ avatar: url || null });
        });
    }

    /** Sets a custom field of the profile. Null removes it. */
    async setProfileField(name: string, value: unknown): Promise<void> {
        const path = apiPath`/profile/${this.client.getSafeUserId()}/${name}`;
        if (value === null) await request(this.client, "DELETE", path);
        else await request(this.client, "PUT", path, { [name]: value });
    }

    /** `current`: the user has entered the current password already. */
    changePassword(
        password: PasswordProof,
        signOutOthers: boolean,
        current?: PasswordProof,
    ): Promise<PasswordProof | undefined> {
        return this.reauthentication.run((auth, old) => {
            // With a new salt, a password that the server has seen would pass for a private one.
            if (old?.credentials.password?.digest === password.credentials.password?.digest)
                throw new Failure("same-password");
            return this.client.setPassword(auth as never, password.sent, signOutOthers).then(() => old);
        }, current);
    }

    async fetchAddresses(): Promise<string[]> {
        const { threepids } = await request<{ threepids: { medium: string; address: string }[] }>(
            this.client,
            "GET",
            "/account/3pid",
        );
        return threepids.filter(({ medium }) => medium === "email").map(({ address }) => address);
    }

    /** Sends a link to an address. */
    async requestAddress(address: string): Promise<Validation> {
        const body = tokenRequest(address);
        const { sid } = await request<{ sid: string }>(this.client, "POST", "/account/3pid/email/requestToken", body);
        return { sid, client_secret: body.client_secret };
    }

    async addAddress(validation: Validation): Promise<void> {
        await this.reauthentication.run((auth) =>
            this.client.addThreePidOnly({ ...validation, auth: (auth ?? undefined) as never }),
        );
    }

    async removeAddress(address: string): Promise<void> {
        await request(this.client, "POST", "/account/3pid/delete", { medium: "email", address });
    }

    /** Permanent: the username cannot be used again. */
    async deactivate(erase: boolean): Promise<void> {
        await this.reauthentication.run((auth) => this.client.deactivateAccount((auth ?? undefined) as never, erase));
    }

    async #withFailure(act: () => Promise<unknown>): Promise<void> {
        try {
            await act();
        } catch (error) {
            throw toFailure(error);
        }
    }
}
