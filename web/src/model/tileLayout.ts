/** How the tiles of a call divide the screen. Pure. */

const CAMERA_ASPECT = 16 / 9;
/** A tile may be this narrow before its picture gets bars: the middle of a camera's picture has the face. */
const NARROWEST_ASPECT = 3 / 4;

/** Returns the number of columns with which the pictures cover most of the area. */
export function bestColumns(count: number, width: number, height: number): number {
    let best = { columns: 1, score: 0 };
    for (let columns = 1; columns <= count; columns++) {
        const [tileWidth, tileHeight] = [width / columns, height / Math.ceil(count / columns)];
        const shownWidth = Math.min(tileWidth, tileHeight * CAMERA_ASPECT);
        const shownHeight = Math.min(tileHeight, tileWidth / NARROWEST_ASPECT);
        // What is cut off at the sides counts against a layout.
        const score = shownWidth * shownHeight * Math.sqrt(shownWidth / (shownHeight * CAMERA_ASPECT));
        if (score > best.score) best = { columns, score };
    }
    return best.columns;
}
