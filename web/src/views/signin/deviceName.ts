import { SHARED_MARK } from "../../model/newSignIns.ts";

/** The display name of a new device. */
export function deviceName(isShared: boolean): string {
    const agent = navigator.userAgent;
    const browser = ["Edg", "Firefox", "Chrome", "Safari"].find((name) => agent.includes(name)) ?? "";
    const system =
        ["Android", "iPhone", "iPad", "Windows", "Mac OS", "Linux"].find((name) => agent.includes(name)) ?? "";
    const name = ["Alphorn", [browser === "Edg" ? "Edge" : browser, system].filter(Boolean).join(", ")]
        .filter(Boolean)
        .join(" · ");

    return isShared ? name + SHARED_MARK : name;
}
