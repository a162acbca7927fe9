/** The avatar of a user or room, loaded from the server. */
import { use } from "react";
import { Avatar, type AvatarProps } from "../design/Avatar.tsx";
import { useStore } from "../design/useStore.ts";
import { WritableStore } from "../model/store.ts";
import { ClientContext } from "./ClientContext.ts";

const NO_IMAGE = new WritableStore<string | null>(null);

export function MxcAvatar({ mxc, ...rest }: Omit<AvatarProps, "src"> & { mxc: string | null }) {
    // Guests of a meeting have no client, and load no pictures.
    const client = use(ClientContext);
    const src = useStore(mxc && client ? client.media.thumbnail(mxc, rest.size === "xl" ? 144 : 88) : NO_IMAGE);
    return <Avatar {...rest} src={src} />;
}
