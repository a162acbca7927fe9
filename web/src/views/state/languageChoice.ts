/** Whether somebody has chosen a language on this page before signing in. */
import { WritableStore } from "../../model/store.ts";

export const isLanguageChosen = new WritableStore(false);
