/** The server's view of which devices ring. See `/_alphorn/v1/push/openapi.json`. */
import type { MatrixClient } from "matrix-js-sdk";
import { PUSH_API } from "../../model/push.ts";
import { request } from "../request.ts";

export interface PushDevice {
    device_id: string;
    app_name: string;
    device_name: string;
    way: "ntfy" | "alert_topic" | "browser" | "web_push" | "gateway";
    active: boolean;
    connected: boolean | null;
    connected_at: number | null;
    confirmed_at: number | null;
}

export interface PushDevices {
    server_url: string;
    devices: PushDevice[];
}

type Channel = "email" | "sms" | "voice";

export interface UnreachablePerson {
    user_id: string;
    display_name: string | null;
    reason: "no_device" | "disconnected" | "needs_internet" | "session_ended" | "gateway_failing";
    rings: boolean;
    channels: Channel[];
    obstacles: {
        channel: Channel;
        cause: "no_address" | "unusable_address" | "number_not_allowed" | "provider_failing";
    }[];
    connected_at: number | null;
}

export const TEST_DELAY_SECONDS = 10;

export const pushApi = (client: MatrixClient) => ({
    devices: () => request<PushDevices>(client, "GET", "/devices", undefined, undefined, PUSH_API),
    test: (language: string) =>
        request(client, "POST", "/test", { delay_seconds: TEST_DELAY_SECONDS, language }, undefined, PUSH_API),
    createReceiptToken: () => request<{ token: string }>(client, "POST", "/receipt-token", {}, undefined, PUSH_API),
    createAlertTopic: () => request<{ link: string }>(client, "POST", "/alert-topic", {}, undefined, PUSH_API),
    removeAlertTopic: () => request(client, "DELETE", "/alert-topic", undefined, undefined, PUSH_API),
    unreachable: (from: string | undefined) =>
        request<{ entries: UnreachablePerson[]; next: string | null }>(
            client,
            "GET",
            "/unreachable",
            undefined,
            { from },
            PUSH_API,
        ),
});
