/** Reactions, and what has no button of its own in a call. */
import { Ellipsis, PictureInPicture2, RadioTower } from "lucide-react";
import type { ActiveCall } from "../../client/calls/activeCall.ts";
import { CALL_REACTIONS } from "../../model/calls.ts";
import { Menu, type MenuItem } from "../../design/Menu.tsx";
import { useStore } from "../../design/useStore.ts";
import { showError } from "../showError.ts";
import { useTranslation } from "../useTranslation.ts";
import { canFloat, openFloatingWindow } from "./floatingWindow.ts";

const REACTIONS = [
    ["thumbsup", "calls.reactAgree"],
    ["thumbsdown", "calls.reactDisagree"],
    ["clapping", "calls.reactApplaud"],
    ["party", "calls.reactCelebrate"],
] as const;

/** `overflow`: the buttons for which the screen is too narrow. */
export function CallMenu({ call, overflow }: { call: ActiveCall; overflow: MenuItem[] }) {
    const t = useTranslation();
    const { enabled, configurable } = useStore(call.talk);
    const reactions = REACTIONS.map(([name, label]) => ({
        label: t(label),
        icon: <span aria-hidden="true">{CALL_REACTIONS[name]}</span>,
        onSelect: () => void call.gestures.react(name).catch(showError),
    }));
    const float = {
        label: t("calls.float"),
        icon: <PictureInPicture2 className="i" aria-hidden="true" />,
        onSelect: () => void openFloatingWindow().catch(showError),
    };
    const talk = {
        label: t("calls.talkSetting"),
        icon: <RadioTower className="i" aria-hidden="true" />,
        checked: enabled,
        disabled: !configurable,
        onSelect: () => void call.talk.setEnabled(!enabled).catch(showError),
    };
    const trigger = (
        <button type="button" className="call-control">
            <Ellipsis className="i l" aria-hidden="true" />
            {t("calls.more")}
        </button>
    );
    return <Menu trigger={trigger} items={[...reactions, "line", ...overflow, ...(canFloat ? [float] : []), talk]} />;
}
