/** The name and picture of the signed-in user. */
import { UserEvent, type MatrixClient } from "matrix-js-sdk";
import { logFailure } from "../../model/failureLog.ts";
import { WritableStore } from "../../model/store.ts";

export interface OwnProfile {
    id: string;
    name: string;
    avatar: string | null;
}

export class OwnProfileStore extends WritableStore<OwnProfile> {
    constructor(private readonly client: MatrixClient) {
        const id = client.getSafeUserId();
        super({ id, name: id.slice(1).split(":")[0]!, avatar: null });

        for (const change of [UserEvent.DisplayName, UserEvent.AvatarUrl] as const)
            client.on(change, (_event, user) => user.userId === id && this.update());
    }

    /** Takes what syncs have said. */
    update(): void {
        const before = this.getSnapshot();
        const user = this.client.getUser(before.id);
        const name = user?.displayName && user.displayName !== before.id ? user.displayName : before.name;
        const avatar = user?.avatarUrl ?? before.avatar;
        if (name !== before.name || avatar !== before.avatar) this.set({ id: before.id, name, avatar });
    }

    /** `onProfile` receives all fields. If the server does not answer, the known profile remains. */
    async fetch(onProfile: (profile: Awaited<ReturnType<MatrixClient["getProfileInfo"]>>) => void): Promise<void> {
        try {
            const profile = await this.client.getProfileInfo(this.getSnapshot().id);
            onProfile(profile);

            const before = this.getSnapshot();
            this.set({
                id: before.id,
                name: profile.displayname || before.name,
                avatar: profile.avatar_url ?? before.avatar,
            });
        } catch (error) {
            logFailure("ownProfile", error);
        }
    }
}
