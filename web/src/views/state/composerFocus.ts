/** Returns the focus to the message field after menus, dialogs and pickers, and when the user starts typing. */

/** In these elements, letters have another meaning. */
const KEYBOARD_TARGETS =
    'input, textarea, select, [contenteditable="true"], [role="menu"], [role="dialog"], [role="alertdialog"], [role="listbox"], [role="radiogroup"], [role="tablist"]';
const OPEN_LAYER = '[role="menu"], [role="dialog"], [role="alertdialog"]';

/** The message field of the thread or room that contains this element. */
function nearestField(place: Element | null): HTMLTextAreaElement | null {
    return (
        place?.closest('[data-region="panel"]')?.querySelector<HTMLTextAreaElement>(".cmp textarea") ??
        document.querySelector<HTMLTextAreaElement>('[data-region="room"] .cmp textarea')
    );
}

/** Called after a menu or dialog has been closed. If a message was selected with the keyboard, it keeps the focus. */
export function focusComposer(opener: Element | null): void {
    if (document.querySelector(OPEN_LAYER) || document.activeElement?.matches("input, textarea")) return;
    if (opener?.matches("article:focus")) return;
    // On touch screens, the on-screen keyboard would cover the room. It only stays open if the field was used.
    if (matchMedia("(pointer: coarse)").matches && !opener?.closest(".cmp")) return;
    nearestField(opener)?.focus({ preventScroll: true });
}

/** Moves the focus to the message field if the user types where letters have no meaning. */
export function redirectTyping(event: KeyboardEvent): void {
    const { target, key } = event;
    if (event.defaultPrevented || event.isComposing || [...key].length !== 1) return;
    // On some keyboards, AltGr is reported as Ctrl and Alt.
    if ((event.ctrlKey || event.altKey || event.metaKey) && !event.getModifierState("AltGraph")) return;
    if (!(target instanceof Element) || target.closest(KEYBOARD_TARGETS) || document.querySelector(OPEN_LAYER)) return;
    // The space bar presses buttons and scrolls.
    if (key !== " ") nearestField(target)?.focus({ preventScroll: true });
}
