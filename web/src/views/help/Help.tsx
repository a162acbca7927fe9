/** The help: an overview of all topics, one topic, or the wall sheet. */
import { ChevronLeft, Printer } from "lucide-react";
import { useEffect, useRef } from "react";
import { Button } from "../../design/Button.tsx";
import { useServerData, wholeClient } from "../data/useServerData.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { Link } from "../Link.tsx";
import { shortcutsOpen } from "../quickSwitcher/quickSwitcherStore.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { GROUPS, TOPIC_IDS, type TopicId, type Topics } from "./topic.ts";
import { TopicPage } from "./TopicPage.tsx";
import { topicsIn } from "./topics.ts";
import { WallSheetPage } from "./WallSheet.tsx";
import "./help.css";

const WALL_SHEET = "wall-sheet";

export default function Help({ topic }: { topic?: string }) {
    const t = useTranslation();
    const language = useLanguage();
    const { value: topics, error } = useServerData(wholeClient, ["help", language], () => topicsIn(language));
    const id = TOPIC_IDS.find((one) => one === topic);
    const isOverview = !id && topic !== WALL_SHEET;

    // The link that was followed is gone, so keyboards and screen readers continue at the top of the new page.
    const page = useRef<HTMLDivElement>(null);
    useEffect(() => {
        if (document.activeElement === document.body) page.current?.focus();
    }, [topic]);

    return (
        <div key={topic} ref={page} className="page help" tabIndex={-1} data-region="room">
            <header>
                <h1 className="grow">{t("shell.help")}</h1>
                {!isOverview && (
                    <Link className="btn" to={{ page: "help" }}>
                        <ChevronLeft className="i" aria-hidden="true" />
                        {t("help.allTopics")}
                    </Link>
                )}
            </header>
            <ErrorLine error={error} />
            {topics && isOverview && <Overview topics={topics} />}
            {topics && topic === WALL_SHEET && <WallSheetPage />}
            {topics && id && (
                <div className="help-body">
                    <TopicPage id={id} topic={topics[id]} />
                    <Groups topics={topics} current={id} />
                </div>
            )}
        </div>
    );
}

function Overview({ topics }: { topics: Topics }) {
    const t = useTranslation();
    return (
        <div className="help-page">
            <div className="row wrap">
                <Link className="btn" to={{ page: "help", topic: WALL_SHEET }}>
                    <Printer className="i" aria-hidden="true" />
                    {t("help.sheet")}
                </Link>
                <Link className="btn help-desk" to={{ page: "settings", section: "notifications", item: "phone" }}>
                    {t("shell.addPhone")}
                </Link>
                <Button className="help-desk" onClick={() => shortcutsOpen.set(true)}>
                    {t("help.keys")}
                </Button>
            </div>
            <Groups topics={topics} />
        </div>
    );
}

/** Links to the topics of all groups, or only of the group of `current`. */
function Groups({ topics, current }: { topics: Topics; current?: TopicId }) {
    const t = useTranslation();
    const groups = GROUPS.filter(({ ids }) => !current || ids.some((id) => id === current));

    return (
        <nav className="help-groups" aria-label={t("help.topics")}>
            {groups.map(({ title, ids }) => (
                <section key={title} className="nav">
                    <h2>{t(title)}</h2>
                    {ids.map((id) => (
                        <Link
                            key={id}
                            to={{ page: "help", topic: id }}
                            aria-current={id === current ? "page" : undefined}
                        >
                            {topics[id].title}
                        </Link>
                    ))}
                </section>
            ))}
        </nav>
    );
}
