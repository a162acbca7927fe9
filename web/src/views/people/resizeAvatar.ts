/** Crops an avatar to a small square, which also removes its metadata. */
import { logFailure } from "../../model/failureLog.ts";

const SIDE = 512;

/** Returns null if the file is not an image. */
export async function resizeAvatar(file: Blob): Promise<Blob | null> {
    try {
        const bitmap = await createImageBitmap(file);
        const side = Math.min(bitmap.width, bitmap.height);
        const canvas = document.createElement("canvas");
        canvas.width = canvas.height = Math.min(SIDE, side);
        canvas
            .getContext("2d")
            ?.drawImage(
                bitmap,
                (bitmap.width - side) / 2,
                (bitmap.height - side) / 2,
                side,
                side,
                0,
                0,
                canvas.width,
                canvas.height,
            );
        bitmap.close();
        return await new Promise((resolve) => canvas.toBlob(resolve, "image/jpeg", 0.88));
    } catch (error) {
        logFailure("resizeAvatar", error);
        return null;
    }
}
