/** `/password-strength.js`, with which the server's own sign-in pages check a new password. */
import { isWeak } from "./passwordStrength.ts";

addEventListener("message", ({ data }: MessageEvent<{ password: string; words: string[] }>) =>
    postMessage(isWeak(data.password, data.words)),
);
