/** The public room directory. */
import { ChevronLeft, Search } from "lucide-react";
import { useEffect, useMemo, useState } from "react";
import { Directory, OwnKnocks } from "../../client/rooms/directory.ts";
import { toFailure } from "../../client/failures.ts";
import type { RoomPreview } from "../../client/rooms/spaces.ts";
import { Button } from "../../design/Button.tsx";
import { EmptyState } from "../../design/Empty.tsx";
import { Name } from "../../design/Name.tsx";
import { Segmented } from "../../design/Segmented.tsx";
import { PHONE, useMedia } from "../../design/useMedia.ts";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { errorMessage } from "../errorMessage.ts";
import { Link } from "../Link.tsx";
import { ErrorLine } from "../ErrorLine.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { useTranslation } from "../useTranslation.ts";
import { openRoomOrSpace, RoomPreviewRow } from "./RoomPreviewRow.tsx";
import { matrixLinkRoute, parseMatrixLink } from "../../model/permalink.ts";
import { router } from "../router.ts";
import { showError } from "../showError.ts";
import "../people/people.css";
import "./spaces.css";
import "../roomPanel/roomPanel.css";

const SEARCH_DELAY_MS = 250;
const ALIAS = /^#[^:\s]+:\S+$/;

interface DirectoryResults {
    rooms: readonly RoomPreview[];
    next: string | null;
    asked: string | null;
    error: string | null;
}

export default function Explore() {
    const t = useTranslation();
    const client = useClient();
    const phone = useMedia(PHONE);
    const directory = useMemo(() => new Directory(client.sdk), [client]);
    const knocks = useStore(useMemo(() => new OwnKnocks(client.sdk), [client]));
    const action = useAsyncAction();
    const [words, setWords] = useState("");
    const [kind, setKind] = useState<"rooms" | "spaces">("rooms");
    const [found, setFound] = useState<DirectoryResults>({ rooms: [], next: null, asked: null, error: null });
    useEffect(() => {
        let here = true;
        const ask = (): void => {
            directory.search(words.trim(), kind === "spaces").then(
                ({ rooms, next }) => here && setFound({ rooms, next, asked: words, error: null }),
                (error: unknown) =>
                    here && setFound({ rooms: [], next: null, asked: words, error: toFailure(error).kind }),
            );
        };
        const timer = setTimeout(ask, SEARCH_DELAY_MS);
        return () => {
            here = false;
            clearTimeout(timer);
        };
    }, [directory, words, kind]);
    const more = async (): Promise<void> => {
        if (!found.next) return;
        const page = await directory.search(words.trim(), kind === "spaces", found.next).catch(showError);
        if (page)
            setFound({
                ...found,
                rooms: [
                    ...found.rooms,
                    ...page.rooms.filter((one) => !found.rooms.some((other) => other.id === one.id)),
                ],
                next: page.next,
            });
    };
    const link = parseMatrixLink(words.trim());
    const byAddress = async (): Promise<void> => {
        if (link?.room) return router.go(matrixLinkRoute(link));
        const address = words.trim();
        if (!ALIAS.test(address)) return;
        let id = "";
        const joined = await action.run(async () => {
            const room = await directory.resolveAlias(address);
            if (room) id = await directory.join(address, room.via);
        });
        if (joined && id) openRoomOrSpace({ id, isSpace: false });
        else if (joined) setFound({ rooms: [], next: null, asked: words, error: "address" });
    };
    const others = knocks.filter((one) => !found.rooms.some((room) => room.id === one.id));
    return (
        <main className="main" data-region="room">
            <header>
                {phone && (
                    <Link to={{ page: "chats" }} className="ib" aria-label={t("shell.back")}>
                        <ChevronLeft className="i" aria-hidden="true" />
                    </Link>
                )}
                <h2 className="grow">{t("spaces.explore")}</h2>
            </header>
            <div className="page explore">
                <div className="stack">
                    <label className="search people-search">
                        <Search className="i s" aria-hidden="true" />
                        <input
                            className="grow"
                            type="search"
                            name="explore"
                            data-first
                            value={words}
                            placeholder={t("explore.find")}
                            aria-label={t("explore.find")}
                            onChange={(event) => setWords(event.target.value)}
                            onKeyDown={(event) => event.key === "Enter" && void byAddress()}
                        />
                    </label>
                    <p className="hint">{t("explore.findHint")}</p>
                </div>
                <Segmented
                    label={t("spaces.explore")}
                    value={kind}
                    onChange={setKind}
                    options={[
                        { value: "rooms", label: t("explore.rooms") },
                        { value: "spaces", label: t("explore.spaces") },
                    ]}
                />
                {(link?.room || ALIAS.test(words.trim())) && (
                    <div>
                        <Button variant="primary" disabled={action.busy} onClick={() => void byAddress()}>
                            {t(link ? "explore.open" : "explore.join")}
                        </Button>
                    </div>
                )}
                <ErrorLine error={action.error} />
                {others.length > 0 && (
                    <section className="stack">
                        <h3>{t("explore.requests")}</h3>
                        {others.map((one) => (
                            <div key={one.id} className="seen">
                                <MxcAvatar id={one.id} name={one.name} mxc={one.avatar} kind="room" size="l" />
                                <Name of={one.name} className="b" />
                                <Button onClick={() => void action.run(() => directory.cancelKnock(one.id))}>
                                    {t("explore.withdraw")}
                                </Button>
                            </div>
                        ))}
                    </section>
                )}
                {found.error && (
                    <p className="muted">
                        {found.error === "address" ? t("explore.unknownAddress") : t(errorMessage(found.error))}
                    </p>
                )}
                {found.asked !== null && !found.error && found.rooms.length === 0 && (
                    <EmptyState title={t("explore.noneTitle")}>{t("explore.noneText")}</EmptyState>
                )}
                <ul className="seen-list">
                    {found.rooms.map((room) => (
                        <li key={room.id}>
                            <RoomPreviewRow room={room} knocked={knocks.some((one) => one.id === room.id)} />
                        </li>
                    ))}
                </ul>
                {found.next && (
                    <div>
                        <Button onClick={() => void more()}>{t("explore.more")}</Button>
                    </div>
                )}
            </div>
        </main>
    );
}
