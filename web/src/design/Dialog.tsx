/**
 * A modal dialog. Its title is a question or an action, and the primary button is on the right. The cursor starts in the
 * first text field; Enter presses the primary button, and never closes the dialog without saving.
 */
import { Dialog as Base } from "@base-ui/react/dialog";
import { X } from "lucide-react";
import { useRef, type KeyboardEvent, type ReactNode } from "react";
import { IconButton } from "./Button.tsx";
import { useCloseOnBack } from "./closeOnBack.ts";
import { TOUCH } from "./useMedia.ts";

export interface DialogProps {
    title: string;
    /** The label of the close button. */
    closeLabel: string;
    onClose: () => void;
    children: ReactNode;
    footer?: ReactNode;
    wide?: boolean;
    /** Next to the title, for example the number of the step. */
    aside?: ReactNode;
}

const TEXT_FIELD =
    ':is(input:not([type="checkbox"], [type="radio"], [type="file"], [type="hidden"]), textarea):not(:disabled, [readonly])';

export function Dialog({ title, closeLabel, onClose, children, footer, wide, aside }: DialogProps) {
    const popup = useRef<HTMLDivElement>(null);
    const edited = useRef(false);
    const focused = useRef<HTMLElement | null>(null);
    useCloseOnBack(true, onClose);
    return (
        <Base.Root
            open
            onOpenChange={(open, { reason }) => {
                if (open) return;
                if (reason !== "outside-press" || !edited.current) return onClose();
                // A click next to the dialog must neither discard what was typed nor take the cursor away.
                focused.current?.focus();
            }}
        >
            <Base.Portal>
                <Base.Backdrop className="dlg-back" />
                <Base.Popup
                    ref={popup}
                    className={wide ? "dlg dlg-pop wide-dlg" : "dlg dlg-pop"}
                    initialFocus={() => firstField(popup.current) ?? popup.current}
                    onInput={() => {
                        edited.current = true;
                    }}
                    onFocus={(event) => {
                        focused.current = event.target;
                    }}
                    onKeyDown={pressPrimaryButton}
                >
                    <header>
                        <Base.Title className="grow">{title}</Base.Title>
                        {aside && <span className="sm muted nowrap">{aside}</span>}
                        <Base.Close
                            render={
                                <IconButton label={closeLabel}>
                                    <X className="i" aria-hidden="true" />
                                </IconButton>
                            }
                        />
                    </header>
                    <div className="body">{children}</div>
                    {footer && <footer>{footer}</footer>}
                </Base.Popup>
            </Base.Portal>
        </Base.Root>
    );
}

/**
 * On touch screens, the on-screen keyboard would cover the dialog. Without a text field, the dialog itself has the focus:
 * it may open while somebody is typing, and Enter must not press a button then.
 */
function firstField(popup: HTMLElement | null): HTMLElement | null {
    return matchMedia(TOUCH).matches ? null : (popup?.querySelector<HTMLElement>(`.body ${TEXT_FIELD}`) ?? null);
}

/** Forms handle Enter themselves. */
function pressPrimaryButton(event: KeyboardEvent<HTMLElement>): void {
    const { target, currentTarget } = event;
    if (event.key !== "Enter" || event.defaultPrevented) return;
    if (!(target instanceof HTMLInputElement) || target.form || !target.matches(TEXT_FIELD)) return;
    event.preventDefault();
    currentTarget.querySelector<HTMLElement>("footer .btn.pri:not(:disabled)")?.click();
}
