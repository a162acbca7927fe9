import { WritableStore } from "../../model/store.ts";
import { logged } from "../../model/failureLog.ts";

export type Permission = NotificationPermission | "none";

const currentPermission = (): Permission => ("Notification" in window ? Notification.permission : "none");

export const permission = new WritableStore<Permission>(currentPermission());

export async function requestPermission(): Promise<void> {
    if (!("Notification" in window)) return;
    await Notification.requestPermission().catch(logged("permission"));
    permission.set(currentPermission());
}
