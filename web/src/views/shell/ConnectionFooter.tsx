/** The connection status below the room list, on phones in its header. It opens the list of nodes. */
import { Check, ChevronUp, Clock, Unplug } from "lucide-react";
import { type ConnectionStatus, isUp, type NodeConnection } from "../../model/connectionStatus.ts";
import { clockTime } from "../../model/time.ts";
import { IconButton } from "../../design/Button.tsx";
import { Popover } from "../../design/Popover.tsx";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { EmergencyContacts } from "./EmergencyContacts.tsx";
import { useConnectionStatus, useDeviceNearlyFull, useOutbox } from "../state/connection.ts";
import { NodeIndicator } from "./NodeIndicator.tsx";

export function ConnectionFooter({ compact = false }: { compact?: boolean }) {
    const t = useTranslation();
    const language = useLanguage();
    const shown = useConnectionStatus();
    const [first, second] = statusLines(shown, t, language);
    const trigger = compact ? (
        <IconButton label={[first, second].filter(Boolean).join(". ")} data-node={shown.name}>
            <NodeIndicator nodes={shown.nodes} />
        </IconButton>
    ) : (
        <button type="button" className="line" data-node={shown.name}>
            <NodeIndicator nodes={shown.nodes} />
            <span className="grow">
                <b className="b">{first}</b>
                {second && (
                    <>
                        <br />
                        <span className="dim">{second}</span>
                    </>
                )}
            </span>
            <ChevronUp className="i s" aria-hidden="true" />
        </button>
    );
    return (
        <Popover trigger={trigger} title={t("link.title")} side={compact ? "bottom" : "top"}>
            <NodeList />
        </Popover>
    );
}

type Translate = ReturnType<typeof useTranslation>;

function statusLines(
    { state, nodes, name, since }: ConnectionStatus,
    t: Translate,
    language: string,
): [string, string | null] {
    const silent = nodes.find((node) => node.state === "silent");
    if (state === "offline") return [t("link.none"), t("link.lastContact", { time: clockTime(since, language), name })];
    if (state === "changing") return [t("link.changing"), null];
    const connected = nodes.length > 1 && name ? t("link.connected", { name }) : t("link.connectedPlain");
    if (state === "paused") return [connected, t("link.pausedLine")];
    if (state === "site") return [connected, t("link.siteLine")];
    return [connected, silent ? t("link.silentNode", { name: silent.name }) : null];
}

function NodeList() {
    const t = useTranslation();
    const language = useLanguage();
    const { state, nodes, since, cut } = useConnectionStatus();
    const { unsent } = useOutbox();
    const tight = useDeviceNearlyFull();
    const all = nodes.length;
    const up = nodes.filter(isUp).length;
    const meaning =
        state === "offline"
            ? t("link.noneAnswer")
            : state === "site"
              ? t(cut ? "link.siteMeans" : "link.siteFar", { time: clockTime(since, language) })
              : state === "paused"
                ? t("link.tooFewAnswer", { up, all })
                : up < all
                  ? t("link.someAnswer", { up, all })
                  : t("link.allAnswer", { count: all });
    return (
        <div className="nodes">
            <p className="sm muted">{meaning}</p>
            {state === "offline" && <EmergencyContacts />}
            <ol>
                {nodes.map((node) => (
                    <NodeEntry key={node.name} node={node} />
                ))}
            </ol>
            <p className="row sm muted">
                {unsent === 0 ? (
                    <Check className="i s ct ok" aria-hidden="true" />
                ) : (
                    <Clock className="i s" aria-hidden="true" />
                )}
                {unsent === 0 ? t("link.allStored") : t("link.storedHere", { count: unsent })}
            </p>
            {tight && <p className="sm muted">{t("link.full")}</p>}
        </div>
    );
}

const STATE_LABELS = {
    here: "link.here",
    up: "link.ready",
    silent: "link.silent",
    leaving: "link.leaving",
    unknown: "link.unknown",
} as const;

function NodeEntry({ node }: { node: NodeConnection }) {
    const t = useTranslation();
    const language = useLanguage();
    return (
        <li className="row">
            <NodeIndicator nodes={[node]} />
            <span className="grow">
                <b className="b">
                    {t("link.node", { name: node.name })}
                    {node.site && `, ${node.site}`}
                </b>
                <br />
                <span className="sm muted">
                    {t(STATE_LABELS[node.state], { time: clockTime(node.since, language) })}
                </span>
            </span>
            {node.state === "silent" && (
                <span className="tag offline">
                    <Unplug className="i s" aria-hidden="true" /> {t("link.silentTag")}
                </span>
            )}
            {isUp(node) && node.delayMs !== null && (
                <span className={node.state === "here" ? "tag ok" : "tag"}>
                    {t("link.delay", { ms: Math.max(1, node.delayMs) })}
                </span>
            )}
        </li>
    );
}
