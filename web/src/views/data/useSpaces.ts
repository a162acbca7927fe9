import type { SpaceInfo } from "../../client/rooms/spaces.ts";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";

export function useSpaces(): readonly SpaceInfo[] {
    return useStore(useClient().spaces);
}
