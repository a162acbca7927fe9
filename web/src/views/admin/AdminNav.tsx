import {
    Activity,
    Archive,
    BellOff,
    Cable,
    CalendarCheck,
    Contact,
    Files,
    Flag,
    Gauge,
    HardDrive,
    KeyRound,
    MessagesSquare,
    Network,
    Phone,
    ScrollText,
    Server,
    SlidersHorizontal,
    Truck,
    Users,
    UsersRound,
    Webhook,
    type LucideIcon,
} from "lucide-react";
import type { TranslationKey } from "../../i18n/i18n.ts";
import type { Route } from "../../model/route.ts";
import { Link } from "../Link.tsx";
import { useTranslation } from "../useTranslation.ts";

interface Entry {
    section: string;
    words: TranslationKey;
    icon: LucideIcon;
    /** A page outside the administration. */
    to?: Route;
}

const GROUPS: readonly { words: TranslationKey; entries: readonly Entry[] }[] = [
    {
        words: "admin.operation",
        entries: [
            { section: "overview", words: "admin.overview", icon: Activity },
            { section: "operation", words: "adminOperation.title", icon: Gauge },
            { section: "nodes", words: "admin.nodes", icon: Server },
            { section: "sites", words: "adminSites.title", icon: Network },
            { section: "calls", words: "shell.calls", icon: Phone },
            { section: "unreachable", words: "adminPush.title", icon: BellOff },
            { section: "bridges", words: "admin.bridges", icon: Cable },
            { section: "storage", words: "admin.storage", icon: HardDrive },
            { section: "media", words: "admin.media", icon: Files },
        ],
    },
    {
        words: "admin.organisation",
        entries: [
            { section: "people", words: "admin.people", icon: Users },
            { section: "groups", words: "admin.groups", icon: UsersRound },
            { section: "directory", words: "adminDirectory.title", icon: Contact },
            { section: "rooms", words: "admin.rooms", icon: MessagesSquare },
            { section: "hooks", words: "admin.hooks", icon: Webhook },
            { section: "tokens", words: "admin.tokens", icon: KeyRound },
            { section: "move-in", words: "adminMoveIn.title", icon: Truck },
            { section: "settings", words: "admin.settings", icon: SlidersHorizontal },
        ],
    },
    {
        words: "admin.proof",
        entries: [
            { section: "continuity", words: "adminContinuity.title", icon: CalendarCheck },
            { section: "audit", words: "admin.audit", icon: ScrollText },
            { section: "records", words: "shell.records", icon: Archive, to: { page: "records", section: "roles" } },
            { section: "reports", words: "admin.reports", icon: Flag },
        ],
    },
];

/** The pages that operators can open, too. */
export const OPERATOR_SECTIONS: readonly string[] = ["operation", "nodes", "storage", "continuity"];

const OPERATOR_GROUPS = GROUPS.map((group) => ({
    ...group,
    entries: group.entries.filter(({ section }) => OPERATOR_SECTIONS.includes(section)),
})).filter(({ entries }) => entries.length > 0);

/** Pages without a link of their own. */
const PARENT_SECTIONS: Record<string, string> = { import: "people", invitations: "people" };

export function AdminNav({ current, isOperator }: { current?: string; isOperator: boolean }) {
    const t = useTranslation();
    return (
        <nav className="side adm-nav" aria-label={t("admin.title")} tabIndex={-1} data-region="list">
            <header>
                <h2>{t("admin.title")}</h2>
            </header>
            {(isOperator ? OPERATOR_GROUPS : GROUPS).map((group) => (
                <div key={group.words}>
                    <h3 className="sec">{t(group.words)}</h3>
                    <div className="nav">
                        {group.entries.map(({ section, words, icon: Icon, to }) => (
                            <Link
                                key={section}
                                to={to ?? { page: "admin", section }}
                                aria-current={
                                    section === (PARENT_SECTIONS[current ?? ""] ?? current) ? "page" : undefined
                                }
                            >
                                <Icon className="i" aria-hidden="true" />
                                {t(words)}
                            </Link>
                        ))}
                    </div>
                </div>
            ))}
        </nav>
    );
}
