/**
 * While an input method composes a word, as for Japanese, these keys choose, confirm or cancel it. No handler of the page
 * receives them then, so that a field can act on Enter without a check of its own.
 */
const KEYS = ["Enter", "Escape", "Tab", "ArrowUp", "ArrowDown"];
/** Safari ends the composition before it reports the key, which only this code reveals. */
const PROCESSED_KEY_CODE = 229;

function keepForInputMethod(event: KeyboardEvent): void {
    const isComposing = event.isComposing || event.keyCode === PROCESSED_KEY_CODE;
    if (isComposing && KEYS.includes(event.key)) event.stopImmediatePropagation();
}

/** Call this before anything else listens to keys. */
export function reserveKeysForInputMethods(): void {
    addEventListener("keydown", keepForInputMethod, true);
}
