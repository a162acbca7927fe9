/** A banner of another part of the client, for example about encryption keys. */
import type { ReactNode } from "react";
import { WritableStore } from "../../model/store.ts";

export interface Banner {
    variant: "offline" | "soft urgent" | "calm" | "soft ok";
    text: ReactNode;
    icon?: ReactNode;
    action?: ReactNode;
    loud?: boolean;
}

export const banner = new WritableStore<Banner | null>(null);
