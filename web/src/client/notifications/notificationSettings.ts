/** Notification settings of the account: push rules, keywords and quiet hours. All devices share them. */
import { ClientEvent, PushRuleKind, type IPushRule, type MatrixClient } from "matrix-js-sdk";
import { parseQuietHours, QUIET_DEFAULT, type QuietHours } from "../../model/notifications.ts";
import { Store } from "../../model/store.ts";
import { withFailure } from "../request.ts";
import { logged } from "../../model/failureLog.ts";
import { TimedMutes } from "./timedMutes.ts";

const QUIET_HOURS_TYPE = "io.alphorn.quiet_hours";

/** The topics that can be switched on and off, with their push rules. */
export type NotificationTopic = "direct" | "rooms" | "mentions" | "everybody" | "invitations";

const RULES: Record<NotificationTopic, readonly (readonly [PushRuleKind, string])[]> = {
    direct: [
        [PushRuleKind.Underride, ".m.rule.room_one_to_one"],
        [PushRuleKind.Underride, ".m.rule.encrypted_room_one_to_one"],
    ],
    rooms: [
        [PushRuleKind.Underride, ".m.rule.message"],
        [PushRuleKind.Underride, ".m.rule.encrypted"],
    ],
    mentions: [[PushRuleKind.Override, ".m.rule.is_user_mention"]],
    everybody: [[PushRuleKind.Override, ".m.rule.is_room_mention"]],
    invitations: [[PushRuleKind.Override, ".m.rule.invite_for_me"]],
};

export interface NotificationSettingsView {
    topics: Record<NotificationTopic, boolean>;
    keywords: readonly string[];
    quiet: QuietHours;
}

const DEFAULTS: NotificationSettingsView = {
    topics: { direct: true, rooms: true, mentions: true, everybody: true, invitations: true },
    keywords: [],
    quiet: QUIET_DEFAULT,
};

export class NotificationSettings extends Store<NotificationSettingsView> {
    readonly timedMutes: TimedMutes;

    constructor(private readonly client: MatrixClient) {
        super(DEFAULTS);
        this.timedMutes = new TimedMutes(client);
    }

    start(): void {
        this.timedMutes.start();
        this.client.on(ClientEvent.AccountData, (event) => {
            if (event.getType() === "m.push_rules" || event.getType() === QUIET_HOURS_TYPE) this.#update();
            // Earlier versions stored no time zone.
            const { on, zone } = event.getContent<Partial<QuietHours>>();
            if (event.getType() === QUIET_HOURS_TYPE && on === true && !zone)
                this.setQuietHours({}).catch(logged("notificationSettings"));
        });
        this.#update();
    }

    async setTopic(what: NotificationTopic, on: boolean): Promise<void> {
        await withFailure(async () => {
            for (const [kind, id] of RULES[what]) {
                if (this.#rule(kind, id)) await this.client.setPushRuleEnabled("global", kind, id, on);
            }
        });
        this.#change({ topics: { ...this.getSnapshot().topics, [what]: on } });
    }

    async addKeyword(word: string): Promise<void> {
        const actions = ["notify", { set_tweak: "sound", value: "default" }, { set_tweak: "highlight" }] as never;
        await withFailure(() =>
            this.client.addPushRule("global", PushRuleKind.ContentSpecific, word, { pattern: word, actions }),
        );
        this.#change({ keywords: [...new Set([...this.getSnapshot().keywords, word])] });
    }

    async removeKeyword(word: string): Promise<void> {
        const rule = this.#keywordRules().find((one) => one.pattern === word);
        if (rule)
            await withFailure(() => this.client.deletePushRule("global", PushRuleKind.ContentSpecific, rule.rule_id));
        this.#change({ keywords: this.getSnapshot().keywords.filter((one) => one !== word) });
    }

    async setQuietHours(part: Partial<QuietHours>): Promise<void> {
        const quiet = { ...this.getSnapshot().quiet, ...part, zone: Intl.DateTimeFormat().resolvedOptions().timeZone };
        this.#change({ quiet });
        await withFailure(() => this.client.setAccountData(QUIET_HOURS_TYPE as never, quiet as never));
    }

    #rule(kind: PushRuleKind, id: string): IPushRule | undefined {
        return this.client.pushRules?.global[kind]?.find((one) => one.rule_id === id);
    }

    #keywordRules(): IPushRule[] {
        return (this.client.pushRules?.global.content ?? []).filter(
            (rule) => !rule.rule_id.startsWith(".") && typeof rule.pattern === "string",
        );
    }

    #change(part: Partial<NotificationSettingsView>): void {
        this.set({ ...this.getSnapshot(), ...part });
    }

    #update(): void {
        const on = (what: NotificationTopic): boolean =>
            RULES[what].every(([kind, id]) => this.#rule(kind, id)?.enabled !== false);
        this.set({
            topics: {
                direct: on("direct"),
                rooms: on("rooms"),
                mentions: on("mentions"),
                everybody: on("everybody"),
                invitations: on("invitations"),
            },
            keywords: this.#keywordRules().map((rule) => rule.pattern!),
            quiet: parseQuietHours(this.client.getAccountData(QUIET_HOURS_TYPE as never)?.getContent()),
        });
    }
}
