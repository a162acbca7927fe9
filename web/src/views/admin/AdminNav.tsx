import {
    Activity,
    Files,
    Flag,
    HardDrive,
    KeyRound,
    MessagesSquare,
    Phone,
    ScrollText,
    Server,
    SlidersHorizontal,
    Users,
    UsersRound,
    type LucideIcon,
} from "lucide-react";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { Link } from "../Link.tsx";
import { useTranslation } from "../useTranslation.ts";

interface Entry {
    section: string;
    words: TranslationKey;
    icon: LucideIcon;
}

const GROUPS: readonly { words: TranslationKey; entries: readonly Entry[] }[] = [
    {
        words: "admin.operation",
        entries: [
            { section: "overview", words: "admin.overview", icon: Activity },
            { section: "nodes", words: "admin.nodes", icon: Server },
            { section: "calls", words: "shell.calls", icon: Phone },
            { section: "storage", words: "admin.storage", icon: HardDrive },
            { section: "media", words: "admin.media", icon: Files },
        ],
    },
    {
        words: "admin.organisation",
        entries: [
            { section: "people", words: "admin.people", icon: Users },
            { section: "groups", words: "admin.groups", icon: UsersRound },
            { section: "rooms", words: "admin.rooms", icon: MessagesSquare },
            { section: "tokens", words: "admin.tokens", icon: KeyRound },
            { section: "settings", words: "admin.settings", icon: SlidersHorizontal },
        ],
    },
    {
        words: "admin.proof",
        entries: [
            { section: "audit", words: "admin.audit", icon: ScrollText },
            { section: "reports", words: "admin.reports", icon: Flag },
        ],
    },
];

export const firstSection = "overview";

/** Pages without a link of their own. */
const PARENT_SECTIONS: Record<string, string> = { import: "people", invitations: "people" };

export function AdminNav({ current }: { current?: string }) {
    const t = useTranslation();
    return (
        <nav className="side adm-nav" aria-label={t("admin.title")} tabIndex={-1} data-region="list">
            <header>
                <h2>{t("admin.title")}</h2>
            </header>
            {GROUPS.map((group) => (
                <div key={group.words}>
                    <h3 className="sec">{t(group.words)}</h3>
                    <div className="nav">
                        {group.entries.map(({ section, words, icon: Icon }) => (
                            <Link
                                key={section}
                                to={{ page: "admin", section }}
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
